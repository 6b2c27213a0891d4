import { readFileSync } from "node:fs";
import type { Clock } from "@dister/types";
import { CAPACITY, type CapacityLimits, capacityFor } from "./capacity.ts";

const REREAD_MS = 1_000;

/** Returns a function with the limits that fit this process's limit on open files, which `prlimit` can change at any time. */
export function systemLimits(clock: Clock): () => CapacityLimits {
  let limits = CAPACITY;
  let dueMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (clock.nowMs() < dueMs) return limits;
    dueMs = clock.nowMs() + REREAD_MS;
    try {
      const soft = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
      limits = soft === undefined ? CAPACITY : capacityFor(Number(soft));
    } catch {
      // The last limits stay on a system without /proc, and while no descriptor is free.
    }
    return limits;
  };
}

import { readFileSync } from "node:fs";
import type { Clock } from "@dister/types";
import { isShortage } from "../core/blame.ts";
import { CAPACITY, type CapacityOptions, capacityFor } from "./capacity.ts";

/** The limit is read again after this time, or when the connections have grown by this number. */
const REREAD = { afterMs: 500, growthCount: 16 };

/** Returns a function with the limits that fit this process's limit on open files, which `prlimit` can change at any time. */
export function systemLimits(clock: Clock): CapacityOptions["limits"] {
  let limits = CAPACITY;
  let last = { atMs: Number.NEGATIVE_INFINITY, count: 0 };
  return (count) => {
    if (clock.nowMs() < last.atMs + REREAD.afterMs && count < last.count + REREAD.growthCount) return limits;
    last = { atMs: clock.nowMs(), count };
    try {
      const soft = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
      limits = soft === undefined ? CAPACITY : capacityFor(Number(soft));
    } catch (error) {
      // If no descriptor is left even for this file, half of the connections must go. Otherwise the system has no /proc.
      limits = isShortage(error) ? { ...CAPACITY, connectionCount: Math.max(1, count >> 1) } : CAPACITY;
    }
    return limits;
  };
}

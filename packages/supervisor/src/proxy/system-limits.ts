/** Reads the limits of Linux that the proxy must stay within. Other systems have only the fixed limits. */
import { readFileSync } from "node:fs";
import type { Clock } from "@dister/types";
import { isResourceExhaustion } from "../core/blame.ts";
import { CAPACITY, type CapacityOptions, capacityFor } from "./capacity.ts";

/** The limit is read again after this time, or when the connections have grown by this number. */
const REREAD = { afterMs: 500, growthCount: 16 };
/** The share of the machine's memory for TCP from which it counts as full. The rest is for buffers that are still growing. */
const FULL_SHARE = 3 / 4;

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
      limits = isResourceExhaustion(error) ? { ...CAPACITY, connectionCount: Math.max(1, count >> 1) } : CAPACITY;
    }
    return limits;
  };
}

/**
 * Whether the buffers of all TCP connections of the machine are near their limit, `tcp_mem` in tcp(7). At that limit, Linux drops
 * packets and resets connections of any program. False if the limit is not visible, as in a container with its own network.
 */
export function isSystemFull(): boolean {
  try {
    const pagesMax = readFileSync("/proc/sys/net/ipv4/tcp_mem", "utf8").trim().split(/\s+/).at(-1);
    const pages = /^TCP:.* mem (\d+)/m.exec(readFileSync("/proc/net/sockstat", "utf8"))?.[1];
    return Number(pages) > Number(pagesMax) * FULL_SHARE;
  } catch {
    return false;
  }
}

import { readFileSync } from "node:fs";

/** Returns the kernel's id of the current boot, or undefined on a system without `/proc`. */
export function bootId(): string | undefined {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return undefined;
  }
}

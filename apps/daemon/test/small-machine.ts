// Lets a process see a machine with less memory. Node.js sizes its heap by `/proc/meminfo`, so the process gets another such file.

import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const UNSHARE = ["unshare", "--map-root-user", "--mount"] as const;

/** False on other systems than Linux, and where a process may not create namespaces. */
export function canHideMemory(): boolean {
  return spawnSync(UNSHARE[0], [...UNSHARE.slice(1), "mount", "--bind", "/dev/null", "/proc/meminfo"]).status === 0;
}

/**
 * Returns a command line that runs a command, with the same process id, on what seems to be a machine with `mib` MiB of memory.
 * Nothing keeps the process from using more.
 * @param directory - receives one file.
 */
export function withMemory(mib: number, directory: string, command: readonly string[]): string[] {
  const file = join(directory, `meminfo-${mib}`);
  writeFileSync(file, readFileSync("/proc/meminfo", "utf8").replace(/^(Mem\w+:\s+)\d+/gm, `$1${mib * 1_024}`));
  return [...UNSHARE, "sh", "-c", 'mount --bind "$0" /proc/meminfo && exec "$@"', file, ...command];
}

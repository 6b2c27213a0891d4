// Removes a directory completely, and nothing that is only mounted or linked into it.

import { execFile } from "node:child_process";
import { chmod, readdir, readFile, realpath } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { REMOVE_DIRECTORY } from "./scripts/index.ts";

const run = promisify(execFile);

/** @throws Error if something is mounted in the directory. All the rest is removed then. */
export async function removeDirectory(path: string): Promise<void> {
  const real = await realpath(path);
  const mounts = await mountsIn(real);
  await removeAround(real, mounts);
  if (mounts.length > 0)
    throw new Error(`${mounts[0]} is mounted, so ${path} cannot be removed completely. Unmount it`);
}

async function removeAround(path: string, mounts: readonly string[]): Promise<void> {
  if (mounts.includes(path)) return;
  if (!mounts.some((mount) => isWithin(mount, path))) {
    // Another process does the work, because removing many thousand files here would delay the proxy.
    await run("/bin/sh", ["-c", REMOVE_DIRECTORY, "dister-remove", path]);
    return;
  }
  // If this user may not change the directory, the removal of its entries reports that.
  await chmod(path, 0o755).catch(() => {});
  for (const name of await readdir(path)) await removeAround(join(path, name), mounts);
}

/** Whether a path is a directory, or lies below it. */
export function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}

/** The device of a directory does not reveal a bind mount from the same file system, so the kernel's list is needed. */
export async function mountsIn(directory: string): Promise<string[]> {
  if (process.platform !== "linux") return [];
  const lines = (await readFile("/proc/self/mountinfo", "utf8")).split("\n");
  return lines
    .flatMap((line) => line.split(" ")[4] ?? [])
    .map((path) => path.replace(/\\([0-7]{3})/g, (_all, code: string) => String.fromCharCode(Number.parseInt(code, 8))))
    .filter((mount) => isWithin(mount, directory));
}

// Removes a directory completely, and nothing that is only mounted or linked into it.

import { execFile } from "node:child_process";
import { chmod, readdir, readFile, realpath } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);
/**
 * Makes directories writable, such as those of Go's module cache. A directory that cannot be entered is changed at once, and the others
 * in batches. Files stay as they are, because they can be hard links to the files of others.
 */
const UNLOCK = String.raw`find "$1" -type d \( ! -perm -500 -exec chmod u+rwx {} \; -o ! -perm -200 -exec chmod u+w {} + \)`;

/** @throws Error if something is mounted in the directory. All the rest is removed then. */
export async function removeDirectory(path: string): Promise<void> {
  const real = await realpath(path);
  const mounts = (await mountPoints()).filter((mount) => isWithin(mount, real));
  await removeAround(real, mounts);
  if (mounts.length > 0)
    throw new Error(`${mounts[0]} is mounted, so ${path} cannot be removed completely. Unmount it`);
}

async function removeAround(path: string, mounts: readonly string[]): Promise<void> {
  if (mounts.includes(path)) return;
  if (!mounts.some((mount) => isWithin(mount, path))) {
    // Another process does the work, because removing many thousand files here would delay the proxy.
    const remove = `rm -rf "$1" 2>/dev/null || { ${UNLOCK} 2>/dev/null; rm -rf "$1"; }`;
    await run("/bin/sh", ["-c", remove, "dister-remove", path]);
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
async function mountPoints(): Promise<string[]> {
  if (process.platform !== "linux") return [];
  const lines = (await readFile("/proc/self/mountinfo", "utf8")).split("\n");
  return lines
    .flatMap((line) => line.split(" ")[4] ?? [])
    .map((path) =>
      path.replace(/\\([0-7]{3})/g, (_all, code: string) => String.fromCharCode(Number.parseInt(code, 8))),
    );
}

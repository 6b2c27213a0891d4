import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";

/** Removes the directory of a test, even if it contains read-only releases. */
export function removeTree(path: string): void {
  spawnSync("find", [path, "-type", "d", "!", "-perm", "-200", "-exec", "chmod", "u+w", "{}", "+"]);
  rmSync(path, { recursive: true, force: true, maxRetries: 5 });
}

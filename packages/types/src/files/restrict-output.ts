import { fchmodSync, fstatSync } from "node:fs";
import { onDisk } from "./on-disk.ts";

/**
 * If standard output is a regular file, lets only its owner read it. A shell creates such a file with the mode of the umask.
 * A command calls this before it prints a secret.
 * @throws DisterError `DISTER_ERR_DISK` if others can read the file, and its mode cannot be changed.
 */
export function restrictOutput(): void {
  const stats = fstatSync(1);
  if (!stats.isFile() || (stats.mode & 0o077) === 0) return;
  onDisk("chmod", "the file of standard output, which would get a secret,", () => fchmodSync(1, stats.mode & 0o700));
}

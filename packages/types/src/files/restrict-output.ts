import { fchmodSync, fstatSync } from "node:fs";

/**
 * If standard output is a regular file, lets only its owner read it. A shell creates such a file with the mode of the umask.
 * A command calls this before it prints a secret. The file of another user, as in `sudo -u dister … > FILE`, gets a warning instead.
 */
export function restrictOutput(): void {
  const stats = fstatSync(1);
  if (!stats.isFile() || (stats.mode & 0o077) === 0) return;
  try {
    fchmodSync(1, stats.mode & 0o700);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    process.stderr.write(
      `warning: the output file gets a secret, but cannot be restricted (${code}). Run chmod 600 on it\n`,
    );
  }
}

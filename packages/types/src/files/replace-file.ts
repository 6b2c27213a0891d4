import { randomUUID } from "node:crypto";
import { open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { diskError } from "./disk-error.ts";
import { syncDirectory } from "./sync-directory.ts";

export interface ReplaceOptions {
  /** The exact mode of the new file, whatever the umask is. Default: what the umask leaves. */
  readonly mode?: number;
  /**
   * True if others may replace the file at the same time. Each writer then has its own draft, which a crash leaves behind.
   * Otherwise the draft is `PATH.tmp`, and the next call removes it.
   */
  readonly isShared?: boolean;
}

/**
 * Creates or replaces a file atomically, and resolves when the new file would survive a power loss.
 * @throws DisterError `DISTER_ERR_DISK`, `DISTER_ERR_DISK_FULL`.
 */
export async function replaceFile(path: string, text: string, { mode, isShared }: ReplaceOptions = {}): Promise<void> {
  const draft = isShared ? `${path}.${randomUUID()}` : `${path}.tmp`;
  try {
    // An old draft would keep its owner and its mode, and may be a link that another user has planted.
    await rm(draft, { force: true });
    await writeDraft(draft, text, mode);
    await rename(draft, path);
    await syncDirectory(dirname(path));
  } catch (cause) {
    await rm(draft, { force: true }).catch(() => {});
    throw diskError("write", path, cause);
  }
}

async function writeDraft(path: string, text: string, mode: number | undefined): Promise<void> {
  const file = await open(path, "wx", mode);
  try {
    // The umask of an installer would otherwise hide the file from the user of the daemon.
    if (mode !== undefined) await file.chmod(mode);
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}

// Finds the private keys of this machine. Each key is a file of its own, so adding one can never lose another.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { decodeText } from "@dister/model/text";
import { DisterError } from "@dister/types";
import { assertPrivatePath, isReadableByAll, onDisk } from "@dister/types/internal/files";

/** The file of one private key. The program `age` accepts it as an identity file. */
export interface KeyFile {
  readonly keypair: string;
  readonly keyId: string;
  readonly path: string;
}

/**
 * The directory with root's private keys. The user of an installed service gets copies, in a subdirectory that is named after its uid.
 */
export const SYSTEM_KEY_DIRECTORY = "/etc/dister-keypairs";

/**
 * Returns the directories with the private keys of this user. New keys belong in the first one: `DISTER_KEYPAIR_DIR` if it is set,
 * else {@link SYSTEM_KEY_DIRECTORY} for root, else `~/.config/dister/keypairs`.
 */
export function keyDirectories(env: Readonly<Record<string, string | undefined>>): [string, ...string[]] {
  const chosen = env["DISTER_KEYPAIR_DIR"];
  if (chosen) return [resolve(chosen)];
  const uid = process.geteuid?.();
  if (uid === 0) return [SYSTEM_KEY_DIRECTORY];
  const own = join(env["XDG_CONFIG_HOME"] || join(env["HOME"] || homedir(), ".config"), "dister", "keypairs");
  return uid === undefined ? [own] : [own, join(SYSTEM_KEY_DIRECTORY, String(uid))];
}

export function keyFileName(keypair: string, keyId: string): string {
  return `${encodeURIComponent(keypair)}.${keyId}.key`;
}

/** Lists the current and the old private keys of a key pair. @throws DisterError `DISTER_ERR_DISK`. */
export function keyFiles(keypair: string, directories: readonly string[]): KeyFile[] {
  return directories.filter(existsSync).flatMap((directory) =>
    onDisk("read", directory, () => readdirSync(directory)).flatMap((name) => {
      const keyId = name.split(".").at(-2) ?? "";
      return name === keyFileName(keypair, keyId) ? { keypair, keyId, path: join(directory, name) } : [];
    }),
  );
}

/** @throws DisterError `DISTER_ERR_DISK`, and `DISTER_ERR_CONFIG` if other users can read or replace the file. */
export function readPrivateKey({ path }: KeyFile): string {
  assertPrivatePath(path);
  if (onDisk("read", path, () => isReadableByAll(path))) {
    throw new DisterError("DISTER_ERR_CONFIG", {}, { message: `every user can read ${path}. Run "chmod 600" on it` });
  }
  return decodeText(
    onDisk("read", path, () => readFileSync(path)),
    path,
  ).trim();
}

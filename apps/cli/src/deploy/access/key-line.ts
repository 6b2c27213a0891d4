// Stores private keys, and carries them to another machine as one line: an optional token, and a word `KEYPAIR:KEY` for each key.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { unescape as decodePercents } from "node:querystring";
import type { Client } from "@dister/client";
import { publishedKeys } from "@dister/deploy";
import { keyDirectories, keyFileName, keyFiles, keyIdOf, publicKeyOf, readPrivateKey } from "@dister/secrets";
import { assertPrivatePath, onDisk, replaceFile } from "@dister/types/internal/files";
import { EXIT } from "../../terminal/exit-code.ts";
import { CommandError, usageError } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import { readSecretInput } from "../../terminal/secret-input.ts";

export interface PrivateKey {
  readonly keypair: string;
  readonly keyId: string;
  readonly secret: string;
}

const KEY_WORD = /^(\S+):(AGE-SECRET-KEY-1\w*)$/;

/** Returns this user's private keys, both current and old, for the given key pairs. */
export function ownKeys(keypairs: readonly string[], env: Io["env"]): PrivateKey[] {
  const files = keypairs.flatMap((keypair) => keyFiles(keypair, keyDirectories(env)));
  return files.map((file) => ({ keypair: file.keypair, keyId: file.keyId, secret: readPrivateKey(file) }));
}

/**
 * Returns the private keys of the given key pairs as one line, for copying to another machine.
 * @param client - if given, keys that its cluster has never published are left out, such as those of a service with the same name
 * in another cluster.
 * @throws CommandError if this user has none of the keys.
 */
export async function keyLine(keypairs: readonly string[], env: Io["env"], client?: Client): Promise<string> {
  const published = client && (await Promise.all(keypairs.map((keypair) => publishedKeys(client, keypair))));
  const words = ownKeys(keypairs, env)
    .filter(({ keyId }) => published?.some(({ keyIds }) => keyIds.includes(keyId)) ?? true)
    .map(({ keypair, secret }) => `${encodeURIComponent(keypair)}:${secret}`);
  if (words.length > 0) return words.join(" ");
  const message = `${keyDirectories(env)[0]} contains no private key of ${keypairs.join(" or ")}. Run this on the machine and as the user that ran "dister keypair create"`;
  throw new CommandError("DISTER_ERR_KEY_NOT_FOUND", message, EXIT.notFound);
}

/**
 * Reads a line with an optional token and private keys from standard input.
 * @throws an error if the line is damaged. The error quotes nothing of the line.
 */
export async function readKeyLine(io: Io): Promise<{ token: string | undefined; keys: PrivateKey[] }> {
  const words = (await readSecretInput("the line from the other machine", io)).trim().split(/\s+/);
  const token = /^dister_[^:]+$/.test(words[0]!) ? words.shift() : undefined;
  const keys: PrivateKey[] = [];
  for (const word of words) {
    const [, name = "", secret] = KEY_WORD.exec(word) ?? [];
    if (secret === undefined) {
      const message = 'the input is not the line that "dister keypair export" or "dister token create" prints';
      throw usageError(message);
    }
    keys.push({ keypair: decodePercents(name), keyId: keyIdOf(await publicKeyOf(secret)), secret });
  }
  return { token, keys };
}

/** Writes a private key durably, into a file that only its owner can read, and returns its path. */
export async function storeKey({ keypair, keyId, secret }: PrivateKey, directory: string): Promise<string> {
  onDisk("create", directory, () => mkdirSync(directory, { recursive: true, mode: 0o700 }));
  assertPrivatePath(directory);
  const path = join(directory, keyFileName(keypair, keyId));
  await replaceFile(path, `${secret}\n`, { mode: 0o600 });
  return path;
}

// Copies the private keys that decrypt environment variables to the users who run installed services. The keys are not passed as
// systemd credentials, because each new key would then need a restart of the service.

import { chmodSync, chownSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseSealed, type Variables } from "@dister/model/environment";
import { keyFileName, SYSTEM_KEY_DIRECTORY } from "@dister/secrets";
import { onDisk } from "@dister/types/internal/files";
import { exists, readText } from "../../files/files.ts";
import { setupError } from "../../machine/setup-error.ts";
import { System } from "../../machine/system.ts";
import type { Io } from "../../terminal/io.ts";
import { ownKeys, type PrivateKey, storeKey } from "../access/key-line.ts";
import { installedUnits } from "./installed-units.ts";

const KEY_FILE_BYTES_MAX = 1_024;

/**
 * Checks that these private keys can decrypt all encrypted variables of a service.
 * @throws DisterError `DISTER_ERR_CONFIG` if a variable needs another key.
 */
export function assertKeysSuffice(keys: readonly PrivateKey[], variables: Variables): void {
  for (const [name, value] of Object.entries(variables)) {
    const keyId = parseSealed(value)?.keyId;
    if (keyId === undefined || keys.some((key) => key.keyId === keyId)) continue;
    throw setupError(
      `${name} is sealed for the key ${keyId}, which root does not have on this machine; nothing was changed.\n` +
        'Repeat this command with --stdin, and paste the line of "dister token create NAME --run SERVICE --with-keys" or "dister keypair export SERVICE".',
    );
  }
}

/** Stores private keys in root's key directory, unless they are already there. */
export async function storeUnitKeys(keys: readonly PrivateKey[], report: (line: string) => void): Promise<void> {
  for (const key of keys) {
    if (!isStored(key, SYSTEM_KEY_DIRECTORY)) report(`wrote ${await storeKey(key, SYSTEM_KEY_DIRECTORY)}`);
  }
}

/**
 * Copies the private keys from root's key directory to each user whose installed service needs them, and removes all other copies.
 * Root remains the owner of the directories, so that no user can plant a symbolic link where root writes.
 */
export async function updateUnitKeys(env: Io["env"]): Promise<void> {
  if (!exists(SYSTEM_KEY_DIRECTORY)) return;
  const needed = new Set<string>();
  for (const { user, service } of installedUnits()) {
    const account = await new System(env).account(user);
    if (account === undefined || account.uid === 0) continue;
    const directory = join(SYSTEM_KEY_DIRECTORY, String(account.uid));
    for (const key of ownKeys([service], {})) {
      const path = join(directory, keyFileName(key.keypair, key.keyId));
      if (!isStored(key, directory)) await storeKey(key, directory);
      onDisk("hand over", path, () => {
        chownSync(path, account.uid, 0);
        for (const parent of [SYSTEM_KEY_DIRECTORY, directory]) chmodSync(parent, 0o755);
      });
      needed.add(path);
    }
  }
  const copies = entriesOf(SYSTEM_KEY_DIRECTORY, /^\d+$/).flatMap((directory) => entriesOf(directory, /\.key$/));
  for (const path of copies) if (!needed.has(path)) onDisk("remove", path, () => rmSync(path));
}

function isStored({ keypair, keyId, secret }: PrivateKey, directory: string): boolean {
  const path = join(directory, keyFileName(keypair, keyId));
  // A user can make its copy too large to be read.
  return exists(path) && statSync(path).size <= KEY_FILE_BYTES_MAX && readText(path).trim() === secret;
}

function entriesOf(directory: string, pattern: RegExp): string[] {
  const names = exists(directory) ? onDisk("read", directory, () => readdirSync(directory)) : [];
  return names.filter((name) => pattern.test(name)).map((name) => join(directory, name));
}

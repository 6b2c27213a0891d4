// Opens the sealed values of an environment. The key files are read at each call, so a new key needs no restart.

import { keypairsOf, parseEnvironment, parseSealed, type Variables } from "@dister/model";
import { DisterError } from "@dister/types";
import { keyFiles, keyFolders, readPrivateKey } from "./private-keys.ts";
import { invalid, unseal } from "./sealing.ts";

export interface OpenOptions {
  /** The folders with the private keys. Default: {@link keyFolders} of this process. */
  readonly folders?: readonly string[] | undefined;
}

/**
 * Returns the variables of an environment, with its sealed values opened.
 * @param value - the value of the key, as `client.kv.get(key)` returns it.
 * @throws DisterError `DISTER_ERR_KEY_NOT_FOUND` without a value, `DISTER_ERR_INVALID` if the value is no environment, and the errors
 *   of {@link openVariables}.
 */
export async function openEnvironment(
  key: string,
  value: string | Uint8Array | undefined,
  options?: OpenOptions,
): Promise<Variables> {
  if (value === undefined) throw new DisterError("DISTER_ERR_KEY_NOT_FOUND", { key });
  const { variables, problem } = parseEnvironment(value);
  if (problem !== undefined) throw invalid(`${key}: ${problem}`);
  return await openVariables([key], variables, options);
}

/**
 * Returns the same environment variables, with their encrypted (sealed) values decrypted. No error quotes a value or a private
 * key.
 * @param keys - the cluster keys in which the variables are stored, such as `shop/env`.
 * @throws DisterError `DISTER_ERR_INVALID` if a private key is missing, or a value is damaged or was encrypted for another key or
 * variable; `DISTER_ERR_DISK` or `DISTER_ERR_CONFIG` if a private key's file is unreadable or unsafe.
 */
export async function openVariables(
  keys: readonly string[],
  variables: Variables,
  { folders = keyFolders(process.env) }: OpenOptions = {},
): Promise<Variables> {
  const keypairs = keypairsOf(keys);
  const opened = new Map(Object.entries(variables));
  for (const [name, value] of opened) {
    const sealed = parseSealed(value);
    if (sealed === undefined) continue;
    const refusal = (reason: string) => invalid(`cannot open ${name}: ${reason}`);
    const file = keypairs.flatMap((keypair) => keyFiles(keypair, folders)).find(({ keyId }) => keyId === sealed.keyId);
    if (file === undefined) {
      const remedy = `Copy it with "dister keypair export ${keypairs.join(" ")}" and "dister keypair import"`;
      throw refusal(`the private key ${sealed.keyId} is not in ${folders.join(" or ")}. ${remedy}`);
    }
    const secret = await unseal(sealed.ciphertext, readPrivateKey(file));
    if (secret === undefined) throw refusal(`its value is damaged, or ${file.path} contains the wrong key`);
    if (secret.name !== name || !keys.includes(secret.key))
      throw refusal("its value was sealed for another variable or environment. Set it again with --secret");
    opened.set(name, secret.value);
  }
  return Object.fromEntries(opened);
}

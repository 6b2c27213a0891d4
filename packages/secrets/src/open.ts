// Opens the sealed values of an environment. The key files are read at each call, so a new key needs no restart.

import { parseSealed, type Variables } from "@dister/model/environment";
import { commandLine } from "@dister/model/text";
import { keyDirectories, keyFiles, readPrivateKey } from "./private-keys.ts";
import { environmentOf, invalid, unseal } from "./sealing.ts";

export interface OpenOptions {
  /** The directories with the private keys. Default: {@link keyDirectories} of this process. */
  readonly directories?: readonly string[] | undefined;
}

/**
 * Returns the same environment variables, with their encrypted (sealed) values decrypted. No error quotes a value or a private
 * key.
 * @throws DisterError `DISTER_ERR_INVALID` if a private key is missing, or a value is damaged or was encrypted for another service or
 * variable; `DISTER_ERR_DISK` or `DISTER_ERR_CONFIG` if a private key's file is unreadable or unsafe.
 */
export async function openVariables(
  service: string,
  variables: Variables,
  { directories = keyDirectories(process.env) }: OpenOptions = {},
): Promise<Variables> {
  const opened = new Map(Object.entries(variables));
  for (const [name, value] of opened) {
    const sealed = parseSealed(value);
    if (sealed === undefined) continue;
    const refusal = (reason: string) => invalid(`cannot open ${name}: ${reason}`);
    const file = keyFiles(service, directories).find(({ keyId }) => keyId === sealed.keyId);
    if (file === undefined) {
      const remedy = `Copy it with "${commandLine("keypair export", service)}" and "dister keypair import"`;
      throw refusal(`the private key ${sealed.keyId} is not in ${directories.join(" or ")}. ${remedy}`);
    }
    const secret = await unseal(sealed.ciphertext, readPrivateKey(file));
    if (secret === undefined) throw refusal(`its value is damaged, or ${file.path} contains the wrong key`);
    if (secret.name !== name || secret.key !== environmentOf(service))
      throw refusal("its value was sealed for another variable or service. Set it again with --secret");
    opened.set(name, secret.value);
  }
  return Object.fromEntries(opened);
}

import { createPrivateKey } from "node:crypto";
import { DisterError } from "@dister/types";
import type { Authority } from "@dister/types/internal";

/**
 * Re-encrypts the private key of a CA with `secrets[0]`, so that an operator can remove the other secrets from the configuration.
 * Returns the same object if the key is already encrypted with `secrets[0]`.
 * @throws DisterError `DISTER_ERR_CONFIG` if none of the secrets decrypts the key.
 */
export function withFirstSecret(authority: Authority, secrets: readonly string[]): Authority {
  if (tryDecrypt(authority.key, secrets[0] ?? "") !== undefined) return authority;
  return { ...authority, key: encrypt(decrypt(authority, secrets).key, secrets) };
}

export function encrypt(key: string, [passphrase = ""]: readonly string[]): string {
  return createPrivateKey(key).export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase }).toString();
}

export function decrypt(
  { cert, key: encrypted }: Authority,
  secrets: readonly string[],
): { cert: string; key: string } {
  const key = secrets.map((secret) => tryDecrypt(encrypted, secret)).find((one) => one !== undefined);
  if (key !== undefined) return { cert, key };
  const got = "no key that decrypts the key of the CA";
  const allowed = "the Secret of the cluster";
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: "Secret", got, allowed },
    {
      message:
        "the configured Secret cannot decrypt the private key of the cluster's CA. Put the Secret with which the cluster was created into a file, and name that file as FormerSecretFile",
    },
  );
}

function tryDecrypt(key: string, passphrase: string): string | undefined {
  try {
    return createPrivateKey({ key, passphrase }).export({ type: "pkcs8", format: "pem" }).toString();
  } catch {
    return undefined;
  }
}

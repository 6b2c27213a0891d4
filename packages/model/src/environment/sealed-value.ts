// How a sealed value looks, and which key pair it needs. `@dister/secrets` does the encryption.

import type { Variables } from "./environment.ts";

const SEALED = /^sealed:([a-z0-9]{8}):(.*)$/s;

/** The parts of a variable's value that has the form `sealed:KEYID:BASE64`. */
export interface SealedValue {
  /** The last eight characters of the public key with which the value was encrypted. */
  readonly keyId: string;
  /** A file in the format of age (age-encryption.org/v1), as base64. */
  readonly ciphertext: string;
}

/**
 * Splits a sealed value into its parts; undefined for a plain value. A damaged ciphertext still counts as sealed, so that it is
 * never passed to a program as its password.
 */
export function parseSealed(value: string): SealedValue | undefined {
  const [, keyId, ciphertext = ""] = SEALED.exec(value) ?? [];
  return keyId === undefined ? undefined : { keyId, ciphertext };
}

export function sealedText({ keyId, ciphertext }: SealedValue): string {
  return `sealed:${keyId}:${ciphertext}`;
}

export function isSealed(value: string): boolean {
  return SEALED.test(value);
}

/** Returns the names of the variables that were sealed before a change, and are plain text after it. */
export function unsealedNames(before: Variables, after: Variables): string[] {
  return Object.keys(before).filter(
    (name) => isSealed(before[name]!) && Object.hasOwn(after, name) && !isSealed(after[name]!),
  );
}

/** Returns the key that stores the public keys of a service, one per line: first the current key, then the old keys. */
export function publicKeyKey(service: string): string {
  return `${service}/@public-key`;
}

/** Whether a key stores the public keys of a service. */
export function isPublicKeyKey(key: string): boolean {
  return key.endsWith(publicKeyKey(""));
}

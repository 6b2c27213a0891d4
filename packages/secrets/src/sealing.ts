// Encrypts and decrypts one value, in the format of age with X25519 keys (age-encryption.org/v1).

import { sealedText } from "@dister/model/environment";
import { DisterError } from "@dister/types";

/**
 * What is encrypted for a secret environment variable. Besides the value, it contains the names of the variable and its service,
 * so that nobody can copy the ciphertext to a variable that a program prints.
 */
export interface Secret {
  readonly service: string;
  /** The name of the variable. */
  readonly name: string;
  readonly value: string;
}

/** A {@link Secret} as it is encrypted. */
interface Plaintext extends Omit<Secret, "service"> {
  readonly key: string;
}

/** The plaintext is padded to a multiple of this size, so that the ciphertext does not tell the exact length of a password. */
const PADDING_BYTES = 128;

/** The library is loaded at its first use, because most commands never need it. */
const loadAge = () => import("age-encryption");

/** Returns a new key of the form `AGE-SECRET-KEY-1…`. */
export async function createPrivateKey(): Promise<string> {
  return await (await loadAge()).generateX25519Identity();
}

/** Returns a key of the form `age1…`. @throws DisterError `DISTER_ERR_INVALID`, which does not quote the private key. */
export async function publicKeyOf(privateKey: string): Promise<string> {
  return await (await loadAge()).identityToRecipient(privateKey).catch(() => {
    throw invalid("the private key is damaged or incomplete");
  });
}

/** Returns the eight characters that name a public key and its private key in sealed values, file names, and messages. */
export function keyIdOf(publicKey: string): string {
  return publicKey.slice(-8);
}

/** Returns the text to store as the value of the variable. @throws DisterError `DISTER_ERR_INVALID` for an invalid public key. */
export async function seal({ service, name, value }: Secret, publicKey: string): Promise<string> {
  const encrypter = new (await loadAge()).Encrypter();
  try {
    encrypter.addRecipient(publicKey);
  } catch {
    throw invalid(`the public key for ${service} is damaged`);
  }
  const json = JSON.stringify({ key: environmentOf(service), name, value });
  const padding = " ".repeat(PADDING_BYTES - (Buffer.byteLength(json) % PADDING_BYTES));
  const ciphertext = Buffer.from(await encrypter.encrypt(json + padding)).toString("base64");
  return sealedText({ keyId: keyIdOf(publicKey), ciphertext });
}

/**
 * Decrypts a sealed value. Returns undefined if the private key does not fit, or the content is not a {@link Secret}. Errors are
 * dropped, because they may quote the key or the content.
 */
export async function unseal(ciphertext: string, privateKey: string): Promise<Plaintext | undefined> {
  const decrypter = new (await loadAge()).Decrypter();
  try {
    decrypter.addIdentity(privateKey);
    const { key, name, value } = JSON.parse(await decrypter.decrypt(Buffer.from(ciphertext, "base64"), "text"));
    const isValid = [key, name, value].every((field) => typeof field === "string" && !field.includes("\0"));
    return isValid ? { key, name, value } : undefined;
  } catch {
    return undefined;
  }
}

/** Returns how a ciphertext names its service. Stored values contain this name, so it must never change. */
export function environmentOf(service: string): string {
  return `${service}/env`;
}

export function invalid(message: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", {}, { message });
}

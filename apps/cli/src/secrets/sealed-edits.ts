// Seals the values that a command is about to store. This needs only the public key, so a pipeline can do it.

import type { Client, Value } from "@dister/client";
import {
  isSealed,
  keypairOf,
  parseEnvironment,
  publicKeyKey,
  RELEASE_VARIABLE,
  unsealedNames,
  type Variables,
} from "@dister/model";
import { keyIdOf, seal } from "@dister/secrets";
import { refused } from "../terminal/failure.ts";

/** Shorter secrets are not searched for in the rest of an environment, because they would occur there by chance. */
const COPY_CHARS_MIN = 6;

/** Returns the public keys that this cluster has had for a key pair, and their ids, the current key first. */
export async function publishedKeys(client: Client, keypair: string) {
  const { value = "", modifyIndex = 0 } = (await client.kv.record(publicKeyKey(keypair))) ?? {};
  const publicKeys = String(value).split(/\s+/).filter(Boolean);
  return { publicKeys, keyIds: publicKeys.map(keyIdOf), modifyIndex };
}

/**
 * Returns the public key for encrypting the environment variables that are stored under `key` in the key-value store.
 * @throws CommandError if no key pair belongs to `key`.
 */
export async function publicKeyFor(client: Client, key: string): Promise<string> {
  const keypair = keypairOf(key);
  if (keypair === undefined) throw refused(`${key} cannot contain sealed values. Use a key such as SERVICE/env`);
  const [publicKey] = (await publishedKeys(client, keypair)).publicKeys;
  if (publicKey !== undefined) return publicKey;
  throw refused(`${keypair} has no key pair. Run "dister keypair create ${keypair}" on a machine of the service`);
}

/**
 * Returns the edits whose values must be sealed: the variables that the user has named, and the variables that have been sealed
 * at any time since they were added. An import that forgets `--secret` therefore does not store a password as plain text, not
 * even after a rollback to a plain value.
 * @param versions - the stored versions of the environment, the current one first.
 */
export function secretsAmong(
  edits: ReadonlyMap<string, string | undefined>,
  named: readonly string[],
  versions: readonly Variables[],
): Map<string, string> {
  if (named.includes(RELEASE_VARIABLE)) throw refused(`${RELEASE_VARIABLE} names the release, and cannot be sealed`);
  const missing = named.filter((name) => !edits.has(name));
  if (missing.length > 0) throw refused(`--secret names ${missing.join(", ")}, but the file has no such variable`);
  const secrets = new Map<string, string>();
  for (const [name, value] of edits) {
    const newestNotPlain = versions.find((variables) => !Object.hasOwn(variables, name) || isSealed(variables[name]!));
    const isSecret = named.includes(name) || Object.hasOwn(newestNotPlain ?? {}, name);
    if (isSecret && value !== undefined && !isSealed(value)) secrets.set(name, value);
  }
  return secrets;
}

/**
 * Keeps commands that write a whole value from exposing a secret.
 * @throws CommandError if the new value replaces a sealed variable with plain text.
 */
export function assertStaysSealed(key: string, oldValue: Value = "", newValue: Value = ""): void {
  const [before = {}, after = {}] = [oldValue, newValue].map((value) => parseEnvironment(value).variables);
  const names = unsealedNames(before, after).join(", ");
  if (names === "") return;
  const remedy = 'Use "dister env set" or "dister env import", which seal it again, or first "dister env unset"';
  throw refused(`${names} in ${key} is sealed, and this would store it as plain text. ${remedy}`);
}

/** Encrypts the values of secret environment variables for storing under `key`, and returns them by variable name. */
export async function sealAll(client: Client, key: string, secrets: ReadonlyMap<string, string>) {
  const sealed = new Map<string, string>();
  if (secrets.size === 0) return sealed;
  const publicKey = await publicKeyFor(client, key);
  for (const [name, value] of secrets) sealed.set(name, await seal({ key, name, value }, publicKey));
  return sealed;
}

/** Returns where the text of an environment still contains a secret: the name of a variable, or `a comment`. */
export function plainCopyOf(secret: string, text: string, variables: Variables): string | undefined {
  if (secret.length < COPY_CHARS_MIN) return undefined;
  const spellings = [secret, encodeURIComponent(secret.toWellFormed())];
  const contains = (other: string): boolean => spellings.some((spelling) => other.includes(spelling));
  const [name] = Object.entries(variables).find(([, value]) => contains(value)) ?? [];
  return name ?? (text.match(/#.*/g)?.some(contains) ? "a comment" : undefined);
}

/**
 * Keeps an old password from being stored in a comment such as `# DB_PASSWORD=old`.
 * @throws CommandError if a newly added comment assigns a plain value to a sealed variable.
 */
export function assertNoOldValues(text: string, stored: string, secrets: ReadonlyMap<string, string>): void {
  for (const [line, name, value] of text.matchAll(/#[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*(\S+)/g)) {
    if (!secrets.has(name!) || isSealed(value!) || stored.includes(line)) continue;
    throw refused(
      `a comment in the file contains another value of ${name}, and comments are stored as plain text. Remove it`,
    );
  }
}

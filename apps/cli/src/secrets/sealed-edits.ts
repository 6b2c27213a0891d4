// Seals the values that a command is about to store. This needs only the public key, so a pipeline can do it.

import type { Client } from "@dister/client";
import { isSealed, keypairOf, publicKeyKey, RELEASE_VARIABLE, type Variables } from "@dister/model";
import { seal } from "@dister/secrets";
import { refused } from "../terminal/failure.ts";

/** A shorter value occurs in other text by chance. */
const COPY_CHARS_MIN = 8;

/** Returns the public key for the values of an environment. @throws CommandError if there is none. */
export async function publicKeyFor(client: Client, key: string): Promise<string> {
  const keypair = keypairOf(key);
  if (keypair === undefined) throw refused(`${key} cannot contain sealed values. Use a key such as SERVICE/env`);
  const publicKey = await client.kv.get(publicKeyKey(keypair));
  if (publicKey !== undefined) return String(publicKey).trim();
  throw refused(`${keypair} has no key pair. Run "dister keypair create ${keypair}" on a machine of the service`);
}

/**
 * Returns the edits that must be sealed: those that the user has named, and those of variables that are sealed now. So an import that
 * forgets `--secret` does not store a password as plain text.
 */
export function secretsAmong(
  edits: ReadonlyMap<string, string | undefined>,
  named: readonly string[],
  stored: Variables,
): Map<string, string> {
  if (named.includes(RELEASE_VARIABLE)) throw refused(`${RELEASE_VARIABLE} names the code, and cannot be sealed`);
  const missing = named.filter((name) => !edits.has(name));
  if (missing.length > 0) throw refused(`the file does not set ${missing.join(", ")} of --secret; nothing was changed`);
  const secrets = new Map<string, string>();
  for (const [name, value] of edits) {
    const isSecret = named.includes(name) || (Object.hasOwn(stored, name) && isSealed(stored[name]!));
    if (isSecret && value !== undefined && !isSealed(value)) secrets.set(name, value);
  }
  return secrets;
}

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

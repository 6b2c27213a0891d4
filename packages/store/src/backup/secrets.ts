import { createCipheriv, createDecipheriv, scrypt } from "node:crypto";
import { promisify } from "node:util";
import { redactField, splitSecret } from "@dister/model/services";
import { DisterError } from "@dister/types";
import { REDACTED } from "@dister/types/internal";
import { isRedacted } from "../services/check-identity.ts";
import { parseDefinition } from "../services/definition.ts";
import { INSTANCE_TABLE, type InstanceRow } from "../services/table.ts";
import { snapshotError } from "../snapshot/chunks.ts";
import { SnapshotRewriter } from "../snapshot/rewriter.ts";

/** Transforms the JSON definition of an instance in a snapshot, for example to remove or encrypt its secrets. */
export type RewriteDefinition = (definition: string, service: string) => string;

interface WithChecks {
  readonly checks: readonly object[];
}

const CIPHER = "aes-256-gcm";
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** Parameters that make each guess cost 32 MiB and about 200 ms, because an attacker with a backup can test secrets offline. */
const SCRYPT = Object.freeze({ N: 2 ** 15, r: 8, p: 3, maxmem: 64 * 1024 * 1024 });

const deriveKey = promisify<string, Uint8Array, number, object, Buffer>(scrypt);

/**
 * Returns a rewriter that applies `rewrite` to each instance in a snapshot. Only the rows of instances contain secrets of checks.
 */
export function secretsRewriter(rewrite: RewriteDefinition): SnapshotRewriter<InstanceRow> {
  return new SnapshotRewriter(INSTANCE_TABLE, (row) => ({ ...row, definition: rewrite(row.definition, row.service) }));
}

/**
 * Returns a function that encrypts the secrets of each instance of one backup. Call it for the instances in order; see
 * packages/store/docs/backup.md, "Secrets".
 * @param salt - 16 random bytes, unique to this backup.
 */
export async function secretsEncryption(secret: string, salt: Uint8Array): Promise<RewriteDefinition> {
  const key = await deriveKey(secret, salt, KEY_BYTES, SCRYPT);
  let count = 0;
  return (definition, service) => {
    const secrets: unknown[] = [];
    const rest = replaceFields(parseDefinition(definition), (field, value) => {
      const parts = splitSecret(field, value);
      if (parts !== undefined) secrets.push(parts.secret);
      return redactField(field, value);
    });
    if (secrets.length === 0) return definition;
    const cipher = createCipheriv(CIPHER, key, nonceOf(count++)).setAAD(authenticated(service, rest));
    const parts = [cipher.update(JSON.stringify(secrets)), cipher.final(), cipher.getAuthTag()];
    return `${rest.slice(0, -1)},"secrets":"${Buffer.concat(parts).toString("base64")}"}`;
  };
}

/**
 * Returns a function that reverses {@link secretsEncryption}; call it for the instances in the same order. It throws
 * `DISTER_ERR_CONFIG` for a wrong secret, or if the definition was changed after the encryption.
 * @param candidates - the cluster secrets to try, in order. If the list is empty, the encrypted secrets are removed.
 */
export async function secretsDecryption(candidates: readonly string[], salt: Uint8Array): Promise<RewriteDefinition> {
  const keys = await Promise.all(candidates.map((secret) => deriveKey(secret, salt, KEY_BYTES, SCRYPT)));
  let count = 0;
  return (text, service) => {
    const { secrets: encrypted, ...definition } = parseEncrypted(text);
    if (encrypted === undefined) return text;
    if (keys.length === 0) return replaceFields(definition, withoutSecret);
    const nonce = nonceOf(count++);
    const secrets = decrypt({ keys, nonce, encrypted, service, definition });
    return replaceFields(definition, (field, value) =>
      isRedacted(field, value) ? `${(value as string).slice(0, -REDACTED.length)}${secrets.shift()}` : value,
    );
  };
}

function decrypt(parts: {
  keys: Buffer[];
  nonce: Buffer;
  encrypted: string;
  service: string;
  definition: object;
}): string[] {
  const { keys, nonce, encrypted, service, definition } = parts;
  const bytes = Buffer.from(encrypted, "base64");
  if (bytes.length < TAG_BYTES) throw snapshotError(`incomplete secrets of service ${service}`);
  for (const key of keys) {
    const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES })
      .setAAD(authenticated(service, JSON.stringify(definition)))
      .setAuthTag(bytes.subarray(-TAG_BYTES));
    try {
      return JSON.parse(decipher.update(bytes.subarray(0, -TAG_BYTES), undefined, "utf8") + decipher.final("utf8"));
    } catch {
      // The next key may match.
    }
  }
  const got = `a key that does not decrypt the passwords of service ${service}`;
  const allowed = "the Secret of the cluster at the time of the backup, or --without-passwords";
  throw new DisterError("DISTER_ERR_CONFIG", { key: "Secret", got, allowed });
}

/**
 * Returns the additional authenticated data of the cipher. It ties the secrets to their instance, so that editing a backup cannot
 * redirect them to another address.
 */
function authenticated(service: string, definition: string): Buffer {
  return Buffer.from(`${service}/${definition}`);
}

function nonceOf(count: number): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.writeUInt32BE(count, NONCE_BYTES - 4);
  return nonce;
}

/**
 * Returns the value of a field without its secret: a URL loses its query, and a field that is entirely secret becomes undefined.
 */
function withoutSecret(field: string, value: unknown): unknown {
  const parts = splitSecret(field, value);
  return parts === undefined ? value : parts.start.slice(0, -1) || undefined;
}

/** Passes each field of the checks of an instance through `replace`, and returns JSON. A result of undefined removes the field. */
function replaceFields(definition: WithChecks, replace: (field: string, value: unknown) => unknown): string {
  const checks = definition.checks.map((check) =>
    Object.fromEntries(Object.entries(check).map(([field, value]) => [field, replace(field, value)])),
  );
  return JSON.stringify({ ...definition, checks });
}

/** Validates only the shape required for decryption: the definition is validated when it is stored. */
function parseEncrypted(text: string): WithChecks & { secrets?: string } {
  const read = JSON.parse(text);
  const hasChecks = Array.isArray(read?.checks) && read.checks.every((one: unknown) => typeof one === "object" && one);
  if (!hasChecks || !["undefined", "string"].includes(typeof read.secrets)) {
    throw snapshotError("invalid fields of an instance");
  }
  return read;
}

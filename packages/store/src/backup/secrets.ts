import { createCipheriv, createDecipheriv, scrypt } from "node:crypto";
import { promisify } from "node:util";
import { SECRET_NODE_FIELDS } from "@dister/model";
import { DisterError, type ServiceConfig } from "@dister/types";
import { parseDefinition, stringifyDefinition } from "../services/service-definition.ts";
import type { DefinitionRow } from "../services/service-row.ts";
import { SERVICE_TABLE } from "../services/table.ts";
import { snapshotError } from "../snapshot/chunks.ts";
import { SnapshotRewriter } from "../snapshot/rewriter.ts";

/** Converts the definition of a service from a snapshot. */
export type RewriteDefinition = (definition: string) => string;

const CIPHER = "aes-256-gcm";
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** 32 MiB and about 200 ms per guess: an attacker with a backup can test secrets offline. */
const SCRYPT = Object.freeze({ N: 2 ** 15, r: 8, p: 3, maxmem: 64 * 1024 * 1024 });

const deriveKey = promisify<string, Uint8Array, number, object, Buffer>(scrypt);

/** Rewrites the only rows of a snapshot that can have secrets. */
export function secretsRewriter(rewrite: RewriteDefinition): SnapshotRewriter<DefinitionRow> {
  return new SnapshotRewriter(SERVICE_TABLE, (row) => ({ ...row, definition: rewrite(row.definition) }));
}

/** Removes the secrets from a definition. */
export const omitSecrets: RewriteDefinition = (definition) =>
  replaceFields(parseDefinition(definition), (field, value) => (isSecret(field) ? undefined : value));

/**
 * Encrypts the secrets of one backup, service by service in order, see docs/formats/backup.md, "Secrets".
 * @param salt - 16 random bytes, unique to this backup.
 */
export async function secretsEncryption(secret: string, salt: Uint8Array): Promise<RewriteDefinition> {
  const key = await deriveKey(secret, salt, KEY_BYTES, SCRYPT);
  let count = 0;
  return (definition) => {
    const secrets: unknown[] = [];
    const rest = replaceFields(parseDefinition(definition), (field, value) => {
      if (!isSecret(field)) return value;
      secrets.push(value);
      return null;
    });
    if (secrets.length === 0) return definition;
    const cipher = createCipheriv(CIPHER, key, nonceOf(count++)).setAAD(Buffer.from(rest));
    const parts = [cipher.update(JSON.stringify(secrets)), cipher.final(), cipher.getAuthTag()];
    // Append one field to the JSON, to avoid parsing a large definition twice.
    return `${rest.slice(0, -1)},"secrets":"${Buffer.concat(parts).toString("base64")}"}`;
  };
}

/**
 * Reverses {@link secretsEncryption}, in the same order. Throws `DISTER_ERR_CONFIG` for a wrong secret, or if the
 * definition was changed after the encryption.
 * @param candidates - tried in order; none: removes the secrets.
 */
export async function secretsDecryption(candidates: readonly string[], salt: Uint8Array): Promise<RewriteDefinition> {
  const keys = await Promise.all(candidates.map((secret) => deriveKey(secret, salt, KEY_BYTES, SCRYPT)));
  let count = 0;
  return (text) => {
    const { secrets: encrypted, ...definition } = parseEncrypted(text);
    if (encrypted === undefined) return text;
    if (keys.length === 0) return replaceFields(definition, (_field, value) => value ?? undefined);
    const nonce = nonceOf(count++);
    const secrets = decrypt({ keys, nonce, encrypted, definition });
    return replaceFields(definition, (_field, value) => value ?? secrets.shift());
  };
}

function decrypt(parts: { keys: Buffer[]; nonce: Buffer; encrypted: string; definition: ServiceConfig }): unknown[] {
  const { keys, nonce, encrypted, definition } = parts;
  const bytes = Buffer.from(encrypted, "base64");
  if (bytes.length < TAG_BYTES) throw snapshotError(`incomplete secrets of service ${definition.name}`);
  for (const key of keys) {
    const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES })
      .setAAD(Buffer.from(stringifyDefinition(definition)))
      .setAuthTag(bytes.subarray(-TAG_BYTES));
    try {
      return JSON.parse(decipher.update(bytes.subarray(0, -TAG_BYTES), undefined, "utf8") + decipher.final("utf8"));
    } catch {
      // The next key may match.
    }
  }
  const got = `a key that does not decrypt the passwords of service ${definition.name}`;
  const allowed = "the Secret of the cluster at the time of the backup, or --without-passwords";
  throw new DisterError("DISTER_ERR_CONFIG", { key: "Secret", got, allowed });
}

function nonceOf(count: number): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.writeUInt32BE(count, NONCE_BYTES - 4);
  return nonce;
}

function isSecret(field: string): boolean {
  return SECRET_NODE_FIELDS.some((secret) => secret === field);
}

/** Replaces fields of all instances and their checks in a definition; undefined removes a field. */
function replaceFields(definition: ServiceConfig, replace: (field: string, value: unknown) => unknown): string {
  const replaced = (fields: object): object =>
    Object.fromEntries(
      Object.entries(fields).map(([field, value]) => [
        field,
        field === "checks" && Array.isArray(value) ? value.map(replaced) : replace(field, value),
      ]),
    );
  const node = definition.node.map(replaced);
  return stringifyDefinition({ ...definition, node: node as ServiceConfig["node"] });
}

/** Validates only the shape required for decryption: the definition is validated when it is stored. */
function parseEncrypted(text: string): ServiceConfig & { secrets?: string } {
  const read = JSON.parse(text);
  const isInstance = (one: unknown): boolean =>
    typeof one === "object" &&
    one !== null &&
    (!("checks" in one) || (Array.isArray(one.checks) && one.checks.every(isInstance)));
  if (
    !Array.isArray(read?.node) ||
    !read.node.every(isInstance) ||
    !["undefined", "string"].includes(typeof read.secrets)
  )
    throw snapshotError("invalid fields of a service");
  return read;
}

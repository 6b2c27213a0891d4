import * as z from "zod";
import { DisterError } from "../base/errors.ts";
import { LIMITS } from "../base/limits.ts";
import { parseOrThrow } from "../schema/problem.ts";
import { after, ConsistencySchema, integerText, maxStaleMs, WAITING_READ } from "../schema/query.ts";

const encoder = new TextEncoder();
/**
 * Whether a text fits into a number of UTF-8 bytes. Short text need not be encoded, because a UTF-16 code unit takes at most
 * three bytes. Nor need long text, because a code unit takes at least one.
 */
const fits = (value: string, bytesMax: number): boolean =>
  value.length * 3 <= bytesMax || (value.length <= bytesMax && encoder.encode(value).length <= bytesMax);

/** The check of {@link KeySchema}, without the cost of a schema. */
export function isKey(key: string): boolean {
  return key !== "" && fits(key, LIMITS.keyBytesMax) && key.isWellFormed() && !key.includes("\u0000");
}

/** The check of {@link ValueSchema}, without the cost of a schema. */
export function isValue(value: unknown): boolean {
  return typeof value === "string" && fits(value, LIMITS.valueBytesMax) && value.isWellFormed();
}

/** True for base64 with padding, of at most `LIMITS.valueBytesMax` bytes. */
export function isBase64Value(text: string): boolean {
  const padding = text.endsWith("==") ? 2 : Number(text.endsWith("="));
  const bytes = (text.length / 4) * 3 - padding;
  return text.length % 4 === 0 && bytes <= LIMITS.valueBytesMax && /^[A-Za-z\d+/]*={0,2}$/.test(text);
}
export const TEXT_VALUE = `well-formed text of at most ${LIMITS.valueBytesMax} bytes`;
export const BASE64_VALUE = `base64 of at most ${LIMITS.valueBytesMax} bytes`;

/** A key: well-formed text without NUL, 1 to `LIMITS.keyBytesMax` bytes of UTF-8. */
export const KeySchema = z
  .string()
  .min(1)
  .refine(isKey, {
    error: `1 to ${LIMITS.keyBytesMax} bytes of well-formed text without NUL`,
  });

/** A prefix of keys; may be empty. */
export const PrefixSchema = z.string().refine((prefix) => prefix === "" || isKey(prefix), {
  error: `at most ${LIMITS.keyBytesMax} bytes of well-formed text without NUL`,
});

/** A value: well-formed text of at most `LIMITS.valueBytesMax` bytes of UTF-8; can be empty. */
export const ValueSchema = z.string().refine(isValue, {
  error: TEXT_VALUE,
});

/** The message of a version of a key; an empty text counts as no message. */
export const MessageSchema = z
  .string()
  .refine((text) => fits(text, LIMITS.keyMessageBytesMax) && text.isWellFormed(), {
    error: `well-formed text of at most ${LIMITS.keyMessageBytesMax} bytes`,
  })
  .describe("Why the value is written. It is stored with this version only, and has up to 1 KiB.");

/** A value of bytes. */
export const Base64ValueSchema = z.string().refine(isBase64Value, { error: BASE64_VALUE });

/** Keys with their values. */
export const KvPairsSchema = z
  .record(KeySchema, ValueSchema)
  .refine(
    (pairs) => {
      const { length } = Object.keys(pairs);
      return length >= 1 && length <= LIMITS.keysPerWriteMax;
    },
    { error: `1 to ${LIMITS.keysPerWriteMax} pairs` },
  )
  .meta({ minProperties: 1, maxProperties: LIMITS.keysPerWriteMax });

/** Validates like {@link KvPairsSchema}, but several times faster and with the key in each error. */
export function parsePairs(
  body: unknown,
  { encoding }: { readonly encoding?: unknown },
): [key: string, value: string][] {
  if (typeof body !== "object" || body === null || Array.isArray(body)) {
    throw new DisterError("DISTER_ERR_BODY", { reason: 'it is not an object of keys and values, {"key":"value"}' });
  }
  const keys = Object.keys(body);
  if (keys.length === 0 || keys.length > LIMITS.keysPerWriteMax) {
    const allowed = `1 to ${LIMITS.keysPerWriteMax} pairs`;
    throw new DisterError("DISTER_ERR_INVALID", { field: "body", got: `${keys.length} pairs`, allowed });
  }
  return keys.map((key) => {
    const value = (body as Record<string, string>)[key]!;
    if (!isKey(key)) parseOrThrow(KeySchema, key, "key");
    if (encoding !== undefined) parseOrThrow(Base64ValueSchema, value, `value of ${key.slice(0, 80)}`);
    else if (!isValue(value)) parseOrThrow(ValueSchema, value, `value of ${key.slice(0, 80)}`);
    return [key, value];
  });
}

/** A list of keys. */
export const KvDeleteSchema = z.array(KeySchema).min(1).max(LIMITS.keysPerWriteMax);

const KEY_READ = { consistency: ConsistencySchema.default("linearizable"), ...WAITING_READ, maxStaleMs };

/** The parameters of a page of keys. */
export const KeysQuerySchema = z
  .strictObject({
    prefix: z.string().optional().describe("Only keys with this prefix."),
    limit: integerText(1, LIMITS.pageKeysMax)
      .optional()
      .describe("Keys in one page; default: 1,000. A page also ends at about 1 MiB."),
    after,
    separator: z
      .string()
      .min(1)
      .max(16)
      .optional()
      .describe("Groups keys with this text after the prefix into `folders`. A folder counts as one key."),
    contains: z
      .string()
      .min(1)
      .max(LIMITS.keyBytesMax)
      .optional()
      .describe(
        "Only keys whose name contains this text, ignoring case. A page may be empty and still have a `next`, because it examines 10,000 keys. Not with `separator`.",
      ),
    ...KEY_READ,
  })
  .refine(({ separator, contains }) => !(separator && contains), {
    path: ["contains"],
    error: "no value with separator",
  });

/** What users of Consul and Kubernetes ask for with a parameter, and find here at a route of its own. */
const OTHER_ROUTES = new Map([
  ["raw", "a known field. GET /api/v1/values/{key} returns the bare value"],
  ["watch", "a known field. GET /api/v1/watch?key={key} follows a key"],
  ["recurse", "a known field. GET /api/v1/keys?prefix={prefix} lists keys"],
]);

/** The parameters of a read of one key. */
export const KeyQuerySchema = z.strictObject(
  { key: z.string().describe("The key."), ...KEY_READ },
  { error: (issue) => (issue.code === "unrecognized_keys" ? OTHER_ROUTES.get(issue.keys[0]!) : undefined) },
);

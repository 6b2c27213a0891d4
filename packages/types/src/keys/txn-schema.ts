import * as z from "zod";
import { NEW_LEASE } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { booleanText, integerText } from "../schema/query.ts";
import type { Comparison, TxnCommand, TxnOperation } from "./commands.ts";
import {
  BASE64_VALUE,
  isBase64Value,
  isKey,
  isValue,
  KeySchema,
  MessageSchema,
  PrefixSchema,
  TEXT_VALUE,
} from "./schemas.ts";

/** Id of a lease, from 1. */
export const LeaseIdSchema = z.int().min(1).describe("Id of a lease.");
/** Time to live in milliseconds. */
export const TtlSchema = z
  .int()
  .min(LIMITS.leaseTtlMsMin)
  .max(LIMITS.leaseTtlMsMax)
  .describe("Milliseconds after the last renewal at which the new lease expires.");

/** The flags of a key: a 64-bit number, given as text because JSON numbers lose digits above 2^53. */
export const FlagsSchema = z
  .string()
  .refine((text) => /^(?:0|[1-9]\d{0,19})$/.test(text) && BigInt(text) < 2n ** 64n, {
    error: "a number from 0 to 18446744073709551615, as text",
  })
  .describe("A number from 0 to 2^64 - 1 that is stored with the value.");

const VERSION_RESTARTS = "because versions start again when a key is created again";

const number = z.int().min(0).optional();
const is = z.enum(["=", "!=", "<", ">"]).default("=");
const encoding = z.literal("base64").optional().describe("The value is bytes in base64.");

const assertValue = z.superRefine<{ value?: string | undefined; encoding?: "base64" | undefined }>(
  ({ value, encoding }, context) => {
    const isValid = encoding ? value !== undefined && isBase64Value(value) : value === undefined || isValue(value);
    if (!isValid) context.addIssue({ code: "custom", path: ["value"], message: encoding ? BASE64_VALUE : TEXT_VALUE });
  },
);

const KeyComparisonSchema = z
  .strictObject({
    key: KeySchema,
    is: is.describe("Relation between the field of the key and the given value."),
    value: z.string().optional().describe("Values are compared by their bytes, text in UTF-8."),
    encoding,
    createIndex: number.describe("Log entry that created the key; 0: the key does not exist."),
    modifyIndex: number.describe("Log entry that last wrote the key; 0: the key does not exist."),
    lease: number.describe("Id of its lease; 0: none."),
    exists: z.boolean().optional(),
  })
  .check(assertValue)
  .transform(({ key: name, is: relation, exists, encoding, ...fields }, context): Comparison => {
    const given = Object.entries(fields).filter(([, to]) => to !== undefined);
    if (exists !== undefined) given.push(["createIndex", 0]);
    const [field, to] = given[0] ?? [];
    if (given.length !== 1 || to === undefined) {
      context.addIssue("exactly one of value, createIndex, modifyIndex, lease, exists");
      return z.NEVER;
    }
    if (exists !== undefined && relation !== "=") context.addIssue("exists without is");
    return {
      field: field as Comparison["field"],
      name,
      is: exists === true ? "!=" : relation,
      to,
      ...(encoding && { encoding }),
    };
  })
  .meta({
    id: "KeyComparison",
    description: "Compares a key by one of `value`, `createIndex`, `modifyIndex`, `lease`, and `exists`.",
  });

const LockComparisonSchema = z
  .strictObject({
    lock: KeySchema,
    token: z.int().min(0).describe("Fencing token of its holder; 0: the lock is free."),
  })
  .transform(({ lock: name, token: to }): Comparison => ({ field: "token", name, is: "=", to }))
  .meta({ id: "LockComparison" });

const ComparisonSchema = z
  .union([KeyComparisonSchema, LockComparisonSchema], {
    error: ({ input }) =>
      "version" in Object(input)
        ? `modifyIndex in place of version, ${VERSION_RESTARTS}`
        : "a key with value, createIndex, modifyIndex, lease, or exists; or a lock with its token",
  })
  .meta({ id: "Comparison" });

const OperationSchema = z
  .discriminatedUnion(
    "op",
    [
      z
        .strictObject({
          op: z.literal("put"),
          key: KeySchema,
          value: z.string(),
          encoding,
          lease: LeaseIdSchema.optional(),
          flags: FlagsSchema.optional(),
          message: MessageSchema.optional(),
          keep: z.literal(true).optional().describe("The key keeps its lease and its flags, unless others are given."),
          autoPurge: z
            .literal(true)
            .optional()
            .describe("The key is purged when it is deleted, or written without this attribute."),
        })
        .check(assertValue)
        .meta({ id: "PutOperation" }),
      z.strictObject({ op: z.literal("delete"), key: KeySchema }).meta({ id: "DeleteOperation" }),
      z.strictObject({ op: z.literal("deletePrefix"), prefix: PrefixSchema }).meta({ id: "DeletePrefixOperation" }),
      z.strictObject({ op: z.literal("get"), key: KeySchema }).meta({ id: "GetOperation" }),
    ],
    { error: "an operation with op: put, delete, deletePrefix, or get" },
  )
  .meta({ id: "TxnOperation" });
type TxnStep = z.output<typeof OperationSchema>;

const list = <T extends z.ZodType>(one: T) => z.array(one).max(LIMITS.txnOperationsMax).default([]);

/** A transaction. */
export const TxnSchema = z
  .strictObject({
    compare: list(ComparisonSchema).describe("Conditions on the state before the transaction."),
    then: list(OperationSchema).describe("Operations if all conditions are true."),
    else: list(OperationSchema).describe("Operations otherwise."),
    ttlMs: TtlSchema.optional().describe(
      "Creates a lease for all keys that `then` writes without a lease, with a TTL of this many milliseconds.",
    ),
  })
  .transform(({ compare, then, else: otherwise, ttlMs }): TxnCommand => {
    const lease = ttlMs === undefined ? undefined : NEW_LEASE;
    return {
      type: "txn",
      compare,
      then: then.map((one) => operationOf(one, lease)),
      else: otherwise.map((one) => operationOf(one, undefined)),
      ...(ttlMs === undefined ? {} : { ttlMs }),
    };
  });

function operationOf({ op: type, ...fields }: TxnStep, newLease: number | undefined): TxnOperation {
  const lease = type === "put" ? ((fields as { lease?: number }).lease ?? newLease) : undefined;
  const { keep, ...rest } = fields as { keep?: true };
  return { type, ...rest, ...(lease === undefined ? {} : { lease }), ...(keep && { keeps: true }) } as TxnOperation;
}

const FENCE = "the name of a lock, a colon, and its token from 1";

/** The conditions that every key of a write must meet. */
export const KvConditionsSchema = z.strictObject(
  {
    ifModifyIndex: integerText(0)
      .optional()
      .describe("Only if the key still has this `modifyIndex`, from a read or a write."),
    ifAbsent: booleanText.describe("Only if the key does not exist."),
    fence: z
      .string()
      .regex(/^.+:\d{1,16}$/, { error: FENCE })
      .transform((text) => {
        const at = text.lastIndexOf(":");
        return { lock: text.slice(0, at), token: Number(text.slice(at + 1)) };
      })
      // Refuse token 0: it would match a free lock, and a script sends it by mistake when a variable is not set.
      .refine(({ lock, token }) => isKey(lock) && Number.isSafeInteger(token) && token > 0, { error: FENCE })
      .optional()
      .describe("`<lock>:<token>`: only while the lock is held with this token."),
  },
  {
    error: (issue) =>
      issue.code === "unrecognized_keys" && ["ifVersion", "version"].includes(issue.keys[0]!)
        ? `a known field, such as ifModifyIndex or ifAbsent. A version is no condition, ${VERSION_RESTARTS}`
        : undefined,
  },
);
export type KvConditions = z.output<typeof KvConditionsSchema>;

/** The parameters of a write of keys. */
export const KvWriteQuerySchema = KvConditionsSchema.extend({
  ttlMs: integerText(LIMITS.leaseTtlMsMin, LIMITS.leaseTtlMsMax)
    .optional()
    .describe(
      "Creates a lease that deletes the keys this many milliseconds after its last renewal. The lease ends when its last key is deleted or overwritten.",
    ),
  lease: integerText(1).optional().describe("Lease that deletes the keys when it ends."),
  encoding: z.literal("base64").optional().describe("The values are bytes in base64."),
  flags: FlagsSchema.optional(),
  keep: booleanText.describe(
    "Each key keeps its lease and its flags, unless the write names new ones. From state version 6.",
  ),
  message: MessageSchema.optional(),
});
export type KvWriteQuery = z.output<typeof KvWriteQuerySchema>;

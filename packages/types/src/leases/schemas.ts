import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { KeySchema } from "../keys/schemas.ts";
import { LeaseIdSchema, TtlSchema } from "../keys/txn-schema.ts";
import { booleanText, integerText, waitText } from "../schema/query.ts";

export const LeaseSchema = z.strictObject({ ttlMs: TtlSchema });

export const LeaseIdsSchema = z.array(LeaseIdSchema).min(1).max(LIMITS.leasesPerWriteMax);

const name = KeySchema.describe("Name of the lock.");
const bytesMax = LIMITS.lockValueBytesMax;

export const LockSchema = z
  .strictObject({
    ttlMs: TtlSchema.optional().describe("Creates a lease for the lock, with a TTL of this many milliseconds."),
    lease: LeaseIdSchema.optional().describe("Uses an existing lease."),
    value: z
      .string()
      .refine((text) => text.isWellFormed() && new TextEncoder().encode(text).length <= bytesMax, {
        error: `well-formed text of at most ${bytesMax} bytes`,
      })
      .default("")
      .describe("Text that others see, for example the address of an elected leader."),
    delayMs: z
      .int()
      .min(0)
      .max(LIMITS.leaseTtlMsMax)
      .default(0)
      .describe("Milliseconds for which the lock remains free after the lease of its holder has expired."),
  })
  .refine(({ ttlMs, lease }) => (ttlMs === undefined) !== (lease === undefined), {
    path: ["ttlMs"],
    error: "either ttlMs or lease",
  });
export type LockRequest = z.output<typeof LockSchema> & { readonly name: string };

export const LockWaitSchema = z.strictObject({
  name,
  waitMs: waitText.default(0).describe("Milliseconds to wait for the lock."),
  keep: booleanText.describe(
    "The claim keeps its place in the queue when the wait ends; the error then contains its `lease`.",
  ),
});

export const UnlockSchema = z.strictObject({
  name,
  lease: integerText(1).describe("The lease that holds the lock, or waits for it."),
  token: integerText(1).optional().describe("Releases the lock only if its holder has this fencing token."),
  force: booleanText.describe(
    "Takes the lock from a holder that may still be working. The lock then stays blocked for a while.",
  ),
});

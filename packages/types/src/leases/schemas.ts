import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { KeySchema } from "../keys/schemas.ts";
import { LeaseIdSchema, TtlSchema } from "../keys/txn-schema.ts";
import { waitText } from "../schema/query.ts";

/** Body of `POST /lease`. */
export const LeaseSchema = z.strictObject({ ttl: TtlSchema });

/** Body of `POST /lease/renew` and `DELETE /lease`. */
export const LeaseIdsSchema = z.array(LeaseIdSchema).min(1).max(LIMITS.leasesPerWriteMax);

/** Query of `GET /lock`. */
export const LockQuerySchema = z.strictObject({ name: z.string().optional(), prefix: z.string().optional() });

const bytesMax = LIMITS.lockValueBytesMax;

/** Body of `POST /lock`. */
export const LockSchema = z
  .strictObject({
    name: KeySchema.describe("Name of the lock."),
    ttl: TtlSchema.optional().describe("Creates a lease for the lock, with a TTL of this many milliseconds."),
    lease: LeaseIdSchema.optional().describe("Uses an existing lease."),
    value: z
      .string()
      .refine((text) => text.isWellFormed() && new TextEncoder().encode(text).length <= bytesMax, {
        error: `well-formed text of at most ${bytesMax} bytes`,
      })
      .default("")
      .describe("Text that others see, for example the address of an elected leader."),
    delay: z
      .int()
      .min(0)
      .max(LIMITS.leaseTtlMsMax)
      .default(0)
      .describe("Milliseconds for which the lock remains free after the lease of its holder has expired."),
  })
  .refine(({ ttl, lease }) => (ttl === undefined) !== (lease === undefined), {
    path: ["ttl"],
    error: "either ttl or lease",
  });
export type LockRequest = z.output<typeof LockSchema>;

/** Query of `POST /lock`. */
export const LockWaitSchema = z.strictObject({
  wait: waitText.default(0).describe("Milliseconds to wait for the lock."),
  keep: z
    .literal("1")
    .optional()
    .describe("1: the claim keeps its place in the queue when the wait ends; the error then contains its `lease`."),
});

/** Body of `DELETE /lock`. */
export const UnlockSchema = z
  .array(
    z
      .strictObject({
        name: KeySchema,
        lease: LeaseIdSchema,
        token: z
          .int()
          .min(1)
          .optional()
          .describe(
            "Takes the lock from its holder, if the holder has this fencing token. The lock's delay then starts.",
          ),
      })
      .meta({ id: "LockRelease" }),
  )
  .min(1)
  .max(1_000);

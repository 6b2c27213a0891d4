import * as z from "zod";
import { count, listOf } from "../schema/reply.ts";

export const LeaseViewSchema = z
  .object({
    id: count,
    ttlMs: count.describe("Milliseconds; 0 for a session of the Consul API without a TTL."),
    owner: z.string().exactOptional().describe("Name of the token that created it."),
  })
  .meta({ id: "Lease" });
export const LeaseDetailsSchema = LeaseViewSchema.extend({
  leftMs: count.nullable().describe("Milliseconds until it expires without a renewal; null without a TTL."),
  keyCount: count.describe("Number of keys that end with it."),
  instanceCount: count.describe("Number of instances that end with it."),
  keys: listOf(z.string()).describe("The keys of the lease that the caller is allowed to read, sorted."),
}).meta({ id: "LeaseDetails" });
export const fencingToken = count.describe("Fencing token, higher than that of every earlier holder.");
export const LockViewSchema = z
  .object({
    name: z.string(),
    holder: z.object({ lease: count, token: fencingToken, value: z.string() }).meta({ id: "LockHolder" }).nullable(),
    waiting: count.describe("Number of leases that wait for the lock."),
    isDelayed: z
      .literal(true)
      .exactOptional()
      .describe("The lock has no holder, and nobody can get it until its last holder has had time to stop."),
  })
  .meta({ id: "Lock" });

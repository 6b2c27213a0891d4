import * as z from "zod";
import type { LeaseId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { allBelow, each, leaseNeeds, only, type Permission } from "../base/permission.ts";
import { jsonBody, operation } from "../schema/operation.ts";
import { integerText, PageQuerySchema, several } from "../schema/query.ts";
import { count, listOf, logId, pagedListOf, WrittenSchema } from "../schema/reply.ts";
import { fencingToken, LeaseDetailsSchema, LeaseViewSchema, LockViewSchema } from "./replies.ts";
import { LeaseIdsSchema, LeaseSchema, LockSchema, LockWaitSchema, UnlockSchema } from "./schemas.ts";

const id = integerText(1).describe("Id of the lease.");
const OWNER_RIGHTS = "the token name that has created the lease, or `admin`";
const ofOneLease = {
  query: z.strictObject({ id }),
  rights: OWNER_RIGHTS,
  needs: ({ query }: { query: { id: LeaseId } }) => leaseNeeds(query.id),
};

function lockNeeds({ name, lease }: { name: string; lease?: LeaseId | undefined }): Permission[] {
  return [{ right: "kv:write", name }, ...leaseNeeds(lease)];
}

/** Leases and locks. */
export const LEASE_OPERATIONS = {
  "lease.get": operation({ ...ofOneLease, summary: "Returns a lease", reply: LeaseDetailsSchema }),
  "lease.list": operation({
    summary: "Returns a page of leases",
    query: PageQuerySchema,
    reply: pagedListOf(LeaseDetailsSchema),
    rights: "`observe`",
    needs: only("observe"),
  }),
  "lease.create": operation({
    summary: "Creates a lease",
    body: jsonBody(LeaseSchema),
    reply: LeaseViewSchema.extend({ logId }),
    rights: "`kv:write` or `service:write` with any prefix",
    needs: () => [{ right: "lease" }],
  }),
  "lease.renew": operation({ ...ofOneLease, summary: "Renews a lease", reply: LeaseViewSchema }),
  "lease.renewMany": operation({
    summary: "Renews several leases",
    body: jsonBody(LeaseIdsSchema),
    reply: z.object({ items: listOf(LeaseViewSchema) }),
    rights: OWNER_RIGHTS,
    needs: ({ body }) => body.flatMap(leaseNeeds),
  }),
  "lease.end": operation({
    summary: "Ends a lease",
    query: z.strictObject({ id: several(id, LIMITS.leasesPerWriteMax) }),
    reply: WrittenSchema,
    rights: OWNER_RIGHTS,
    needs: ({ query }) => query.id.flatMap(leaseNeeds),
  }),
  "lock.get": operation({
    summary: "Returns a lock",
    query: z.strictObject({ name: z.string().describe("Name of the lock.") }),
    reply: LockViewSchema,
    rights: "`kv:read` for the lock",
    needs: ({ query }) => each("kv:read", [query.name]),
  }),
  "lock.list": operation({
    summary: "Returns a page of the locks that are in use",
    query: PageQuerySchema.extend({ prefix: z.string().optional().describe("Only locks with this prefix.") }),
    reply: pagedListOf(LockViewSchema),
    rights: "`kv:read` for the prefix",
    needs: ({ query }) => allBelow("kv:read", query.prefix),
  }),
  "lock.acquire": operation({
    summary: "Acquires a lock",
    query: LockWaitSchema,
    body: jsonBody(LockSchema),
    reply: z.object({ name: z.string(), lease: count, token: fencingToken, logId }),
    rights: "`kv:write` for the lock; `admin` for the lease of another token name",
    needs: ({ query: { name }, body: { lease } }) => lockNeeds({ name, lease }),
    waitMs: ({ waitMs }) => waitMs,
  }),
  "lock.release": operation({
    summary: "Releases a lock",
    query: UnlockSchema,
    reply: WrittenSchema,
    rights: "`kv:write` for the lock; `admin` for the lease of another token name",
    needs: ({ query }) => lockNeeds(query),
  }),
};

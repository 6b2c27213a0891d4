import * as z from "zod";
import type { LeaseId } from "../base/ids.ts";
import { allBelow, each, leaseNeeds, only, type Permission } from "../base/permission.ts";
import { jsonBody, operation } from "../schema/operation.ts";
import { integerText } from "../schema/query.ts";
import { count, listOf, logid, WrittenSchema } from "../schema/reply.ts";
import { fencingToken, LeaseDetailsSchema, LeaseViewSchema, LockViewSchema } from "./replies.ts";
import { LeaseIdsSchema, LeaseSchema, LockQuerySchema, LockSchema, LockWaitSchema, UnlockSchema } from "./schemas.ts";

const ownsLeases = ({ body }: { body: readonly LeaseId[] }) => body.flatMap(leaseNeeds);

function lockNeeds({ name, lease }: { name: string; lease?: LeaseId | undefined }): Permission[] {
  return [{ right: "kv:write", name }, ...leaseNeeds(lease)];
}

/** Leases and locks. */
export const LEASE_OPERATIONS = {
  "lease.get": operation({
    summary: "Returns a lease, given `id`",
    when: ({ id }) => id !== undefined,
    query: z.strictObject({ id: integerText(1) }),
    reply: LeaseDetailsSchema,
    rights: "the token name that has created the lease, or `admin`",
    needs: ({ query }) => leaseNeeds(query.id),
  }),
  "lease.list": operation({
    summary: "Returns all leases",
    reply: listOf(LeaseDetailsSchema),
    rights: "`observe`",
    needs: only("observe"),
  }),
  "lease.create": operation({
    summary: "Creates a lease",
    body: jsonBody(LeaseSchema),
    reply: LeaseViewSchema.extend({ logid }),
    rights: "`kv:write` or `service:write` with any prefix",
    needs: () => [{ right: "lease" }],
  }),
  "lease.renew": operation({
    summary: "Renews leases",
    body: jsonBody(LeaseIdsSchema),
    reply: listOf(LeaseViewSchema),
    rights: "the token name that has created the lease, or `admin`",
    needs: ownsLeases,
  }),
  "lease.end": operation({
    summary: "Ends leases",
    body: jsonBody(LeaseIdsSchema),
    reply: WrittenSchema,
    rights: "the token name that has created the lease, or `admin`",
    needs: ownsLeases,
  }),
  "lock.get": operation({
    summary: "Returns a lock, given `name`",
    when: ({ name }) => name !== undefined,
    query: LockQuerySchema.required({ name: true }),
    reply: LockViewSchema,
    rights: "`kv:read` for the lock",
    needs: ({ query }) => each("kv:read", [query.name]),
  }),
  "lock.list": operation({
    summary: "Returns the locks that are in use",
    query: LockQuerySchema.omit({ name: true }),
    reply: listOf(LockViewSchema),
    rights: "`kv:read` for the prefix",
    needs: ({ query }) => allBelow("kv:read", query.prefix),
  }),
  "lock.acquire": operation({
    summary: "Acquires a lock",
    query: LockWaitSchema,
    body: jsonBody(LockSchema),
    reply: z.object({ name: z.string(), lease: count, token: fencingToken, logid }),
    rights: "`kv:write` for the lock; `admin` for the lease of another token name",
    needs: ({ body }) => lockNeeds(body),
    waitMs: ({ wait }) => wait,
  }),
  "lock.release": operation({
    summary: "Releases locks",
    body: jsonBody(UnlockSchema),
    reply: WrittenSchema,
    rights: "`kv:write` for the lock; `admin` for the lease of another token name",
    needs: ({ body }) => body.flatMap(lockNeeds),
  }),
};

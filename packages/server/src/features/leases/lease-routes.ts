import { DisterError, type Lease } from "@dister/types";
import {
  LeaseIdsSchema,
  LeaseQuerySchema,
  LeaseSchema,
  LockQuerySchema,
  LockSchema,
  LockWaitSchema,
  REPLIES,
  UnlockSchema,
} from "@dister/types/schemas";
import type { ApiNode } from "../../api/api-node.ts";
import { ok } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import { sourceOf, written } from "../../api/written.ts";
import { holdOpen } from "../watches/waiting-read.ts";
import { viewLock } from "../watches/watch-events.ts";

/** `/lease` and `/lock`: keys and locks that end with their owner. */
export function leaseRoutes(server: Routes, { writes, leases }: Pick<ApiNode, "writes" | "leases">): void {
  const readsLeases = { summary: "Returns leases", querystring: LeaseQuerySchema, reply: REPLIES.leases };
  server.get("/lease", { schema: readsLeases }, async (request) => {
    const { id } = request.query;
    const state = await leases.read();
    if (id === undefined) return ok([...state.leases()].map(viewLease));
    const lease = state.lease(id);
    if (lease === undefined) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
    return ok(viewLease(lease));
  });
  const createsLease = { summary: "Creates a lease", body: LeaseSchema, reply: REPLIES.newLease };
  server.post("/lease", { schema: createsLease }, async (request, reply) => {
    const { ttl } = request.body;
    const command = { type: "txn", compare: [], then: [], else: [], ttlMs: ttl } as const;
    const { logid } = await written(writes, command, { request, reply });
    return ok({ id: logid, ttl, logid });
  });
  const renewsLeases = { summary: "Renews leases", body: LeaseIdsSchema, reply: REPLIES.renewed };
  server.post("/lease/renew", { schema: renewsLeases }, async (request) => {
    const renewed = await leases.renew(request.body);
    return ok(renewed.map(viewLease));
  });
  const endsLeases = { summary: "Ends leases", body: LeaseIdsSchema, reply: REPLIES.written };
  server.delete("/lease", { schema: endsLeases }, async (request, reply) => {
    const command = { type: "leaseEnd", leases: request.body, isExpiry: false } as const;
    return ok(await written(writes, command, { request, reply }));
  });

  const readsLocks = { summary: "Returns locks", querystring: LockQuerySchema, reply: REPLIES.locks };
  server.get("/lock", { schema: readsLocks }, async (request) => {
    const { name, prefix = "" } = request.query;
    const state = await leases.read();
    if (name === undefined)
      return ok(
        state
          .locks()
          .filter((lock) => lock.name.startsWith(prefix))
          .map(viewLock),
      );
    return ok(viewLock(state.lock(name) ?? { name, claims: [], delayedUntilMs: 0 }));
  });
  const acquiresLock = {
    ...{ summary: "Acquires a lock", querystring: LockWaitSchema, body: LockSchema, reply: REPLIES.acquired },
  };
  server.post("/lock", { schema: acquiresLock }, async (request, reply) => {
    const { body: asked, query } = request;
    const { wait, keep } = query;
    if (wait > 0) holdOpen(request, wait);
    const from = sourceOf(request);
    const isGone = (): boolean => request.raw.socket?.destroyed === true;
    const acquired = await leases.acquire(asked, wait, { from, isGone, isKept: keep !== undefined });
    reply.header("x-dister-logid", acquired.logid);
    return ok({ name: asked.name, ...acquired });
  });
  const releasesLocks = { summary: "Releases locks", body: UnlockSchema, reply: REPLIES.written };
  server.delete("/lock", { schema: releasesLocks }, async (request, reply) => {
    const then = request.body.map((lock) => ({ type: "unlock", ...lock }) as const);
    return ok(await written(writes, { type: "txn", compare: [], then, else: [] }, { request, reply }));
  });
}

function viewLease({ id, ttlMs: ttl, owner }: Lease) {
  return { id, ttl, ...(owner && { owner }) };
}

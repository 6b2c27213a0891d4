import { DisterError, type Lease, type StateReader } from "@dister/types";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Handlers } from "../../dispatch/call.ts";
import type { Reads } from "../../gateway/reads.ts";
import { viewLock } from "../watches/watch-events.ts";
import type { LeaseKeeper } from "./lease-keeper.ts";
import type { LockClaims } from "./lock-claims.ts";

interface LeaseParts {
  readonly state: Pick<StateReader, "leases" | "lease" | "locks" | "lock">;
  readonly reads: Reads;
  readonly claims: LockClaims;
  readonly member: MemberState<{ readonly leases: LeaseKeeper }>;
}

export function leaseHandlers({ state, reads, claims, member }: LeaseParts): Handlers<"lease" | "lock"> {
  return {
    "lease.get": async ({ query: { id } }) => {
      await reads.ready("linearizable");
      const lease = state.lease(id);
      if (lease === undefined) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
      return viewLease(lease);
    },
    "lease.list": async () => {
      await reads.ready("linearizable");
      return [...state.leases()].map(viewLease);
    },
    "lease.create": async ({ body: { ttl } }, call) => {
      const { logId: logid } = await call.write({ type: "txn", compare: [], then: [], else: [], ttlMs: ttl });
      return { id: logid, ttl, logid };
    },
    "lease.renew": async ({ body }) => (await member.services.leases.renew(body)).map(viewLease),
    "lease.end": ({ body }, call) => call.writeAndReply({ type: "leaseEnd", leases: body, isExpiry: false }),

    "lock.get": async ({ query: { name } }) => {
      await reads.ready("linearizable");
      return viewLock(state.lock(name) ?? { name, claims: [], delayedUntilMs: 0 });
    },
    "lock.list": async ({ query: { prefix = "" } }) => {
      await reads.ready("linearizable");
      return state
        .locks()
        .filter(({ name }) => name.startsWith(prefix))
        .map(viewLock);
    },
    "lock.acquire": async ({ query, body }, call) => {
      const acquired = await claims.acquire(body, call, query.keep !== undefined);
      call.logId = acquired.logid;
      return { name: body.name, ...acquired };
    },
    "lock.release": ({ body }, call) => {
      const then = body.map((lock) => ({ type: "unlock", ...lock }) as const);
      return call.writeAndReply({ type: "txn", compare: [], then, else: [] });
    },
  };
}

function viewLease({ id, ttlMs: ttl, owner }: Lease) {
  return { id, ttl, ...(owner && { owner }) };
}

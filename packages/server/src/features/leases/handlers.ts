import { DisterError, type Lease, type LeaseId, type Lock, type StateReader } from "@dister/types/internal";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Call, Handlers } from "../../dispatch/call.ts";
import type { Policy } from "../../dispatch/policy.ts";
import type { Reads } from "../../gateway/reads.ts";
import { atAnyLeader, type LeaderCaller } from "../../gateway/retry.ts";
import type { PeerReply } from "../../peers/peer-calls.ts";
import { conflict } from "../keys/handlers.ts";
import { viewLock } from "../watches/watch-events.ts";
import type { LeaseKeeper } from "./lease-keeper.ts";
import type { LockClaims } from "./lock-claims.ts";

interface LeaseParts extends LeaderCaller {
  readonly state: Pick<
    StateReader,
    | "lease"
    | "leaseKeys"
    | "leaseInstanceCount"
    | "leaseHoldings"
    | "instance"
    | "machine"
    | "appliedLogId"
    | "locks"
    | "lock"
    | "kv"
  >;
  readonly reads: Reads;
  readonly claims: LockClaims;
  readonly member: MemberState<{ readonly leases: LeaseKeeper }>;
}

export function leaseHandlers({ state, reads, claims, member, peers, clock }: LeaseParts): Handlers<"lease" | "lock"> {
  /** Yields the details of each lease while the reply is sent. Leases that have ended in the meantime are skipped. */
  function* detailsOf(times: PeerReply<"lease.left">, policy: Policy) {
    for (const [id, left] of times) {
      const lease = state.lease(id);
      if (lease === undefined) continue;
      const all = state.leaseKeys(id);
      const keys = all.filter((name) => policy.allows({ right: "kv:read", name }, state));
      yield { ...viewLease(lease), left, keyCount: all.length, instanceCount: state.leaseInstanceCount(id), keys };
    }
  }
  const details = async (id: LeaseId | null, call: Call) => {
    const times = await atAnyLeader({ peers, clock }, "lease.left", id);
    // Catch up, so that the local state contains all leases in the leader's reply.
    await reads.ready("linearizable");
    return detailsOf(times, call.auth.confirm());
  };

  return {
    "lease.get": async ({ query: { id } }, call) => {
      const [lease] = await details(id, call);
      if (lease === undefined) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
      return lease;
    },
    "lease.list": (_input, call) => details(null, call),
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
      return viewLocks(state.locks(), prefix);
    },
    "lock.acquire": async ({ query, body }, call) => {
      const acquired = await claims.acquire(body, call, query.keep !== undefined);
      call.logId = acquired.logid;
      return { name: body.name, ...acquired };
    },
    "lock.release": async ({ body }, call) => {
      const compare = body.flatMap(({ name, token: to }) =>
        to ? [{ field: "token", name, is: "=", to } as const] : [],
      );
      const then = body.map(
        ({ token, ...lock }) => ({ type: "unlock", ...lock, ...(token && { isForced: true as const }) }) as const,
      );
      const { logId: logid, changed, failed } = await call.write({ type: "txn", compare, then, else: [] });
      if (failed !== undefined) throw conflict(compare[failed]!, state);
      return { logid, changed };
    },
  };
}

/** Yields the locks with a prefix lazily, while the reply is sent, because there can be 100,000. */
function* viewLocks(locks: readonly Lock[], prefix: string) {
  for (const lock of locks) if (lock.name.startsWith(prefix)) yield viewLock(lock);
}

function viewLease({ id, ttlMs: ttl, owner }: Lease) {
  return { id, ttl, ...(owner && { owner }) };
}

import { mapLazily } from "@dister/model/collections";
import { DisterError, type Lease, type LeaseId, LIMITS, type StateReader } from "@dister/types";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { indexedPageOf, numericCursor, withPrefix } from "../../dispatch/page.ts";
import type { Policy } from "../../dispatch/policy.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Reads } from "../../gateway/reads.ts";
import { atAnyLeader, type LeaderCaller } from "../../gateway/retry.ts";
import type { HasStateVersion } from "../../gateway/state-version.ts";
import type { PeerReply } from "../../peers/peer-calls.ts";
import { conflictOf } from "../keys/handlers.ts";
import { viewLock } from "../watches/watch-events.ts";
import type { LeaseRenewals } from "./lease-renewals.ts";
import type { LockClaims } from "./lock-claims.ts";

/** The first state version in which every leader answers `lease.left` for a list of leases. */
const LEASE_LISTS_VERSION = 6;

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
    | "leasesFrom"
    | "locksFrom"
    | "lock"
    | "kv"
  >;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly hasStateVersion: HasStateVersion;
  readonly claims: LockClaims;
  readonly member: MemberState<{ readonly leases: LeaseRenewals }>;
}

export function leaseHandlers({
  state,
  reads,
  writes,
  hasStateVersion,
  claims,
  member,
  peers,
  clock,
}: LeaseParts): Handlers<"lease" | "lock"> {
  /** Yields the details of each lease while the reply is sent. Leases that have ended in the meantime are skipped. */
  function* detailsOf(times: Readonly<PeerReply<"lease.left">>, policy: Policy) {
    for (const [id, leftMs] of times) {
      const lease = state.lease(id);
      if (lease === undefined) continue;
      const all = state.leaseKeys(id);
      const keys = all.filter((name) => policy.allows({ right: "kv:read", name }, state));
      yield { ...viewLease(lease), leftMs, keyCount: all.length, instanceCount: state.leaseInstanceCount(id), keys };
    }
  }
  const timesLeft = async (only: LeaseId | LeaseId[] | null) => {
    const times = await atAnyLeader({ peers, clock }, "lease.left", only);
    // Catch up, so that the local state contains all leases in the leader's reply.
    await reads.ready("linearizable");
    return times;
  };
  /** Asks the leader about all leases only if it cannot be asked about these. */
  const timesOf = async (ids: LeaseId[]) => {
    if (ids.length <= LIMITS.pageKeysMax && (await hasStateVersion(LEASE_LISTS_VERSION))) return timesLeft(ids);
    const all = new Map(await timesLeft(null));
    return ids.filter((id) => all.has(id)).map((id) => [id, all.get(id) ?? null] as const);
  };

  return {
    "lease.get": async ({ query: { id } }, call) => {
      const [lease] = detailsOf(await timesLeft(id), call.auth.confirm());
      if (lease === undefined) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
      return lease;
    },
    "lease.list": async ({ query }, call) => {
      await reads.ready("linearizable");
      const { items, next } = indexedPageOf(state.leasesFrom(numericCursor(query.after) ?? 0), query, ({ id }) => id);
      const times = await timesOf(items.map(({ id }) => id));
      return { items: detailsOf(times, call.auth.confirm()), next };
    },
    "lease.create": async ({ body: { ttlMs } }, call) => {
      const { logId } = await writes.write({ type: "txn", compare: [], then: [], else: [], ttlMs }, call);
      return { id: logId, ttlMs, logId };
    },
    "lease.renew": async ({ query: { id } }) => viewLease((await member.services.leases.renew([id]))[0]!),
    "lease.renewMany": async ({ body }) => ({ items: (await member.services.leases.renew(body)).map(viewLease) }),
    "lease.end": ({ query }, call) =>
      writes.writeAndReply({ type: "leaseEnd", leases: query.id, isExpiry: false }, call),

    "lock.get": async ({ query: { name } }) => {
      await reads.ready("linearizable");
      return viewLock(state.lock(name) ?? { name, claims: [], delayedUntilMs: 0 });
    },
    "lock.list": async ({ query }) => {
      await reads.ready("linearizable");
      const locks = withPrefix((name) => state.locksFrom(name), query);
      const { items, next } = indexedPageOf(locks, query, ({ name }) => name);
      return { items: mapLazily(items, viewLock), next };
    },
    "lock.acquire": async ({ query, body }, call) => {
      const acquired = await claims.acquire({ name: query.name, ...body }, call, query.keep === true);
      call.logId = acquired.logId;
      return { name: query.name, ...acquired };
    },
    "lock.release": async ({ query: { name, lease, token, force } }, call) => {
      const compare = token ? [{ field: "token", name, is: "=", to: token } as const] : [];
      const isForced = force === true || (token !== undefined && isFromOutsider(call, state.lease(lease)));
      const then = [{ type: "unlock", name, lease, ...(isForced && { isForced }) } as const];
      const { logId, changed, failed } = await writes.write({ type: "txn", compare, then, else: [] }, call);
      if (failed !== undefined) throw conflictOf(compare[failed]!, state);
      return { logId, changed };
    },
  };
}

/**
 * True if a release cannot come from the holder: the lease belongs to another token name, or the request comes from the library,
 * whose holders end their lease instead. In 0.6.0, `token` alone forced a release, and such callers rely on the delay.
 */
function isFromOutsider({ request, auth }: Call, lease: Lease | undefined): boolean {
  if (request.numberedId !== undefined) return true;
  return Boolean(lease?.owner) && lease?.owner !== auth.confirm().token?.name;
}

function viewLease({ id, ttlMs, owner }: Lease) {
  return { id, ttlMs, ...(owner && { owner }) };
}

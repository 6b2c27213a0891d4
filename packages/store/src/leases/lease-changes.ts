import { compareText } from "@dister/model/collections";
import type { Lease, LeaseId, Lock } from "@dister/types";
import { ANONYMOUS, stateVersionOf } from "@dister/types/internal";
import type { ApplyContext } from "../core/command.ts";
import { type Tally, textBytes } from "../core/ledger.ts";
import { deleteKeys, type KeysState, putKey } from "../keys/key-changes.ts";
import { deleteInstances } from "../services/apply-services.ts";
import { endAgentLeases } from "../services/machine-changes.ts";
import type { ServicesState } from "../services/services.ts";
import type { Leases } from "./leases.ts";
import type { Locks } from "./locks.ts";

/** The leases, and everything that can depend on one. */
export interface LeasesState extends KeysState, ServicesState {
  readonly leases: Leases;
  readonly locks: Locks;
  /** The leases that may have become unused during the current command. `endUnusedLeases` checks them afterward. */
  readonly vacatedLeases: Set<LeaseId>;
}

type Context = ApplyContext<LeasesState>;
/** Why a lease ends. */
type Cause = "expiry" | "release" | "removal";

/** Estimated memory of a lease, and of each instance on which it depends. Their names are counted separately. */
const LEASE_BYTES = 400;
const DEPENDENCY_BYTES = 150;
/** The first state version in which the delay of a lock also holds when somebody else ends the lease of its holder. */
export const KEPT_DELAY_VERSION = 6;
/** The longest time that a holder gets to notice that its lock was taken. A dead holder must not block the lock for a day. */
const NOTICE_MS_MAX = 60_000;

/** Adds a lease to its owner's usage (`sign` 1), or subtracts it (`sign` -1). */
export function countLease(tally: Tally, { owner, name = "", instances = [] }: Omit<Lease, "id">, sign: 1 | -1): void {
  let bytes = LEASE_BYTES + textBytes(name);
  for (const { service, id, check = "" } of instances) bytes += DEPENDENCY_BYTES + textBytes(service + id + check);
  tally.add(owner, "leases", sign);
  tally.add(owner, "bytes", sign * bytes);
}

/** Creates a lease whose id is the log id of the command, and whose owner is the caller. */
export function addLease({ state, events, caller }: Context, options: Omit<Lease, "id" | "owner">): void {
  const id = state.appliedLogId;
  const lease = withDeadline({ id, ...options, ...(caller && { owner: caller }) }, state.logTimeMs);
  state.leases.set(id, lease);
  countLease(state.ledger, lease, 1);
  state.vacatedLeases.add(id);
  events.push({ type: "lease", logId: id, id, lease });
}

/** Sets a deadline for each lease that has a TTL but no deadline yet. @returns the number of these leases. */
export function startLeaseTimers({ state }: Context): number {
  const renewed = [...state.leases.values()].filter(({ ttlMs, endsAtMs }) => ttlMs > 0 && endsAtMs === undefined);
  for (const lease of renewed) state.leases.set(lease.id, withDeadline(lease, state.logTimeMs));
  return renewed.length;
}

/**
 * Renews leases by removing their deadlines from the state. The leader then tracks their expiry in memory only.
 * @returns the number of leases that had a deadline.
 */
export function renewLeases({ state }: Context, ids: readonly LeaseId[]): number {
  const leases = [...new Set(ids)]
    .flatMap((id) => state.leases.get(id) ?? [])
    .filter(({ endsAtMs }) => endsAtMs !== undefined);
  for (const { endsAtMs: _endsAtMs, ...lease } of leases) state.leases.set(lease.id, lease);
  return leases.length;
}

function withDeadline(lease: Lease, logTimeMs: number): Lease {
  return lease.ttlMs === 0 ? lease : { ...lease, endsAtMs: logTimeMs + lease.ttlMs };
}

/**
 * Ends leases, together with their keys, lock claims, and instances. If a lease belongs to an agent, the agent's machine is
 * marked as away. No lease may be listed twice.
 * @param cause - `release` is a request of the caller, who may or may not hold the lease. `removal` is that of the lease's owner.
 */
export function endLeases(context: Context, leases: readonly Lease[], cause: Cause): void {
  const { state, events } = context;
  const isExpiry = cause === "expiry";
  for (const lease of leases) releaseKeysAndLocks(context, lease, cause);
  const instances = leases.flatMap(({ id }) => state.services.ofLease(id));
  deleteInstances(
    context,
    instances.sort((a, b) => compareText(a.service, b.service)),
    { isExpiry },
  );
  endAgentLeases(context, leases);
  for (const lease of leases) {
    const { id } = lease;
    state.leases.delete(id);
    countLease(state.ledger, lease, -1);
    events.push({ type: "lease", logId: state.appliedLogId, id, lease: null });
  }
}

function releaseKeysAndLocks(context: Context, lease: Lease, cause: Cause): void {
  const { state } = context;
  const { id, keepsKeys, lockDelayMs } = lease;
  for (const key of state.leasedKeys.of(id).sort(compareText)) {
    if (keepsKeys) {
      const { lease: _ended, ...record } = state.keys.get(key)!;
      putKey({ ...context, viaConsul: record.viaConsul }, record);
    } else deleteKeys(context, [key], cause === "expiry");
    if (lockDelayMs) lockChanged(context, key, state.locks.delay(key, state.logTimeMs + lockDelayMs, lease.owner));
  }
  for (const name of state.locks.ofLease(id).sort(compareText)) {
    const waitMs = waitBeforeDelay(context, lease, cause);
    lockChanged(context, name, state.locks.release(name, id, state, waitMs) ?? null);
  }
}

/** Returns when the delays of a lease's locks start, in milliseconds from now; undefined if the holder itself has ended the lease. */
function waitBeforeDelay(context: Context, lease: Lease, cause: Cause): number | undefined {
  const { state, caller } = context;
  const { owner = ANONYMOUS } = lease;
  if (cause === "expiry") return 0;
  if (stateVersionOf(state.membership) < KEPT_DELAY_VERSION) return undefined;
  // A program that has taken a lock without a token can release it with one.
  const isByOther = owner !== ANONYMOUS && caller !== undefined && caller !== owner;
  return cause === "removal" || isByOther ? noticeMs(context, lease.id) : undefined;
}

/**
 * Returns how long the holder of a lease can go on believing in a lock that somebody else has taken from it, in milliseconds. A
 * holder that is cut off, or whose token was revoked, hears nothing, and stops only when its TTL has passed.
 */
export function noticeMs({ state }: Context, id: LeaseId): number {
  if (stateVersionOf(state.membership) < KEPT_DELAY_VERSION) return 0;
  return Math.min(state.leases.get(id)?.ttlMs ?? 0, NOTICE_MS_MAX);
}

/** Returns how many things depend on a lease: keys, service instances, and locks that the lease holds or waits for. */
export function dependentCount({ leasedKeys, locks, services }: LeasesState, id: LeaseId): number {
  return leasedKeys.count(id) + locks.countOfLease(id) + services.countOfLease(id);
}

/**
 * Ends the leases that a transaction created implicitly, if the current command has removed the last thing that depended on them.
 */
export function endUnusedLeases(context: Context): void {
  const { leases, vacatedLeases } = context.state;
  if (vacatedLeases.size === 0) return;
  for (const id of [...vacatedLeases].sort((a, b) => a - b)) {
    const lease = leases.get(id);
    if (lease?.isImplicit && dependentCount(context.state, id) === 0) endLeases(context, [lease], "release");
  }
  vacatedLeases.clear();
}

/** Emits the event for a changed lock. @param lock - null if the lock no longer exists. */
export function lockChanged({ state, events }: Context, name: string, lock: Lock | null): void {
  events.push({ type: "lock", logId: state.appliedLogId, name, lock });
}

import { type Lease, type LeaseId, LIMITS, type Lock, type LogId } from "@dister/types";
import type { LockClaim, LockOperation } from "@dister/types/internal";
import { Attachments } from "../core/attachments.ts";
import { busy } from "../core/command.ts";
import { type Owner, type Tally, textBytes } from "../core/ledger.ts";
import type { Rows } from "../core/row-map.ts";
import { SortedMap } from "../core/sorted-map.ts";
import type { StateHead } from "../core/state-head.ts";

/** Log id and log time of the entry that changes a lock. */
type Timestamp = Pick<StateHead, "appliedLogId" | "logTimeMs">;

/** Estimated memory of a claim together with its lock. The name and the value are counted separately. */
const CLAIM_BYTES = 500;

/** Adds a claim to the usage of its lease's owner (`sign` 1), or subtracts it (`sign` -1). */
export function countClaim(
  tally: Tally,
  owner: Owner,
  { name, value }: { name: string; value: string },
  sign: 1 | -1,
): void {
  tally.add(owner, "claims", sign);
  tally.add(owner, "bytes", sign * (CLAIM_BYTES + textBytes(name) + textBytes(value)));
}

/**
 * Stores all locks. A lock has a queue of claims, at most one per lease, in the order in which they were made. Only the first
 * claim can hold the lock, and it then has a fencing token above 0. During a delay, the lock is not granted to a new holder. A
 * lock without claims and without a delay is removed.
 */
export class Locks {
  readonly #byName = new SortedMap<Lock>();
  readonly #ofLease: Attachments;
  /** The names of the locks that have a delay. */
  readonly #delayed = new Set<string>();
  readonly #delayedBy = new Attachments<string>();
  readonly #ledger: Tally;
  readonly #leases: { get(id: LeaseId): Lease | undefined };

  constructor(ledger: Tally, leases: { get(id: LeaseId): Lease | undefined }, ofLease: Attachments) {
    this.#ofLease = ofLease;
    this.#ledger = ledger;
    this.#leases = leases;
  }

  get rows(): Rows<Lock> {
    return this.#byName.rows;
  }

  get(name: string): Lock | undefined {
    return this.#byName.get(name);
  }

  /** Sorted by name. */
  values(): Lock[] {
    return this.#byName.values();
  }

  /** Iterates from the first lock whose name is not before `name`. */
  from(name: string): IteratorObject<Lock> {
    return this.#byName.from(name);
  }

  /** Names of the locks that a lease holds or waits for. */
  ofLease(lease: LeaseId): string[] {
    return this.#ofLease.of(lease);
  }

  countOfLease(lease: LeaseId): number {
    return this.#ofLease.count(lease);
  }

  /** Names of the locks whose delay is over. */
  due(timeMs: number): string[] {
    return [...this.#delayed].filter((name) => this.#byName.get(name)!.delayedUntilMs <= timeMs);
  }

  /** Returns the names of the locks that cannot be granted for a while (a lock delay) because a lease of this owner lost them. */
  delayedBy(owner: string): string[] {
    return this.#delayedBy.of(owner);
  }

  /** @throws Rejection `DISTER_ERR_BUSY` if the lock already has the maximum number of claims. */
  assertRoom(name: string): void {
    const isFull = (this.get(name)?.claims.length ?? 0) >= LIMITS.claimsPerLockMax;
    if (isFull) throw busy(`the number of claims for lock '${name}'`, LIMITS.claimsPerLockMax);
  }

  /** Adds a saved lock. */
  restore(lock: Lock): void {
    this.#put(lock);
    for (const claim of lock.claims) this.#count(lock.name, claim, 1);
  }

  /**
   * Adds a lease's request for a lock (a claim) to the end of that lock's queue. If the lease is already in the queue, only the
   * `value` and `delayMs` of its claim are updated.
   * @returns the changed lock.
   */
  claim({ name, lease, value, delayMs }: LockOperation, now: Timestamp): Lock {
    const lock = this.get(name) ?? { name, claims: [], delayedUntilMs: 0 };
    const known = lock.claims.findIndex((claim) => claim.lease === lease);
    if (known >= 0) this.#count(name, lock.claims[known]!, -1);
    const claim = { lease, value, delayMs, token: lock.claims[known]?.token ?? 0 };
    this.#count(name, claim, 1);
    const claims = known < 0 ? [...lock.claims, claim] : lock.claims.with(known, claim);
    return this.#put(granted({ ...lock, claims }, now))!;
  }

  /**
   * Removes the claim of a lease, and grants the lock to the next claim unless the lock is delayed.
   * @param waitMs - given if an expiry or an operator removes the claim. If the claim held the lock, the lock is then delayed by
   *   this time and the delay of the claim.
   * @returns the changed lock; null if the lock no longer exists; undefined if the lease had no claim.
   */
  release(name: string, lease: LeaseId, now: Timestamp, waitMs?: number): Lock | null | undefined {
    const lock = this.get(name);
    const claim = lock?.claims.find((one) => one.lease === lease);
    if (lock === undefined || claim === undefined) return undefined;
    this.#count(name, claim, -1);
    const rest = { ...lock, claims: lock.claims.filter((one) => one !== claim) };
    const isDelayed = waitMs !== undefined && claim.token > 0 && waitMs + claim.delayMs > 0;
    const { owner } = this.#leases.get(lease)!;
    return this.#put(granted(isDelayed ? delayed(rest, now.logTimeMs + waitMs + claim.delayMs, owner) : rest, now));
  }

  /** Keeps a lock from being granted to a new holder before the log time `untilMs`. A current holder keeps the lock. */
  delay(name: string, untilMs: number, owner: Owner): Lock {
    const lock = this.get(name) ?? { name, claims: [], delayedUntilMs: 0 };
    return this.#put(untilMs > lock.delayedUntilMs ? delayed(lock, untilMs, owner) : lock)!;
  }

  /** Lets the delay of a lock count for no owner, and end no later than at the log time `untilMs`. */
  disownDelay(name: string, untilMs: number): Lock {
    const lock = this.get(name)!;
    return this.#put(delayed(lock, Math.min(lock.delayedUntilMs, untilMs), undefined))!;
  }

  /**
   * Ends the period in which a lock is not granted (its lock delay), and grants the lock to the first waiting lease, if any.
   * @returns the changed lock, or null if it no longer exists, as in {@link release}.
   */
  endDelay(name: string, now: Timestamp): Lock | null {
    return this.#put(granted({ ...this.get(name)!, delayedUntilMs: 0 }, now));
  }

  /** Replaces the fencing token of every lock holder with `token`. */
  replaceTokens(token: LogId): void {
    for (const lock of this.values()) {
      this.#put({ ...lock, claims: lock.claims.map((claim) => (claim.token > 0 ? { ...claim, token } : claim)) });
    }
  }

  #count(name: string, { lease, value }: LockClaim, sign: 1 | -1): void {
    if (sign > 0) this.#ofLease.add(lease, name);
    else this.#ofLease.delete(lease, name);
    countClaim(this.#ledger, this.#leases.get(lease)!.owner, { name, value }, sign);
  }

  #put(lock: Lock): Lock | null {
    const { name, claims, delayedUntilMs } = lock;
    // A delay counts as a claim of its owner. It outlives its lease, and would otherwise count toward nobody's quota.
    if (this.#delayed.has(name)) countClaim(this.#ledger, this.get(name)!.delayOwner, { name, value: "" }, -1);
    if (delayedUntilMs > 0) countClaim(this.#ledger, lock.delayOwner, { name, value: "" }, 1);
    const oldDelayOwner = this.#delayed.has(name) ? this.get(name)!.delayOwner : undefined;
    this.#delayedBy.move(name, oldDelayOwner, delayedUntilMs > 0 ? lock.delayOwner : undefined);
    if (delayedUntilMs > 0) this.#delayed.add(name);
    else this.#delayed.delete(name);
    if (claims.length > 0 || delayedUntilMs > 0) {
      this.#byName.set(lock);
      return lock;
    }
    this.#byName.delete(name);
    return null;
  }
}

/** Grants a free lock to the first claim, unless it is delayed. */
function granted(lock: Lock, { appliedLogId: logId, logTimeMs }: Timestamp): Lock {
  if (lock.delayedUntilMs > logTimeMs) return lock;
  const [first] = lock.claims;
  const isFree = first !== undefined && first.token === 0;
  const claims: readonly LockClaim[] = isFree ? lock.claims.with(0, { ...first, token: logId }) : lock.claims;
  return { name: lock.name, claims, delayedUntilMs: 0 };
}

function delayed({ name, claims }: Lock, delayedUntilMs: number, owner: Owner): Lock {
  return { name, claims, delayedUntilMs, ...(owner && { delayOwner: owner }) };
}

import { type LeaseId, LIMITS, type Lock, type LockClaim, type LockOperation, type LogId } from "@dister/types";
import { Attachments } from "../core/attachments.ts";
import { busy } from "../core/command.ts";
import type { Rows } from "../core/row-map.ts";
import { SortedMap } from "../core/sorted-map.ts";
import type { StateHead } from "../core/state-head.ts";

/** Log id and log time of the entry that changes a lock. */
type Timestamp = Pick<StateHead, "appliedLogId" | "logTimeMs">;

/** All locks that are held, claimed, or delayed. */
export class Locks {
  readonly #byName = new SortedMap<Lock>();
  readonly #ofLease = new Attachments();
  readonly #delayed = new Set<string>();
  #claims = 0;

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

  /** Names of the locks that a lease holds or waits for. */
  ofLease(lease: LeaseId): string[] {
    return this.#ofLease.of(lease);
  }

  /** Names of the locks whose delay is over. */
  due(timeMs: number): string[] {
    return [...this.#delayed].filter((name) => this.#byName.get(name)!.delayedUntilMs <= timeMs);
  }

  /** @throws Rejection `DISTER_ERR_BUSY` for another claim beyond a limit. */
  assertRoom(name: string): void {
    const isFull = (this.get(name)?.claims.length ?? 0) >= LIMITS.claimsPerLockMax;
    if (isFull) throw busy(`the number of claims for lock '${name}'`, LIMITS.claimsPerLockMax);
    if (this.#claims >= LIMITS.lockClaimsMax) throw busy("the number of claims for all locks", LIMITS.lockClaimsMax);
  }

  /** Adds a saved lock. */
  restore(lock: Lock): void {
    this.#put(lock);
    for (const { lease } of lock.claims) this.#ofLease.add(lease, lock.name);
    this.#claims += lock.claims.length;
  }

  /**
   * Adds a claim behind all others, or changes the value and the delay of an existing one.
   * @returns the changed lock.
   */
  claim({ name, lease, value, delayMs }: LockOperation, now: Timestamp): Lock {
    const lock = this.get(name) ?? { name, claims: [], delayedUntilMs: 0 };
    const known = lock.claims.findIndex((claim) => claim.lease === lease);
    if (known < 0) {
      this.#claims++;
      this.#ofLease.add(lease, name);
    }
    const claim = { lease, value, delayMs, token: lock.claims[known]?.token ?? 0 };
    const claims = known < 0 ? [...lock.claims, claim] : lock.claims.with(known, claim);
    return this.#put(granted({ ...lock, claims }, now))!;
  }

  /**
   * Removes the claim of a lease, and grants the lock to the next one unless it is delayed.
   * @param isExpiry - starts the delay if the lease held the lock.
   * @returns the lock, null if nothing is left of it; undefined without such a claim.
   */
  release(name: string, lease: LeaseId, now: Timestamp, isExpiry = false): Lock | null | undefined {
    const lock = this.get(name);
    const claim = lock?.claims.find((one) => one.lease === lease);
    if (lock === undefined || claim === undefined) return undefined;
    this.#claims--;
    this.#ofLease.delete(lease, name);
    const isDelayed = isExpiry && claim.token > 0 && claim.delayMs > 0;
    const delayedUntilMs = isDelayed ? now.logTimeMs + claim.delayMs : lock.delayedUntilMs;
    return this.#put(granted({ ...lock, claims: lock.claims.filter((one) => one !== claim), delayedUntilMs }, now));
  }

  /** Grants a lock to no further claim before a log time; a holder keeps it. */
  delay(name: string, untilMs: number): Lock {
    const { claims = [], delayedUntilMs = 0 } = this.get(name) ?? {};
    return this.#put({ name, claims, delayedUntilMs: Math.max(delayedUntilMs, untilMs) })!;
  }

  /** Ends the delay of a lock if it is over. @returns as {@link release}. */
  endDelay(name: string, now: Timestamp): Lock | null {
    return this.#put(granted(this.get(name)!, now));
  }

  /** Gives every holder another fencing token. */
  replaceTokens(token: LogId): void {
    for (const lock of this.values()) {
      this.#put({ ...lock, claims: lock.claims.map((claim) => (claim.token > 0 ? { ...claim, token } : claim)) });
    }
  }

  #put(lock: Lock): Lock | null {
    const { name, claims, delayedUntilMs } = lock;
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
  return { ...lock, claims, delayedUntilMs: 0 };
}

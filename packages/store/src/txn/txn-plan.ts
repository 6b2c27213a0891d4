import { type LeaseId, LIMITS } from "@dister/types";
import { type LockOperation, NEW_LEASE, type TxnOperation } from "@dister/types/internal";
import { type ApplyContext, busy, Rejection } from "../core/command.ts";
import { Demand, textBytes } from "../core/ledger.ts";
import { withKeptAttributes } from "../keys/kept-attributes.ts";
import { demandKey, type PlannedKey } from "../keys/key-changes.ts";
import { countLease, type LeasesState } from "../leases/lease-changes.ts";
import { countClaim } from "../leases/locks.ts";

type Context = Pick<ApplyContext<LeasesState>, "state" | "caller">;

/** Checks all operations of a transaction before the first one runs. */
export class TxnPlan {
  readonly #context: Context;
  readonly #ttlMs: number | undefined;
  readonly #demand = new Demand();
  /** The keys that the operations checked so far would change, with their new content; undefined for a deleted key. */
  readonly #keys = new Map<string, PlannedKey | undefined>();
  /** How many keys each lease would have, for the leases that gain or lose keys. */
  readonly #keyCounts = new Map<LeaseId, number>();
  /** The leases for which this transaction requests a lock. */
  readonly #claimants = new Set<LeaseId>();
  /** How many more keys `deletePrefix` operations can delete in this transaction. */
  #deletable: number = LIMITS.keysPerWriteMax;
  #readBytes = 0;

  /** @param ttlMs - the TTL of the lease that the transaction creates; undefined if it creates none. */
  constructor(context: Context, ttlMs: number | undefined) {
    this.#context = context;
    this.#ttlMs = ttlMs;
  }

  /** @throws Rejection */
  assertPossible(operations: readonly TxnOperation[], room: { readonly mayUseReserve: boolean }): void {
    const { state, caller } = this.#context;
    for (const operation of operations) this.#add(operation);
    if (this.#ttlMs !== undefined)
      countLease(this.#demand, { ttlMs: this.#ttlMs, ...(caller && { owner: caller }) }, 1);
    for (const [id, count] of this.#keyCounts) {
      if (count > LIMITS.leaseKeysMax) throw busy("the number of keys of a lease", LIMITS.leaseKeysMax);
      // An implicit lease that loses its last key ends, so subtract it. Rewriting a key with a TTL then needs no room for its new
      // lease.
      const lease = state.leases.get(id);
      const others = state.locks.countOfLease(id) + state.services.countOfLease(id);
      if (lease?.isImplicit && count + others === 0 && !this.#claimants.has(id)) countLease(this.#demand, lease, -1);
    }
    this.#demand.assertRoom(this.#context, room);
  }

  #add(operation: TxnOperation): void {
    if ("lease" in operation && operation.lease !== undefined) this.#assertLease(operation.lease);
    if (operation.type === "put") {
      const previous = this.#key(operation.key);
      const owner = previous?.owner ?? this.#context.caller;
      const next = withKeptAttributes(operation, previous, this.#context.state.membership);
      this.#replace(operation.key, previous, owner === undefined ? next : { ...next, owner });
    } else if (operation.type === "delete") this.#replace(operation.key, this.#key(operation.key), undefined);
    else if (operation.type === "deletePrefix") this.#deletePrefix(operation.prefix);
    else if (operation.type === "get") this.#read(operation.key);
    else if (operation.type === "lock") this.#claim(operation);
  }

  #assertLease(id: LeaseId): void {
    const exists = id === NEW_LEASE ? this.#ttlMs !== undefined : this.#context.state.leases.has(id);
    if (!exists) throw new Rejection("DISTER_ERR_LEASE_NOT_FOUND", { id });
  }

  #key(key: string): PlannedKey | undefined {
    return this.#keys.has(key) ? this.#keys.get(key) : this.#context.state.keys.get(key);
  }

  #replace(key: string, previous: PlannedKey | undefined, next: PlannedKey | undefined): void {
    this.#keys.set(key, next);
    demandKey(this.#demand, previous, next);
    if (previous?.lease !== undefined) this.#countKey(previous.lease, -1);
    if (next?.lease !== undefined) this.#countKey(next.lease, 1);
  }

  #countKey(lease: LeaseId, sign: 1 | -1): void {
    this.#keyCounts.set(lease, (this.#keyCounts.get(lease) ?? this.#context.state.leasedKeys.count(lease)) + sign);
  }

  #deletePrefix(prefix: string): void {
    this.#deletable -= this.#context.state.keys.countListed(prefix, this.#deletable);
    if (this.#deletable >= 0) return;
    const allowed = `prefixes with at most ${LIMITS.keysPerWriteMax} keys together`;
    throw new Rejection("DISTER_ERR_INVALID", { field: "prefix", got: prefix, allowed });
  }

  #read(key: string): void {
    const { value = "", message = "" } = this.#key(key) ?? {};
    this.#readBytes += Buffer.byteLength(key) + Buffer.byteLength(value) + Buffer.byteLength(message);
    const bytes = this.#readBytes;
    const allowed = LIMITS.txnReadBytesMax;
    if (bytes > allowed) throw new Rejection("DISTER_ERR_TOO_LARGE", { field: "result", bytes, allowed });
  }

  #claim({ name, lease, value }: LockOperation): void {
    const { state, caller } = this.#context;
    const owner = lease === NEW_LEASE ? caller : state.leases.get(lease)!.owner;
    const known = state.locks.get(name)?.claims.find((claim) => claim.lease === lease);
    if (known === undefined) state.locks.assertRoom(name);
    this.#claimants.add(lease);
    // Only growth counts, because the same claim can be in the transaction any number of times.
    if (known !== undefined && textBytes(known.value) >= textBytes(value)) return;
    if (known !== undefined) countClaim(this.#demand, owner, { name, value: known.value }, -1);
    countClaim(this.#demand, owner, { name, value }, 1);
  }
}

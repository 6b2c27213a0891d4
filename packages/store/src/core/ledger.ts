import { compareText } from "@dister/model/collections";
import type { KvRecord, Membership } from "@dister/types";
import {
  type Amounts,
  byResource,
  defaultQuota,
  type OwnerUsage,
  RESOURCE_NAMES,
  RESOURCES,
  type Resource,
  stateVersionOf,
} from "@dister/types/internal";
import { busy, Rejection } from "./command.ts";
import { FullnessRanking } from "./fullness-ranking.ts";
import { Ranking } from "./ranking.ts";

/**
 * The name of the token that owns a record. It is undefined for records that the cluster wrote itself, or that were written while
 * it had no tokens.
 */
export type Owner = string | undefined;

export interface LedgerState {
  readonly ledger: Ledger;
}

/**
 * Anything that adds up changes in resource usage: the `Ledger`, for actual usage, or a {@link Demand}, for the planned usage of
 * one command.
 */
export type Tally = Pick<Ledger, "add">;

type Overrides = (owner: string) => Partial<Amounts> | undefined;
type Defaults = (resource: Resource) => number;

interface Writer {
  /** Who writes. Another caller can fill only half of the owner's quota, so that it cannot block the owner. */
  readonly caller: Owner;
  /** True for a write that only takes a lock or holds an election. */
  readonly mayUseReserve?: boolean;
}

/** The reserve for locks lies beyond the quota of bytes, and is this part of it. */
const LOCK_RESERVE_PART = 0.1;
/** The first state version with that reserve. */
export const LOCK_RESERVE_VERSION = 6;
const NOTHING: Amounts = byResource(() => 0);
const TOTALS: Amounts = byResource((resource) => RESOURCES[resource].total);

/**
 * Tracks how much of each resource each owner uses. The numbers are not saved. They are derived from the rows, because each table
 * reports the rows that it adds or removes.
 */
export class Ledger {
  readonly #used = new Map<Owner, Record<Resource, number>>();
  /** For each resource, the owners that use it, by their usage. */
  readonly #users = byResource(
    (resource) =>
      new Ranking<Owner>(
        (owner) => this.used(owner)[resource],
        (a, b) => compareText(b ?? "", a ?? ""),
      ),
  );
  readonly #byFullness = new FullnessRanking(this);
  readonly #total = { ...NOTHING };
  /** Returns the resource limits that are configured for an owner (a token name), and that replace the default limits. */
  readonly #overrides: Overrides;
  /** Returns the default limits, which follow the size of the fleet and of the state. */
  readonly #defaults: Defaults;

  constructor(overrides: Overrides = () => undefined, defaults: Defaults = (resource) => defaultQuota(resource, 0)) {
    this.#defaults = defaults;
    this.#overrides = overrides;
  }

  get total(): Amounts {
    return this.#total;
  }

  used(owner: Owner): Amounts {
    return this.#used.get(owner) ?? NOTHING;
  }

  quota(owner: Owner, resource: Resource): number {
    if (owner === undefined) return TOTALS[resource];
    return Math.min(this.#overrides(owner)?.[resource] ?? this.#defaults(resource), TOTALS[resource]);
  }

  /** Whether a token or a role of an owner names a resource in its quota. */
  hasOwnQuota(owner: Owner, resource: Resource): boolean {
    return owner !== undefined && this.#overrides(owner)?.[resource] !== undefined;
  }

  usage(owner: Owner): OwnerUsage {
    const quota = byResource((resource) => this.quota(owner, resource));
    return { owner: owner ?? null, used: { ...this.used(owner) }, quota };
  }

  /** Iterates over the owners that use something, starting with the one that is closest to a limit of its quota. */
  owners(): Generator<Owner> {
    return this.#byFullness.owners();
  }

  /** Call this when the quota of an owner may have changed. */
  quotaChanged(owner: string): void {
    if (this.#used.has(owner)) this.#byFullness.changed(owner);
  }

  /** Adds `amount` to an owner's usage of a resource, and to the total. The amount is negative when something is removed. */
  add(owner: Owner, resource: Resource, amount: number): void {
    if (amount === 0) return;
    const used = this.#used.getOrInsertComputed(owner, () => ({ ...NOTHING }));
    this.#total[resource] += amount;
    used[resource] += amount;
    if (used[resource] === 0) this.#users[resource].delete(owner);
    else this.#users[resource].changed(owner);
    if (used[resource] === 0 && isNothing(used)) {
      this.#used.delete(owner);
      this.#byFullness.delete(owner);
    } else this.#byFullness.changed(owner);
  }

  /**
   * Throws if `amount` more of a resource would exceed the owner's quota, or the total for all owners.
   * @throws Rejection `DISTER_ERR_QUOTA` for the quota, `DISTER_ERR_BUSY` for the total.
   */
  assertRoom(owner: Owner, resource: Resource, amount: number, writer: Writer = { caller: owner }): void {
    const { what, total } = RESOURCES[resource];
    const used = this.used(owner)[resource];
    const { caller, mayUseReserve } = writer;
    const quota = this.quota(owner, resource);
    const reserve = mayUseReserve && resource === "bytes" ? quota * LOCK_RESERVE_PART : 0;
    const limit = Math.floor(caller === owner ? quota + reserve : quota / 2);
    if (owner !== undefined && used + amount > limit) {
      const named = caller === owner ? what : `${what} (another caller can fill only half)`;
      throw new Rejection("DISTER_ERR_QUOTA", { owner, resource, what: named, used, amount, limit });
    }
    if (this.#total[resource] + amount > total) throw busy(`the number of ${what} of all owners`, total);
  }

  /**
   * Returns the owner (a token name) whose oldest records of a resource must be evicted after a write. That is the writer if it
   * exceeds its own limit. Otherwise, it is the owner that uses the most, if all owners together exceed the overall limit.
   * @returns null if nothing needs to be evicted.
   */
  excessive(writer: Owner, resource: Resource): Owner | null {
    if (this.used(writer)[resource] > this.quota(writer, resource)) return writer;
    return this.#total[resource] > TOTALS[resource] ? this.largest(resource) : null;
  }

  /** Returns the owner that uses the most of a resource. Call it only while the resource is in use. */
  largest(resource: Resource): Owner {
    const [owner] = this.#users[resource].names();
    return owner;
  }
}

/**
 * Adds up the resources that a command is going to use and free, so that the command can be rejected before it changes anything.
 */
export class Demand {
  readonly #parts: { readonly owner: Owner; readonly resource: Resource; amount: number }[] = [];

  add(owner: Owner, resource: Resource, amount: number): void {
    const part = this.#part(owner, resource);
    if (part === undefined) this.#parts.push({ owner, resource, amount });
    else part.amount += amount;
  }

  /**
   * Throws if the resources that the command needs would exceed an owner's limit. Taking over existing records that had no owner
   * is always allowed.
   * @throws Rejection as {@link Ledger.assertRoom}.
   */
  assertRoom(
    {
      state,
      caller,
    }: { readonly state: LedgerState & { readonly membership: Membership | undefined }; readonly caller: Owner },
    { mayUseReserve = false } = {},
  ): void {
    const writer = { caller, mayUseReserve: mayUseReserve && stateVersionOf(state.membership) >= LOCK_RESERVE_VERSION };
    for (const { owner, resource, amount } of this.#parts) {
      const takenOver = Math.max(0, -(this.#part(undefined, resource)?.amount ?? 0));
      if (amount > takenOver) state.ledger.assertRoom(owner, resource, amount, writer);
    }
  }

  #part(owner: Owner, resource: Resource) {
    return this.#parts.find((part) => part.owner === owner && part.resource === resource);
  }
}

/** Estimates the memory of a string in bytes. A single non-ASCII character can make every character take two bytes. */
export function textBytes(text: string): number {
  return text.length * (Buffer.byteLength(text) === text.length ? 1 : 2);
}

/** Estimates the memory of a record's value and message, in bytes. */
export function contentBytes(record: KvRecord | null): number {
  return record === null ? 0 : textBytes(record.value) + messageBytes(record.message);
}

export function messageBytes(message: string | undefined): number {
  return message === undefined ? 0 : textBytes(message);
}

function isNothing(used: Amounts): boolean {
  return RESOURCE_NAMES.every((resource) => used[resource] === 0);
}

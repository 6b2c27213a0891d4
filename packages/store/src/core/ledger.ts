import { compareText, sharesByOwner } from "@dister/model";
import {
  type Access,
  type Amounts,
  byResource,
  type KvRecord,
  type OwnerUsage,
  RESOURCE_NAMES,
  RESOURCES,
  type Resource,
} from "@dister/types";
import { busy, Rejection } from "./command.ts";

/** Name of a token; undefined for what was written while the cluster had none, or by the cluster itself. */
export type Owner = string | undefined;

export interface LedgerState {
  readonly ledger: Ledger;
}

/** Receives changes of use: the ledger, or a {@link Demand}. */
export type Tally = Pick<Ledger, "add">;

const NOTHING: Amounts = byResource(() => 0);
const DEFAULT_SHARE: Amounts = byResource((resource) => RESOURCES[resource].share);
const TOTALS: Amounts = byResource((resource) => RESOURCES[resource].total);

/** What each owner uses of the state. It is derived from the rows: each table reports those that it adds or removes. */
export class Ledger {
  readonly #used = new Map<Owner, Record<Resource, number>>();
  readonly #total = { ...NOTHING };
  #overrides: ReadonlyMap<string, Partial<Amounts>> = new Map();

  get total(): Amounts {
    return this.#total;
  }

  used(owner: Owner): Amounts {
    return this.#used.get(owner) ?? NOTHING;
  }

  share(owner: Owner, resource: Resource): number {
    if (owner === undefined) return TOTALS[resource];
    return Math.min(this.#overrides.get(owner)?.[resource] ?? DEFAULT_SHARE[resource], TOTALS[resource]);
  }

  usage(owner: Owner): OwnerUsage {
    const share = byResource((resource) => this.share(owner, resource));
    return { owner: owner ?? null, used: { ...this.used(owner) }, share };
  }

  /** The owners that use something, in no defined order. */
  owners(): Owner[] {
    return [...this.#used.keys()];
  }

  /** Takes the shares from new tokens and roles. */
  setShares(access: Access): void {
    this.#overrides = sharesByOwner(access);
  }

  /** @param amount - negative for what is removed. */
  add(owner: Owner, resource: Resource, amount: number): void {
    if (amount === 0) return;
    let used = this.#used.get(owner);
    if (used === undefined) {
      used = { ...NOTHING };
      this.#used.set(owner, used);
    }
    this.#total[resource] += amount;
    used[resource] += amount;
    if (used[resource] === 0 && isNothing(used)) this.#used.delete(owner);
  }

  /**
   * @param caller - can fill only the first half of another owner's share, so that it cannot stop that owner.
   * @throws Rejection `DISTER_ERR_SHARE`; `DISTER_ERR_BUSY` at the total of all owners.
   */
  assertRoom(owner: Owner, resource: Resource, amount: number, caller: Owner = owner): void {
    const { what, total } = RESOURCES[resource];
    const used = this.used(owner)[resource];
    const limit = Math.floor(this.share(owner, resource) / (caller === owner ? 1 : 2));
    if (owner !== undefined && used + amount > limit) {
      const named = caller === owner ? what : `${what} (another caller can fill only half)`;
      throw new Rejection("DISTER_ERR_SHARE", { owner, resource, what: named, used, amount, limit });
    }
    if (this.#total[resource] + amount > total) throw busy(`the number of ${what} of all owners`, total);
  }

  /**
   * Returns the owner that must lose its oldest records of a resource after a write: the writer while it is above its share, then
   * the largest owner while all together are above the total.
   * @returns null for none.
   */
  excessive(writer: Owner, resource: Resource): Owner | null {
    if (this.used(writer)[resource] > this.share(writer, resource)) return writer;
    return this.#total[resource] > TOTALS[resource] ? this.largest(resource) : null;
  }

  /** The owner that uses most of a resource, of which something must be in use. */
  largest(resource: Resource): Owner {
    return this.owners().reduce((largest, owner) => {
      const order =
        this.used(owner)[resource] - this.used(largest)[resource] || compareText(owner ?? "", largest ?? "");
      return order > 0 ? owner : largest;
    });
  }
}

/** What a command is going to add and remove, so that it can be rejected before its first change. */
export class Demand {
  readonly #parts: { readonly owner: Owner; readonly resource: Resource; amount: number }[] = [];

  add(owner: Owner, resource: Resource, amount: number): void {
    const part = this.#part(owner, resource);
    if (part === undefined) this.#parts.push({ owner, resource, amount });
    else part.amount += amount;
  }

  /** What a caller takes over from records without an owner needs no room. @throws Rejection as {@link Ledger.assertRoom}. */
  assertRoom({ state, caller }: { readonly state: LedgerState; readonly caller: Owner }): void {
    for (const { owner, resource, amount } of this.#parts) {
      const takenOver = Math.max(0, -(this.#part(undefined, resource)?.amount ?? 0));
      if (amount > takenOver) state.ledger.assertRoom(owner, resource, amount, caller);
    }
  }

  #part(owner: Owner, resource: Resource) {
    return this.#parts.find((part) => part.owner === owner && part.resource === resource);
  }
}

/** Memory of a text: one character that is not ASCII can double it. */
export function textBytes(text: string): number {
  return text.length * (Buffer.byteLength(text) === text.length ? 1 : 2);
}

/** Memory of the value and the message of a record. */
export function contentBytes(record: KvRecord | null): number {
  return record === null ? 0 : textBytes(record.value) + messageBytes(record.message);
}

export function messageBytes(message: string | undefined): number {
  return message === undefined ? 0 : textBytes(message);
}

function isNothing(used: Amounts): boolean {
  return RESOURCE_NAMES.every((resource) => used[resource] === 0);
}

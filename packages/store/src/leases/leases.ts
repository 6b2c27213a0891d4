import { SortedList } from "@dister/model/collections";
import type { Lease, LeaseId } from "@dister/types";
import { Attachments } from "../core/attachments.ts";
import { RowMap } from "../core/row-map.ts";

/** Stores all leases, with indexes by id and by owner. */
export class Leases extends RowMap<LeaseId, Lease> {
  readonly #ids = new SortedList<LeaseId>((a, b) => a - b);
  readonly #ofOwner = new Attachments<string, LeaseId>();

  override set(id: LeaseId, lease: Lease): void {
    const old = this.get(id);
    if (old === undefined) this.#ids.set(id);
    this.#ofOwner.move(id, old?.owner, lease.owner);
    super.set(id, lease);
  }

  override delete(id: LeaseId): boolean {
    this.#ids.delete(id);
    this.#ofOwner.move(id, this.get(id)?.owner, undefined);
    return super.delete(id);
  }

  /** Iterates in the order of the ids, starting at `id`. No lease may be added or deleted in the meantime. */
  from(id: LeaseId): IteratorObject<Lease> {
    return this.#ids.from(id).map((one) => this.get(one)!);
  }

  /** Returns the leases of an owner, sorted by id. */
  ofOwner(owner: string): Lease[] {
    const ids = this.#ofOwner.of(owner).sort((a, b) => a - b);
    return ids.map((id) => this.get(id)!);
  }
}

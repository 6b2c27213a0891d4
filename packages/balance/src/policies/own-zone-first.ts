import { staysInZone, ZoneWeights } from "@dister/model/services";
import type { BalancePolicy } from "@dister/types";
import type { Draw, Entries, Entry, Strategy } from "./strategy.ts";

/** Whether a policy can prefer a zone. `hash` and `first` cannot, because they promise the same choice to every caller. */
export function followsZones(policy: BalancePolicy): boolean {
  return policy === "weighted" || policy === "round-robin";
}

/** A part of the candidates, at their positions in the whole list, with the strategy that chooses among them. */
interface Part<T> {
  entries: (Entry<T> | undefined)[];
  readonly strategy: Strategy<T>;
}

/**
 * Applies a policy to the candidates of one zone while {@link staysInZone} holds, and otherwise to all. The zones are compared by
 * the weights before slow start, so the passing of time never changes the decision.
 */
export class OwnZoneFirst<T> implements Strategy<T> {
  readonly #zone: string;
  readonly #all: Strategy<T>;
  readonly #own: Part<T>;
  readonly #others: Part<T>;
  #entries: Entries<T> = [];
  #weights = new ZoneWeights();
  #stays = false;

  /** @param create - returns a new strategy of the policy. */
  constructor(zone: string, create: () => Strategy<T>) {
    this.#zone = zone;
    this.#all = create();
    this.#own = { entries: [], strategy: create() };
    this.#others = { entries: [], strategy: create() };
  }

  reset(entries: Entries<T>, capacity: number): void {
    this.#entries = entries;
    this.#all.reset(entries, capacity);
    for (const part of [this.#own, this.#others]) {
      part.entries = entries.map((entry) => (entry && this.#partOf(entry) === part ? entry : undefined));
      part.strategy.reset(part.entries, capacity);
    }
    this.#weights = weightsOf(entries);
    this.#stays = staysInZone(this.#weights.shareOf(this.#zone));
  }

  changed(position: number): void {
    const before = this.#own.entries[position] ?? this.#others.entries[position];
    const entry = this.#entries[position];
    this.#all.changed(position);
    if (entry !== before) this.#replace(before, entry);
    if (entry !== undefined) this.#partOf(entry).strategy.changed(position);
  }

  next(key: string | undefined): Entry<T> | undefined {
    return (this.#stays ? this.#own.strategy : this.#all).next(key);
  }

  nextOf(draw: Draw, key: string | undefined): Entry<T> | undefined {
    if (!this.#stays) return this.#all.nextOf(draw, key);
    return (draw.leavesZone ? this.#others : this.#own).strategy.nextOf(draw, key);
  }

  #replace(before: Entry<T> | undefined, entry: Entry<T> | undefined): void {
    if (before !== undefined) {
      const part = this.#partOf(before);
      this.#weights.add(before.zone, -before.fullWeight);
      part.entries[before.position] = undefined;
      // A candidate that remains in its part keeps its turn there.
      if (entry === undefined || this.#partOf(entry) !== part) part.strategy.changed(before.position);
    }
    if (entry !== undefined) {
      this.#weights.add(entry.zone, entry.fullWeight);
      this.#partOf(entry).entries[entry.position] = entry;
    }
    this.#stays = staysInZone(this.#weights.shareOf(this.#zone));
  }

  #partOf({ zone }: Entry<T>): Part<T> {
    return zone === this.#zone ? this.#own : this.#others;
  }
}

export function weightsOf<T>(entries: Entries<T>): ZoneWeights {
  const weights = new ZoneWeights();
  for (const entry of entries) if (entry !== undefined) weights.add(entry.zone, entry.fullWeight);
  return weights;
}

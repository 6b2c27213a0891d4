import type { Rng } from "@dister/types";
import { invalidArgument } from "@dister/types/internal/arguments";
import { PositionTree } from "./position-tree.ts";
import { type Draw, type Entries, type Entry, formatNumber, type Strategy } from "./strategy.ts";

/** Policy `weighted`: random, with probability weight / sum of the weights. */
export class WeightedDraw<T> implements Strategy<T> {
  readonly #rng: Pick<Rng, "next">;
  #entries: Entries<T> = [];
  #weights = new PositionTree("sum", 0);

  constructor(rng: Pick<Rng, "next">) {
    this.#rng = rng;
  }

  reset(entries: Entries<T>, capacity: number): void {
    this.#entries = entries;
    this.#weights = new PositionTree("sum", capacity);
  }

  changed(position: number): void {
    this.#weights.set(position, this.#entries[position]?.weight);
  }

  next(): Entry<T> | undefined {
    const { total } = this.#weights;
    return total === 0 ? undefined : this.#entries[this.#weights.containing(this.#draw() * total)];
  }

  nextOf({ explain }: Draw): Entry<T> | undefined {
    const { total } = this.#weights;
    if (total === 0) return undefined;
    const point = this.#draw() * total;
    const entry = this.#entries[this.#weights.containing(point)]!;
    const start = this.#weights.sumBefore(entry.position);
    explain?.(
      `drew ${formatNumber(point)} of ${formatNumber(total)}, its range is ` +
        `${formatNumber(start)} to ${formatNumber(start + entry.weight)}`,
    );
    this.#weights.set(entry.position);
    return entry;
  }

  #draw(): number {
    const drawn = this.#rng.next();
    if (typeof drawn === "number" && drawn >= 0 && drawn <= 1) return drawn;
    throw invalidArgument("the result of rng.next", drawn, "a number from 0 to 1");
  }
}

import type { Rng } from "@dister/types";

/** The random choices of the shop and its callers. */
export class Chance {
  readonly #rng: Pick<Rng, "next">;

  constructor(rng: Pick<Rng, "next">) {
    this.#rng = rng;
  }

  of(probability: number): boolean {
    return this.#rng.next() < probability;
  }

  between(low: number, high: number): number {
    return low + (high - low) * this.#rng.next();
  }

  below(limit: number): number {
    return Math.floor(limit * this.#rng.next());
  }

  among<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)]!;
  }

  /** Returns the milliseconds until the next of some independent events. */
  gapMs(perSecond: number): number {
    return (-1_000 * Math.log(1 - this.#rng.next())) / perSecond;
  }

  hex(digits: number): string {
    let text = "";
    while (text.length < digits) text += (0x100_0000 + this.below(0x100_0000)).toString(16).slice(1);
    return text.slice(0, digits);
  }
}

/** Returns a number from 0 to 1 that looks random, and is the same in every process for the same two integers. */
export function sharedDraw(seed: number, index: number): number {
  let mixed = Math.imul(seed + 1, 0x9e3779b9) ^ Math.imul(index, 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return ((mixed ^ (mixed >>> 16)) >>> 0) / 2 ** 32;
}

import { createHash } from "node:crypto";
import { SeededRng } from "@dister/testing";

/** Random choices that are reproducible with the seed. */
export class Chance {
  readonly #seed: number;
  readonly #rng: SeededRng;

  constructor(seed: number) {
    this.#seed = seed;
    this.#rng = new SeededRng(seed);
  }

  /** An independent sequence for one purpose. */
  fork(purpose: string): Chance {
    return new Chance(createHash("sha256").update(`${this.#seed} ${purpose}`).digest().readInt32BE(0));
  }

  /** True with this probability. */
  is(probability: number): boolean {
    return this.#rng.next() < probability;
  }

  /** An integer from `low` to `high`, both included. */
  integer(low: number, high: number): number {
    return low + Math.floor(this.#rng.next() * (high - low + 1));
  }

  /** A number from `low` to `high` with a uniform order of magnitude: short times are as frequent as long ones. */
  magnitude(low: number, high: number): number {
    return Math.round(low * (high / low) ** this.#rng.next());
  }

  one<T>(of: readonly T[]): T {
    return of[Math.floor(this.#rng.next() * of.length)]!;
  }

  /** Distinct elements in random order, at most `count`. */
  some<T>(of: readonly T[], count: number): T[] {
    const shuffled = [...of];
    for (let i = shuffled.length - 1; i > 0; i--) {
      const j = this.integer(0, i);
      [shuffled[i], shuffled[j]] = [shuffled[j]!, shuffled[i]!];
    }
    return shuffled.slice(0, count);
  }
}

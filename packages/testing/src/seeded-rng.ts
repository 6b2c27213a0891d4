import type { Rng } from "@dister/types";
import { checkNumber } from "@dister/types/internal/arguments";

/** Reproducible random numbers from a seed (Mulberry32, which has 32 bits of state). */
export class SeededRng implements Rng {
  #state: number;

  /** @param seed - any integer; equal seeds give equal sequences. */
  constructor(seed: number) {
    checkNumber("seed", seed, -Number.MAX_VALUE, Number.MAX_VALUE);
    this.#state = (seed ^ 0x9e3779b9) >>> 0;
  }

  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = this.#state;
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 0x1_0000_0000;
  }

  bytes(count: number): Uint8Array {
    return Uint8Array.from({ length: count }, () => Math.floor(this.next() * 256));
  }
}

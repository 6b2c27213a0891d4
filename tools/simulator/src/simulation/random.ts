import { SeededRng } from "@dister/testing";

/** Random numbers for one purpose. Separate sequences keep the rest of a run unchanged when a fault is removed. */
export class Random extends SeededRng {
  static of(seed: number, purpose: string): Random {
    let mixed = seed | 0;
    for (let at = 0; at < purpose.length; at++)
      mixed = (Math.imul(mixed ^ purpose.charCodeAt(at), 0x01000193) + at) | 0;
    return new Random(mixed);
  }

  /** A number in [from, to). */
  between(from: number, to: number): number {
    return from + this.next() * (to - from);
  }

  /** An integer in [0, count). */
  below(count: number): number {
    return Math.floor(this.next() * count);
  }

  /** True with this probability. */
  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(of: readonly T[]): T {
    return of[this.below(of.length)]!;
  }
}

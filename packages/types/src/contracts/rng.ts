/**
 * Source of random numbers.
 *
 * Duties:
 * 1. `next` is uniform in [0, 1).
 * 2. `bytes` is unpredictable in the system implementation and reproducible from the seed in the seeded one.
 */
export interface Rng {
  /** Returns a number from 0 up to, but not including, 1. It is not suitable for secrets. */
  next(): number;
  /** Returns `count` random bytes, which belong to the caller. Ids and the nonces of handshakes are made from them. */
  bytes(count: number): Uint8Array;
}

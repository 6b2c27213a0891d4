import { randomBytes } from "node:crypto";
import type { Rng } from "../contracts/rng.ts";

/**
 * The random source for production. It takes bytes from the operating system's secure generator, and numbers from `Math.random`.
 */
export const systemRng: Rng = Object.freeze({
  next: () => Math.random(),
  bytes: (count: number) => new Uint8Array(randomBytes(count)),
});

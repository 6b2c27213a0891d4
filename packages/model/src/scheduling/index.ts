/** Retries with backoff, and the slices of long work. */

export { type Backoff, backoffMs, retry, withJitter } from "./retry.ts";
export { TurnScheduler } from "./turn-scheduler.ts";

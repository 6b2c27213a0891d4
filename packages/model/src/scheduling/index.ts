/** Retries with backoff, the slices of long work, and batches of short work. */

export { type Backoff, backoffMs, retry, withJitter } from "./retry.ts";
export { TurnBatch } from "./turn-batch.ts";
export { TurnScheduler } from "./turn-scheduler.ts";

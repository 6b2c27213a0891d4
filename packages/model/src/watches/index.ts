/** Following the changes of a watch, and waiting for them. */

export { changesAfter, contentChars, type QueueRoom, queueRoom, valueBytes } from "./change-queue.ts";
export { lowerNameOf, WaitingWatches, type WaitTarget } from "./waiting-watches.ts";
export { follow, PROGRESS_MS, type Watches } from "./watches.ts";

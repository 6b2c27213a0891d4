import { PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

/** The young generation doubles while it is smaller than this, and so reaches 4 MiB. */
const YOUNG_GROWS_BELOW_BYTES = 3 * 1024 * 1024;
/**
 * The room in the young generation for each connected client node, of which about a third send their heartbeats here. A heartbeat is held
 * for a second. If two collections fall into that time, its objects move to the old generation, and a fleet at rest causes a full
 * collection every half minute.
 */
const YOUNG_BYTES_PER_CLIENT = 5 * 1024;

export interface HeapSettings {
  /** How much the heap can grow between two full collections. */
  readonly growthPercent: number;
}

/**
 * Makes V8 collect garbage sooner, from now on. Under load it would otherwise let the heap grow to several times the data in use.
 * Unlike a limit on the heap, this can never end the process. It changes the whole process, so an embedded node does not call it.
 * Smaller settings cost more CPU time.
 */
export function keepHeapSmall({ growthPercent }: HeapSettings): void {
  setFlagsFromString("--semi-space-growth-factor=1");
  // Other threads cost more than they save in a young generation of this size.
  setFlagsFromString("--no-parallel-scavenge");
  setFlagsFromString(`--heap-growing-percent=${growthPercent}`);
  // On a busy machine, the thread that frees dead buffers falls behind.
  setFlagsFromString("--no-concurrent-array-buffer-sweeping");
  // A small buffer that lasts keeps its whole block of the pool in memory, and by default a block has 64 KiB.
  Buffer.poolSize = 8 * 1024;
}

/**
 * Lets the young generation of the heap grow to 4 MiB under load, after {@link keepHeapSmall}. Otherwise it stays at 1 MiB once the
 * process has been idle, which is too small for the objects of concurrent requests. V8 reads its own limit only at its start, so
 * this function decides after each collection. One long turn of the event loop can therefore exceed the size.
 * @param clientCount - returns the number of connected client nodes. Beyond about 800, the young generation grows further.
 */
export function letYoungHeapGrow(clientCount: () => number): void {
  new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space")!;
    const wantedBytes = Math.max(YOUNG_GROWS_BELOW_BYTES, clientCount() * YOUNG_BYTES_PER_CLIENT);
    const canGrow = young.space_used_size + young.space_available_size < wantedBytes;
    setFlagsFromString(`--semi-space-growth-factor=${canGrow ? 2 : 1}`);
  }).observe({ type: "gc" });
}

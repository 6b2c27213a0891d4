import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** The maximum size of V8's young generation. It counts toward the heap limit, but holds no long-lived objects. */
const YOUNG_BYTES_MAX = 192 * 1024 * 1024;

/** Estimates the size of V8's old generation, from which the limits of a node are derived. Node.js does not report that size. */
export function lastingHeapBytes(heapLimitBytes: number): number {
  return Math.max(heapLimitBytes - YOUNG_BYTES_MAX, heapLimitBytes / 2);
}

/**
 * Returns the memory that the heap gained while loading modules to the operating system: about 14 MiB, in about 30 ms. In an idle
 * process, V8 would keep that memory. Unlike a limit on the young generation, this lets the heap grow again under load.
 */
export function shrinkHeap(): void {
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as NodeJS.GCFunction)({ type: "major", execution: "sync", flavor: "last-resort" });
}

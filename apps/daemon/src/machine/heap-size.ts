import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** The largest young generation of V8. It is part of the heap limit, but holds nothing that lasts. */
const YOUNG_BYTES_MAX = 192 * 1024 * 1024;

/** About the old generation, which the limits of a node follow. Node.js does not report its size. */
export function lastingHeapBytes(heapLimitBytes: number): number {
  return Math.max(heapLimitBytes - YOUNG_BYTES_MAX, heapLimitBytes / 2);
}

/**
 * Returns to the system what the heap has grown by while the modules were loaded, about 14 MiB, in about 30 ms. V8 keeps
 * it in an idle process. Unlike a limit of the young generation, this lets the heap grow again under load.
 */
export function shrinkHeap(): void {
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as NodeJS.GCFunction)({ type: "major", execution: "sync", flavor: "last-resort" });
}

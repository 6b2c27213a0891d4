/** The largest young generation of V8. It is part of the heap limit, but holds nothing that lasts. */
const YOUNG_BYTES_MAX = 192 * 1024 * 1024;

/** About the old generation, which the limits of a node follow. Node.js does not report its size. */
export function lastingHeapBytes(heapLimitBytes: number): number {
  return Math.max(heapLimitBytes - YOUNG_BYTES_MAX, heapLimitBytes / 2);
}

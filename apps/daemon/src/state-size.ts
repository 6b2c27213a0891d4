/** The largest young generation of V8. It is part of the heap limit, but holds nothing that lasts. */
const YOUNG_BYTES_MAX = 192 * 1024 * 1024;

/** Default of `State.bytesMax`: about half of the old generation, whose size Node.js does not report. */
export function defaultStateBytesMax(heapLimitBytes: number): number {
  return Math.max(heapLimitBytes - YOUNG_BYTES_MAX, heapLimitBytes / 2) / 2;
}

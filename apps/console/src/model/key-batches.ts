import { LIMITS } from "@dister/types";

/** Splits the names of keys into as few lists as possible, each of which fits into one request as JSON. */
export function keyBatches(keys: readonly string[]): string[][] {
  const encoder = new TextEncoder();
  const batches: string[][] = [];
  let freeBytes = 0;
  for (const key of keys) {
    // A comma or the closing bracket follows each name.
    const bytes = encoder.encode(JSON.stringify(key)).length + 1;
    if (bytes > freeBytes) {
      batches.push([]);
      freeBytes = LIMITS.httpBodyBytesMax - "[".length;
    }
    batches.at(-1)!.push(key);
    freeBytes -= bytes;
  }
  return batches;
}

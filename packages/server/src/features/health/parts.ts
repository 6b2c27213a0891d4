/** Work on all checks is done in parts of this size: 10,000 at once would stop the event loop for 20 to 60 ms. */
export const PART_CHECKS = 250;
/** Delay of the next part, in milliseconds: longer than the work on one, so that they do not pile up at a receiver. */
export const PART_MS = 5;

/** Takes the next items and leaves the iterator open. Only the last part is shorter than `size`. */
export function nextPart<T>(items: Iterator<T>, size: number = PART_CHECKS): T[] {
  const part: T[] = [];
  for (let next = items.next(); !next.done; next = items.next()) {
    if (part.push(next.value) === size) break;
  }
  return part;
}

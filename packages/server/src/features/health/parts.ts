/** Takes the next items for one message and leaves the iterator open. Only the last part is shorter than `size`. */
export function nextPart<T>(items: Iterator<T>, size: number): T[] {
  const part: T[] = [];
  for (let next = items.next(); !next.done; next = items.next()) {
    if (part.push(next.value) === size) break;
  }
  return part;
}

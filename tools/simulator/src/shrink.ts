/**
 * Finds a minimal set of faults that still causes the failure, by removing smaller and smaller groups. This works
 * because each component has its own random numbers: without a fault, the rest of the run only changes by its effects.
 * @param stillFails - runs the seed with only these faults, and returns true if it violates the same invariant.
 * @returns faults of which none can be removed.
 */
export async function shrink(
  faults: readonly number[],
  stillFails: (remaining: readonly number[]) => Promise<boolean>,
): Promise<readonly number[]> {
  let remaining = faults;
  for (let groupSize = Math.ceil(remaining.length / 2); groupSize >= 1 && remaining.length > 0;) {
    const reduced = await removeGroup(remaining, groupSize, stillFails);
    if (reduced !== null) remaining = reduced;
    else if (groupSize === 1) return remaining;
    groupSize = reduced === null ? Math.ceil(groupSize / 2) : Math.max(1, Math.min(groupSize, remaining.length));
  }
  return remaining;
}

async function removeGroup(
  remaining: readonly number[],
  size: number,
  stillFails: (remaining: readonly number[]) => Promise<boolean>,
): Promise<readonly number[] | null> {
  for (let start = 0; start < remaining.length; start += size) {
    const candidate = remaining.filter((_, at) => at < start || at >= start + size);
    if (await stillFails(candidate)) return candidate;
  }
  return null;
}

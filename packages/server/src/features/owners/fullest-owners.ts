import type { StateReader } from "@dister/types";
import { fullness, type OwnerUsage, QUOTA_WARNING_PART } from "@dister/types/internal";

type OwnersState = Pick<StateReader, "owners" | "usage">;

/** Returns the usage of the `count` owners that are closest to a limit of their storage quota, starting with the closest. */
export function fullestOwners(state: OwnersState, count: number): OwnerUsage[] {
  return Array.from(state.owners().take(count), (owner) => state.usage(owner));
}

/** As {@link fullestOwners}, for the owners that are close enough to a limit for a warning. */
export function nearlyFullOwners(state: OwnersState): OwnerUsage[] {
  const found: OwnerUsage[] = [];
  for (const owner of state.owners()) {
    const usage = state.usage(owner);
    if (fullness(usage) < QUOTA_WARNING_PART) break;
    found.push(usage);
  }
  return found;
}

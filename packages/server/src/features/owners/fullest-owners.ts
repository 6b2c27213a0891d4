import { compareText } from "@dister/model/collections";
import type { StateReader } from "@dister/types";
import { fullness, type OwnerUsage } from "@dister/types/internal";

/** Returns how much of its storage quota each owner uses, starting with the owner that is closest to a limit. */
export function fullestOwners(state: Pick<StateReader, "owners" | "usage">): OwnerUsage[] {
  const all = state.owners().map((owner) => state.usage(owner));
  const ranked = all.map((usage) => ({ usage, part: fullness(usage) }));
  ranked.sort((a, b) => b.part - a.part || compareText(a.usage.owner ?? "", b.usage.owner ?? ""));
  return ranked.map(({ usage }) => usage);
}

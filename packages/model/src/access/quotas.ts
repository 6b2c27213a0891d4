import {
  type Access,
  type Amounts,
  ANONYMOUS,
  fullness,
  type OwnerUsage,
  RESOURCE_NAMES,
  type Resource,
  type StateReader,
} from "@dister/types/internal";
import { compareText } from "../collections/compare-text.ts";

/**
 * Returns the storage limits that override the default quota, for each owner (the name of a token). If several of the owner's
 * tokens or roles set a limit, the highest applies.
 */
export function quotasByOwner({ tokens, roles }: Access): Map<string, Partial<Amounts>> {
  const quotas = new Map<string, Partial<Record<Resource, number>>>();
  const raise = (owner: string, given: Partial<Amounts> | undefined): void => {
    if (given === undefined) return;
    const quota = quotas.get(owner) ?? {};
    for (const resource of RESOURCE_NAMES) {
      if (given[resource] !== undefined) quota[resource] = Math.max(quota[resource] ?? 0, given[resource]);
    }
    quotas.set(owner, quota);
  };
  raise(ANONYMOUS, roles.get(ANONYMOUS)?.quota);
  for (const token of tokens.values()) {
    raise(token.name, token.quota);
    for (const role of token.roles) raise(token.name, roles.get(role)?.quota);
  }
  return quotas;
}

/** Returns how much of its storage quota each owner uses, starting with the owner that is closest to a limit. */
export function fullestOwners(state: Pick<StateReader, "owners" | "usage">): OwnerUsage[] {
  const all = state.owners().map((owner) => state.usage(owner));
  const ranked = all.map((usage) => ({ usage, part: fullness(usage) }));
  ranked.sort((a, b) => b.part - a.part || compareText(a.usage.owner ?? "", b.usage.owner ?? ""));
  return ranked.map(({ usage }) => usage);
}

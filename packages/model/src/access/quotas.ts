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
 * Returns the storage limits that override the default quota of an owner (the name of a token). If several of the owner's tokens or
 * roles set a limit, the highest applies.
 */
export function quotaOf(owner: string, { tokens, roles }: Pick<Access, "tokens" | "roles">): Partial<Amounts> {
  const sources = tokens.named(owner).flatMap((token) => [token, ...token.roles.map((name) => roles.get(name))]);
  if (owner === ANONYMOUS) sources.push(roles.get(ANONYMOUS));
  const quota: Partial<Record<Resource, number>> = {};
  for (const given of sources.flatMap((source) => source?.quota ?? [])) {
    for (const resource of RESOURCE_NAMES) {
      if (given[resource] !== undefined) quota[resource] = Math.max(quota[resource] ?? 0, given[resource]);
    }
  }
  return quota;
}

/** Returns how much of its storage quota each owner uses, starting with the owner that is closest to a limit. */
export function fullestOwners(state: Pick<StateReader, "owners" | "usage">): OwnerUsage[] {
  const all = state.owners().map((owner) => state.usage(owner));
  const ranked = all.map((usage) => ({ usage, part: fullness(usage) }));
  ranked.sort((a, b) => b.part - a.part || compareText(a.usage.owner ?? "", b.usage.owner ?? ""));
  return ranked.map(({ usage }) => usage);
}

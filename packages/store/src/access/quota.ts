import { type Access, type Amounts, ANONYMOUS, RESOURCE_NAMES, type Resource } from "@dister/types/internal";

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

import {
  type Access,
  type Amounts,
  ANONYMOUS,
  type Authorization,
  RESOURCE_NAMES,
  type Resource,
  type Rule,
  type Token,
} from "@dister/types";

export function isExpired({ expiresMs }: Token, wallMs: number): boolean {
  return expiresMs !== 0 && wallMs >= expiresMs;
}

/** Rules of a token, including those of its roles. */
export function rulesOf({ rules, roles }: Pick<Token, "rules" | "roles">, access: Pick<Access, "roles">): Rule[] {
  return [...rules, ...roles.flatMap((name) => access.roles.get(name)?.rules ?? [])];
}

/** The parts of the default share that tokens and roles replace: for each name, the highest number that one of them has. */
export function sharesByOwner({ tokens, roles }: Access): Map<string, Partial<Amounts>> {
  const shares = new Map<string, Partial<Record<Resource, number>>>();
  const raise = (owner: string, given: Partial<Amounts> | undefined): void => {
    if (given === undefined) return;
    const share = shares.get(owner) ?? {};
    for (const resource of RESOURCE_NAMES) {
      if (given[resource] !== undefined) share[resource] = Math.max(share[resource] ?? 0, given[resource]);
    }
    shares.set(owner, share);
  };
  raise(ANONYMOUS, roles.get(ANONYMOUS)?.share);
  for (const token of tokens.values()) {
    raise(token.name, token.share);
    for (const role of token.roles) raise(token.name, roles.get(role)?.share);
  }
  return shares;
}

/** The id under which the outcome of a request is stored: a token can neither read nor block the outcomes of another. */
export function storedRequestId(requestId: string, authorization: Authorization | undefined): string {
  return authorization?.token ? `${authorization.token} ${requestId}` : requestId;
}

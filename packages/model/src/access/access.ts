import type { Access, Authorization, Rule, Token } from "@dister/types";

export function isExpired({ expiresMs }: Pick<Token, "expiresMs">, wallMs: number): boolean {
  return expiresMs !== 0 && wallMs >= expiresMs;
}

/** Rules of a token, including those of its roles. */
export function rulesOf({ rules, roles }: Pick<Token, "rules" | "roles">, access: Pick<Access, "roles">): Rule[] {
  return [...rules, ...roles.flatMap((name) => access.roles.get(name)?.rules ?? [])];
}

/** The id under which the outcome of a request is stored: a token can neither read nor block the outcomes of another. */
export function storedRequestId(requestId: string, authorization: Authorization | undefined): string {
  return authorization?.token ? `${authorization.token} ${requestId}` : requestId;
}

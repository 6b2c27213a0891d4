import {
  type Access,
  type Authorization,
  nodeTokenName,
  type PolicyRule,
  type Rule,
  type Token,
} from "@dister/types/internal";
import { translatedRules } from "./policies.ts";
import { writtenRules } from "./stored-rules.ts";

export function isExpired({ expiresMs }: Pick<Token, "expiresMs">, wallMs: number): boolean {
  return expiresMs !== 0 && wallMs >= expiresMs;
}

/** The name of the node that got this token when it joined; undefined for all other tokens. */
export function nodeOfToken(token: Token | undefined): string | undefined {
  return token?.node?.joinedMs ? token.name.slice(nodeTokenName("").length) : undefined;
}

/** False for a token without rules and roles, such as an invitation. The deletion of such a token takes no rights away. */
export function grantsRights({ rules, roles }: Pick<Token, "rules" | "roles">): boolean {
  return rules.length + roles.length > 0;
}

/** The rules of a token as users write them, including those of its roles. */
export function rulesOf(token: Pick<Token, "rules" | "roles" | "node">, access: Pick<Access, "roles">): Rule[] {
  return [...plainRulesOf(token, access), ...translatedRules(policyRulesOf(token, access))];
}

/** As {@link rulesOf}, but without those that come from policies of Consul. */
export function plainRulesOf(token: Pick<Token, "rules" | "roles" | "node">, access: Pick<Access, "roles">): Rule[] {
  const roles = token.roles.flatMap((name) => access.roles.get(name) ?? []);
  return [token, ...roles.filter(({ consul }) => consul === undefined)].flatMap(writtenRules);
}

export function policyRulesOf(token: Pick<Token, "roles">, access: Pick<Access, "roles">): PolicyRule[] {
  return token.roles.flatMap((name) => access.roles.get(name)?.consul?.rules ?? []);
}

/**
 * Returns the id under which the outcome of a request is stored. It includes the token's id, so that a token can neither read nor
 * block the outcomes of another token.
 */
export function storedRequestId(requestId: string, authorization: Authorization | undefined): string {
  return authorization?.token ? `${authorization.token} ${requestId}` : requestId;
}

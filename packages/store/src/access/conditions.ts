// What must hold for tokens and roles after every command. Each function throws a `Rejection` otherwise.

import {
  findLimit,
  findPolicyWithoutSpelling,
  isExpired,
  plainRulesOf,
  policyRulesOf,
  rulesOf,
} from "@dister/model/access";
import { compareText } from "@dister/model/collections";
import type { ServiceInstance } from "@dister/types";
import type { Access, StoredRole, Token } from "@dister/types/internal";
import { conflict, Rejection } from "../core/command.ts";

export function assertRolesExist(tokens: readonly Token[], { roles }: Pick<Access, "roles">): void {
  const isMissing = (role: string): boolean => !roles.has(role);
  // Sorted, because the outcome names a token, and the order of tokens depends on when a member has loaded its state.
  const [token] = tokens.filter((one) => one.roles.some(isMissing)).sort((a, b) => compareText(a.id, b.id));
  if (token === undefined) return;
  const role = token.roles.find(isMissing)!;
  throw conflict("roleExists", `token '${token.name}' requires the role '${role}' to exist`, { role });
}

/**
 * At least one admin token must never expire, because an expiry needs no command and so could not be refused. This rule also keeps
 * access control from being turned off.
 */
export function assertAdminRemains(hasLastingAdmin: boolean): void {
  if (hasLastingAdmin) return;
  throw conflict("adminRemains", "one token must keep the right admin and never expire");
}

export function isLastingAdmin(token: Token, access: Pick<Access, "roles">): boolean {
  return token.expiresMs === 0 && rulesOf(token, access).includes("admin");
}

export function assertSize(field: string, bytes: number, allowed: number): void {
  if (bytes > allowed) throw new Rejection("DISTER_ERR_TOO_LARGE", { field, bytes, allowed });
}

/** A token whose rules limit each other in Consul would get more here than there. */
export function assertNoLimit(tokens: readonly Token[], access: Pick<Access, "roles">, wallMs: number): void {
  const candidates = tokens.filter(
    (token) => !isExpired(token, wallMs) && token.roles.some((name) => access.roles.get(name)?.consul !== undefined),
  );
  // Thousands of tokens can have the same rules.
  const checked = new Set<string>();
  for (const token of candidates.sort((a, b) => compareText(a.id, b.id))) {
    const key = JSON.stringify([token.rules, token.roles]);
    if (checked.has(key)) continue;
    checked.add(key);
    const limit = findLimit(policyRulesOf(token, access), plainRulesOf(token, access));
    if (limit === undefined) continue;
    const holder = `token '${token.name}', which has ${token.roles.join(", ")}`;
    throw conflict(
      "policy",
      `in Consul, ${limit} for the ${holder}. In dister, rules only add up: remove or narrow one of them`,
    );
  }
}

/** The part of the state that has the names with which instances were registered. */
export interface SpellingsState {
  readonly services: {
    /** Sorted by name. */
    values(): readonly {
      readonly record: { readonly name: string };
      readonly instances: { values(): Iterable<ServiceInstance> };
    }[];
  };
}

/** A policy for `web` would get more here than in Consul, if that service held an instance that was registered as `Web`. */
export function assertCoversSpellings(policy: StoredRole, { services }: SpellingsState): void {
  for (const { record, instances } of services.values()) {
    const service = record.name;
    const spellings = new Set(Array.from(instances.values(), ({ consul }) => consul?.name ?? service));
    const spelling = [...spellings]
      .sort(compareText)
      .find((one) => findPolicyWithoutSpelling([policy], { service, spelling: one }) !== undefined);
    if (spelling === undefined) continue;
    throw conflict(
      "policy",
      `the service ${service} has an instance named "${spelling}", for which the policy ${policy.name} allows less. Give the policy the same rule for both names, or deregister that instance first`,
    );
  }
}

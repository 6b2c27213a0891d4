// Translates the rules of Consul's policies into ours (docs/reference/consul-acl.md). One of ours is granted only if Consul allows
// all that it does. That can take rules from several policies, so the translation is made for a token, and not for a policy.

import type { PolicyNeed, PolicyResource, PolicyRule, Right, Rule, StoredRole } from "@dister/types/internal";
import { isReservedKey } from "../keys/reserved-prefix.ts";
import { asPrefix, namesOf, prefixesOf } from "./rules.ts";

/** The first state version that can store a policy, and a token of the Consul API. */
export const POLICIES_VERSION = 6;

/** The name for which a caller needs `service:read` to list Consul's nodes, and `service:write` to register external ones. */
export const NODES_SCOPE = "consul.";

/** The service for Consul's checks without a `ServiceID`. It has one instance for each node with such checks. */
export const NODE_CHECKS_SERVICE = "consul.checks";

/** Returns our rules for a token with these rules of Consul, in which {@link findLimit} has found nothing. */
export function translatedRules(rules: readonly PolicyRule[]): Rule[] {
  const readsNodes = coversAll(rules, "node", "read");
  const translated = rules.flatMap((rule): Rule[] => {
    const writes = rule.access === "write";
    if (rule.resource === "acl") return writes ? ["admin"] : [];
    if (rule.name === "" && !rule.isPrefix) return [];
    if (rule.resource === "key") return [ruleFor("kv:read", rule), ...(writes ? [ruleFor("kv:write", rule)] : [])];
    if (rule.resource !== "service") return [];
    // Consul shows an instance only to a token that can read its node, and lets a writer register any check.
    const reading = readsNodes ? [ruleFor("service:read", rule)] : [];
    return writes ? [...reading, ruleFor("service:write", rule), "checks"] : reading;
  });
  if (readsNodes) translated.push(`service:read ${NODES_SCOPE}`);
  if (coversAll(rules, "node", "write")) translated.push(`service:write ${NODE_CHECKS_SERVICE}`, "checks");
  return [...new Set(translated)];
}

/** Whether rules, in which {@link findLimit} has found nothing, allow a call. */
export function policiesAllow(rules: readonly PolicyRule[], { resource, access, name }: PolicyNeed): boolean {
  if (resource === "service" && name.startsWith(NODES_SCOPE)) return false;
  return hasRuleFor(rules, { resource, access, name });
}

/**
 * Rights apply to the name of a service, but in Consul to the name with which each instance was registered. So no service may hold
 * an instance in a spelling for which a policy allows less. This returns the first such policy by name.
 */
export function findPolicyWithoutSpelling(
  roles: Iterable<Pick<StoredRole, "name" | "consul">>,
  { service, spelling = service }: { readonly service: string; readonly spelling: string | undefined },
): string | undefined {
  if (spelling === service) return undefined;
  const allowsLess = (rules: readonly PolicyRule[], access: PolicyRule["access"]): boolean =>
    hasRuleFor(rules, { resource: "service", access, name: service }) &&
    !hasRuleFor(rules, { resource: "service", access, name: spelling });
  const found = [...roles].filter(
    ({ consul }) => consul !== undefined && (allowsLess(consul.rules, "read") || allowsLess(consul.rules, "write")),
  );
  return found.map(({ name }) => name).sort()[0];
}

function hasRuleFor(rules: readonly PolicyRule[], { resource, access, name }: PolicyNeed): boolean {
  const covers = (rule: PolicyRule): boolean =>
    rule.isPrefix ? name.startsWith(rule.name) : name !== "" && name === rule.name;
  return rules.some((rule) => rule.resource === resource && includes(rule, access) && covers(rule));
}

export function coversAll(
  rules: readonly PolicyRule[],
  resource: PolicyResource,
  access: PolicyRule["access"],
): boolean {
  return policiesAllow(rules, { resource, access, name: "" });
}

/** True for the names that a prefix from a policy covers only if it is such a name itself. */
export function isReservedName(right: Right, name: string): boolean {
  if (right === "kv:read" || right === "kv:write") return isReservedKey(name);
  return (right === "service:read" || right === "service:write") && name.startsWith(NODES_SCOPE);
}

/**
 * In Consul, the narrowest rule decides, while ours add up. This describes the first rule that takes away what a wider one grants.
 * Of two rules for the same names, Consul also takes the stronger.
 * @param others - our own rules that the same token has.
 */
export function findLimit(rules: readonly PolicyRule[], others: readonly Rule[] = []): string | undefined {
  const writes = [...rules.filter(({ access }) => access === "write"), ...writesOf(others)];
  const written = new Set(writes.map(describeTarget));
  const prefixes = writes.filter(({ isPrefix }) => isPrefix);
  for (const rule of rules) {
    if (written.has(describeTarget(rule))) continue;
    const wider = prefixes.find(({ resource, name }) => resource === rule.resource && rule.name.startsWith(name));
    if (wider !== undefined) return `${describePolicyRule(rule)} limits ${describePolicyRule(wider)}`;
  }
  return undefined;
}

/** Returns a rule in the words of Consul. */
export function describePolicyRule(rule: PolicyRule): string {
  const { resource, access } = rule;
  if (resource === "operator" || resource === "acl") return `${resource} = "${access}"`;
  return `${describeTarget(rule)} { policy = "${access}" }`;
}

function describeTarget({ resource, name, isPrefix }: PolicyRule): string {
  return `${resource}${isPrefix ? "_prefix" : ""} ${JSON.stringify(name)}`;
}

function includes(rule: PolicyRule, access: PolicyRule["access"]): boolean {
  return rule.access === "write" || access === "read";
}

function ruleFor(right: `${"kv" | "service"}:${"read" | "write"}`, { name, isPrefix }: PolicyRule): Rule {
  if (name === "") return right;
  return isPrefix ? asPrefix(`${right} ${name}`) : `${right} ${name}`;
}

function writesOf(rules: readonly Rule[]): PolicyRule[] {
  const writesWith = (right: Right, resource: PolicyResource): PolicyRule[] => [
    ...prefixesOf(rules, right).map((name): PolicyRule => ({ resource, access: "write", name, isPrefix: true })),
    ...namesOf(rules, right).map((name): PolicyRule => ({ resource, access: "write", name, isPrefix: false })),
  ];
  return [...writesWith("kv:write", "key"), ...writesWith("service:write", "service")];
}

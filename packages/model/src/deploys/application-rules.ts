// What rules grant, including the rules `run APP` and `deploy APP`. The writes that `run` allows depend on who owns a lease or an
// instance, so they are missing here, and only a server can decide them.

import type { ApplicationRight, Right, Rule } from "@dister/types/internal";
import { argumentsOf, namesOf, prefixesOf } from "../access/rules.ts";
import { publicKeyKey } from "../environment/sealed-value.ts";
import { deployKeys } from "./deploy-keys.ts";

/** Returns the applications that rules name with the right `run`, or with the right `deploy`. */
export function applicationsOf(rules: readonly Rule[], right: ApplicationRight): string[] {
  return argumentsOf(rules, right);
}

/** Returns the prefixes for which rules grant a right. It leaves out a prefix if a shorter prefix already covers it. */
export function grantedPrefixes(rules: readonly Rule[], right: Right): string[] {
  return prefixesOf([...rules, ...impliedRules(rules)], right);
}

/** Returns the whole names for which rules grant a right. It leaves out the names that {@link grantedPrefixes} covers. */
export function grantedNames(rules: readonly Rule[], right: Right): string[] {
  const prefixes = grantedPrefixes(rules, right);
  const names = new Set([...namesOf(rules, right), ...applicationNames(rules, right)]);
  return [...names].filter((name) => !prefixes.some((prefix) => name.startsWith(prefix))).sort();
}

/** Returns the ordinary rules that follow from the rules `run` and `deploy`. */
export function impliedRules(rules: readonly Rule[]): Rule[] {
  const reads = allApplications(rules).flatMap((name): Rule[] => [
    `kv:read ${deployKeys(name).all}`,
    `service:read ${name}:`,
  ]);
  const writable = applicationsOf(rules, "deploy")
    .map(deployKeys)
    .flatMap(({ now, versions, rollouts }) => [now, versions, rollouts]);
  return [...reads, ...writable.map((prefix): Rule => `kv:write ${prefix}`)];
}

function applicationNames(rules: readonly Rule[], right: Right): string[] {
  if (right === "service:read") return allApplications(rules);
  return right === "kv:read" ? applicationsOf(rules, "deploy").map(publicKeyKey) : [];
}

function allApplications(rules: readonly Rule[]): string[] {
  return [...applicationsOf(rules, "run"), ...applicationsOf(rules, "deploy")];
}

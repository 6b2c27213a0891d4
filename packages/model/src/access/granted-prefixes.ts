// What rules grant, including the rules `run APP` and `deploy APP`. The writes that `run` allows depend on who owns a lease or an
// instance, so they are missing here, and only a server can decide them.

import type { ApplicationRight, Right, Rule } from "@dister/types/internal";
import { deployKeys } from "../keys/deploy-keys.ts";
import { publicKeyKey } from "../keys/sealed-value.ts";

/** Returns the applications that rules name with the right `run`, or with the right `deploy`. */
export function applicationsOf(rules: readonly Rule[], right: ApplicationRight): string[] {
  return argumentsOf(rules, right);
}

/** Returns the prefixes for which rules grant a right. It leaves out a prefix if a shorter prefix already covers it. */
export function grantedPrefixes(rules: readonly Rule[], right: Right): string[] {
  const all = new Set([...argumentsOf(rules, right), ...applicationPrefixes(rules, right)]);
  const shortest: string[] = [];
  for (const prefix of [...all].sort()) {
    const last = shortest.at(-1);
    if (last === undefined || !prefix.startsWith(last)) shortest.push(prefix);
  }
  return shortest;
}

/** Returns the whole names for which rules grant a right. It leaves out the names that {@link grantedPrefixes} covers. */
export function grantedNames(rules: readonly Rule[], right: Right): string[] {
  const prefixes = grantedPrefixes(rules, right);
  const names = new Set(applicationNames(rules, right));
  return [...names].filter((name) => !prefixes.some((prefix) => name.startsWith(prefix))).sort();
}

function applicationPrefixes(rules: readonly Rule[], right: Right): string[] {
  if (right === "kv:read") return allApplications(rules).map((application) => deployKeys(application).all);
  if (right === "service:read") return allApplications(rules).map((application) => `${application}:`);
  if (right !== "kv:write") return [];
  return applicationsOf(rules, "deploy")
    .map(deployKeys)
    .flatMap(({ now, versions, rollouts }) => [now, versions, rollouts]);
}

function applicationNames(rules: readonly Rule[], right: Right): string[] {
  if (right === "service:read") return allApplications(rules);
  return right === "kv:read" ? applicationsOf(rules, "deploy").map(publicKeyKey) : [];
}

function allApplications(rules: readonly Rule[]): string[] {
  return [...applicationsOf(rules, "run"), ...applicationsOf(rules, "deploy")];
}

/** Returns the text after the space of each rule with this right; an empty text for a rule without a space. */
function argumentsOf(rules: readonly Rule[], right: Right | ApplicationRight): string[] {
  return rules.filter((rule) => rule.split(" ", 1)[0] === right).map((rule) => rule.slice(right.length + 1));
}

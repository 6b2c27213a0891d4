// Reads rules such as `kv:read shop/`, which consist of a right and an optional argument. A name in a rule is exact, unless it ends
// in `*` or in a separator.

import { type ApplicationRight, PREFIX_RIGHTS, type Right, type Rule } from "@dister/types/internal";

const ENDS_A_PREFIX = /[*/.:_-]$/;

/** True if a rule grants its right for exactly one name. */
export function isExact(rule: Rule): boolean {
  return PREFIX_RIGHTS.some((right) => rule.startsWith(`${right} `)) && !ENDS_A_PREFIX.test(rule);
}

/** Returns the rule that also covers the longer names which begin with the name of this rule. */
export function asPrefix(rule: Rule): Rule {
  return isExact(rule) ? (`${rule}*` as Rule) : rule;
}

/** Returns the prefixes that rules name with a right. It leaves out a prefix if a shorter prefix already covers it. */
export function prefixesOf(rules: readonly Rule[], right: Right): string[] {
  const prefixRules = rules.filter((rule) => !isExact(rule)).map(withoutStar);
  const shortest: string[] = [];
  for (const prefix of argumentsOf(prefixRules, right).sort()) {
    const last = shortest.at(-1);
    if (last === undefined || !prefix.startsWith(last)) shortest.push(prefix);
  }
  return shortest;
}

/** Returns the exact names that rules name with a right. */
export function namesOf(rules: readonly Rule[], right: Right): string[] {
  return argumentsOf(rules.filter(isExact), right);
}

/** Returns the text after the space of each rule with this right; an empty text for a rule without a space. */
export function argumentsOf(rules: readonly Rule[], right: Right | ApplicationRight): string[] {
  return rules.filter((rule) => rule.split(" ", 1)[0] === right).map((rule) => rule.slice(right.length + 1));
}

/** Removes the star at the end of a rule. A star alone stands for all names, as no name does. */
export function withoutStar(rule: Rule): Rule {
  return rule.replace(/^(\S+) \*$|\*$/, "$1") as Rule;
}

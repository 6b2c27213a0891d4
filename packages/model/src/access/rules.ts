// Reads rules such as `kv:read shop/`, which consist of a right and an optional argument.

import type { ApplicationRight, Right, Rule } from "@dister/types/internal";

/** Returns the prefixes that rules name with a right. It leaves out a prefix if a shorter prefix already covers it. */
export function prefixesOf(rules: readonly Rule[], right: Right): string[] {
  const shortest: string[] = [];
  for (const prefix of argumentsOf(rules, right).sort()) {
    const last = shortest.at(-1);
    if (last === undefined || !prefix.startsWith(last)) shortest.push(prefix);
  }
  return shortest;
}

/** Returns the text after the space of each rule with this right; an empty text for a rule without a space. */
export function argumentsOf(rules: readonly Rule[], right: Right | ApplicationRight): string[] {
  return rules.filter((rule) => rule.split(" ", 1)[0] === right).map((rule) => rule.slice(right.length + 1));
}

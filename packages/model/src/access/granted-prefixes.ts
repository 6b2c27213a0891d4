import type { Right, Rule } from "@dister/types";

/** Returns the prefixes for which rules grant a right. It leaves out a prefix if a shorter prefix already covers it. */
export function grantedPrefixes(rules: readonly Rule[], right: Right): string[] {
  const all = rules.filter((rule) => rule.split(" ")[0] === right).map((rule) => rule.slice(right.length + 1));
  return [...new Set(all)].filter((one) => !all.some((other) => other !== one && one.startsWith(other))).sort();
}

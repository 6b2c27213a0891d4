// The state stores a prefix without its star, as state version 5 does, and an exact name behind `=` in place of the space. So the
// raise of the version changes no rule, and every stored rule keeps its meaning.

import type { Rule, StoredRule, Token } from "@dister/types/internal";
import { asPrefix, isExact, withoutStar } from "./rules.ts";

/** The first state version that can store an exact name. Below it, every name is a prefix. */
export const EXACT_NAMES_VERSION = 6;

const STORED_EXACT = /^([\w:]+)=/;

/** Returns a rule as a cluster stores it, which either has reached {@link EXACT_NAMES_VERSION} or not. */
export function storedRule(rule: Rule, hasExactNames: boolean): StoredRule {
  if (isExact(rule) && hasExactNames) return rule.replace(" ", "=") as StoredRule;
  return withoutStar(rule);
}

export function isStoredExact(rule: StoredRule): boolean {
  return STORED_EXACT.test(rule);
}

/** Returns the rules of a token or a role as users write them. The token of a node has exact names in every state version. */
export function writtenRules({ rules, node }: Pick<Token, "rules" | "node">): Rule[] {
  if (node !== undefined) return rules as Rule[];
  return rules.map((rule) => (isStoredExact(rule) ? (rule.replace("=", " ") as Rule) : asPrefix(rule as Rule)));
}

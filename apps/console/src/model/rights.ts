import { grantedNames, grantedPrefixes } from "@dister/model/deploys";
import type { Right, Rule } from "@dister/types/internal";

/**
 * Returns a message if the rules do not grant a right for `name`, and otherwise undefined. Without `name`, a right for any name
 * is enough.
 */
export function missingRight(rules: readonly Rule[], right: Right, name?: string): string | undefined {
  if (grantedPrefixes(rules, right).some((prefix) => name?.startsWith(prefix) ?? true)) return undefined;
  if (grantedNames(rules, right).some((exact) => exact === (name ?? exact))) return undefined;
  return `Needs the right ${right}${name ? ` for ${name}` : ""}`;
}

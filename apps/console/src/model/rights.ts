import { grantedPrefixes } from "@dister/model";
import type { Right, Rule } from "@dister/types";

/** Returns why rules do not grant a right for a name, or without one for any name; undefined if they do. */
export function missingRight(rules: readonly Rule[], right: Right, name?: string): string | undefined {
  if (grantedPrefixes(rules, right).some((prefix) => name?.startsWith(prefix) ?? true)) return undefined;
  return `Needs the right ${right}${name ? ` for ${name}` : ""}`;
}

// Decides which keys are environments, and what the command line and the console show in place of their values.

import { isReservedKey } from "../keys/reserved-prefix.ts";
import { environmentChanges, parseEnvironment, RELEASE_VARIABLE } from "./environment.ts";
import { isSealed, unsealedNames } from "./sealed-value.ts";

type Value = string | Uint8Array;

/** Matches `shop/env`, `shop/.env`, `shop/prod.env`, and `shop/.env.local` by the part after the last slash. */
const KEY_NAME = /(?:^|\.)env(?:\.|$)/i;
/** A line that sets a name in upper case. The padding at the end of base64 text does not match. */
const ASSIGNMENT = /^[ \t\uFEFF#]*(?:export[ \t]+)?[A-Z_][A-Z\d_]*[ \t]*=(?!=?$)/m;
const JSON_MEMBER = /[{,]\s*"[A-Z_][A-Z\d_]*"\s*:/;

/**
 * Whether a key is an environment, by its name or by any of the given values. The values need not be valid, because a malformed
 * environment contains passwords too.
 */
export function isEnvironment(key: string, ...values: readonly (Value | undefined)[]): boolean {
  if (KEY_NAME.test(key.slice(key.lastIndexOf("/") + 1)) || isReservedKey(key)) return true;
  return values.some((value = "") => {
    const text = textOf(value);
    return ASSIGNMENT.test(text) || hasJsonVariable(text);
  });
}

/** Returns a line for each variable of an environment, such as `DB_PASSWORD (hidden)`. Only the value of `RELEASE` is shown. */
export function hiddenLines(key: string, value: Value): string[] {
  if (isReservedKey(key)) return ["(hidden)"];
  const { variables, problem } = parseEnvironment(textOf(value));
  if (problem !== undefined) return [`(hidden; ${problem})`];
  return Object.entries(variables).map(([name, text]) =>
    name === RELEASE_VARIABLE ? `${name}=${text}` : `${name} (${isSealed(text) ? "sealed" : "hidden"})`,
  );
}

/** Lists the names that were added, changed, and removed, in one line for each kind. Only the values of `RELEASE` are shown. */
export function changedNameLines(key: string, oldValue: Value = "", newValue: Value = ""): string[] {
  if (isReservedKey(key)) return ["(hidden)"];
  const { variables: before = {}, problem: oldProblem } = parseEnvironment(textOf(oldValue));
  const { variables: after, problem } = parseEnvironment(textOf(newValue));
  if (problem !== undefined) return [`the new value is an ${problem}`];
  const releases = [before, after].flatMap((variables) => variables[RELEASE_VARIABLE] ?? []).join(" -> ");
  const nameText = (name: string): string => (name === RELEASE_VARIABLE ? `${name} (${releases})` : name);
  const lines = Object.entries(environmentChanges(before, after)).flatMap(([kind, names]) =>
    names.length > 0 ? `${kind}: ${names.map(nameText).join(", ")}` : [],
  );
  const unsealed = unsealedNames(before, after);
  if (unsealed.length > 0) lines.push(`warning: no longer sealed, but stored as plain text: ${unsealed.join(", ")}`);
  if (oldProblem !== undefined) lines.unshift(`the old value is an ${oldProblem}`);
  return lines.length > 0 ? lines : ["no variable changes"];
}

/**
 * Whether JSON text contains an upper-case name. In valid JSON only the top level counts, so that `{"rates":{"EUR":1}}` is
 * ordinary configuration.
 */
function hasJsonVariable(text: string): boolean {
  if (!JSON_MEMBER.test(text)) return false;
  try {
    return Object.keys(JSON.parse(text)).some((name) => JSON_MEMBER.test(`{"${name}":`));
  } catch {
    return true;
  }
}

function textOf(value: Value): string {
  return typeof value === "string" ? value : new TextDecoder().decode(value);
}

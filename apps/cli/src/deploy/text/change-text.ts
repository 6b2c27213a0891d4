// The texts that all changes share: what differs, and who has followed.

import {
  type Content,
  changesBetween,
  codeText,
  type Following,
  outcomeOf,
  type Version,
} from "@dister/deploy/internal/browser";
import { isSealed, unsealedNames } from "@dister/model/environment";
import { countText } from "@dister/model/text";
import { EXIT } from "../../terminal/exit-code.ts";
import type { Reply } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";

export const DRY_RUN = "Dry run: nothing was changed.";

/** Returns a line for each difference between two versions. The values of variables are left out unless the user asks for them. */
export function changeLines(
  before: Content,
  after: Content,
  { showValues }: { readonly showValues?: boolean },
): string[] {
  const { release, variables, settings } = changesBetween(before, after);
  const arrow = (name: string, from: string | undefined, to: string | undefined): string =>
    `${name}: ${from === undefined ? "" : `${from} -> `}${to ?? "(none)"}`;
  const valueIn = ({ variables: all }: Content, name: string): string | undefined => {
    if (!Object.hasOwn(all, name)) return undefined;
    return isSealed(all[name]!) ? "(sealed)" : JSON.stringify(all[name]);
  };
  const variableLines = Object.entries(variables).flatMap(([kind, names]: [string, readonly string[]]) => {
    if (showValues) return names.map((name) => arrow(name, valueIn(before, name), valueIn(after, name)));
    return names.length > 0 ? `${kind}: ${names.join(", ")}` : [];
  });
  const unsealed = unsealedNames(before.variables, after.variables);
  const [oldCode, newCode] = [codeText(before), codeText(after)];
  const releaseLine =
    oldCode === newCode ? `release: another deploy of ${newCode}` : arrow("release", oldCode, newCode);
  return [
    ...(release ? [releaseLine] : []),
    ...settings.map((change) => arrow(change.name, change.before, change.after)),
    ...variableLines,
    ...(unsealed.length > 0 ? [`warning: no longer sealed, but stored as plain text: ${unsealed.join(", ")}`] : []),
  ].map(printable);
}

/** Returns a version for `--json`, without its variables. */
export function shownVersion({ number, release, commit, kind, restores }: Version) {
  return { number, release, commit, kind, restores };
}

/**
 * Returns the result of a command that has stored a decision, and has watched the instances follow.
 * @param decided - what was stored, without a final period.
 * @param noun - what the names in `following` stand for.
 */
export function followedReply(data: object, decided: string, following: Following, noun = "instance"): Reply {
  const { followed, behind } = following;
  const all = countText(followed.length + behind.length, noun);
  const reply = { data: { ...data, following }, hasStates: true };
  if (outcomeOf(following) === "success") {
    const who = followed.length === 0 ? "no instance is running" : `${followed.length} of ${all} followed`;
    return { ...reply, text: printable(`${decided}; ${who}`) };
  }
  const message = `${decided}, but ${behind.length} of ${all} did not follow`;
  const lines = [message, ...behind.map(({ name, reason }) => `failed: ${name} ${reason}`)];
  const failure = { code: "DISTER_ERR_ROLLOUT", message } as const;
  return { ...reply, text: lines.map(printable).join("\n"), exitCode: EXIT.notFollowed, failure };
}

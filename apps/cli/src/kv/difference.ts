import type { Value } from "@dister/client";
import { countText } from "@dister/model/text";
import { structuredPatch } from "diff";
import { painted } from "../terminal/colors.ts";
import type { Io, TextOutput } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";
import type { ShowFlag } from "./hidden.ts";

/** With more changed lines than this, only a summary is shown, because the time to compute a diff grows quadratically. */
const CHANGED_LINES_MAX = 2_000;
const COLORS = { "+": "green", "-": "red", "@": "cyan" } as const;

/**
 * Returns a unified diff without a final newline; empty for equal values. Undefined stands for a missing key. Control characters
 * are escaped, and bytes are summarized.
 */
export function differenceText(key: string, before: Value | undefined, after: Value | undefined): string {
  if (isSameValue(before, after)) return "";
  const name = (value: Value | undefined): string => (value === undefined ? "/dev/null" : key);
  const lines = changedLines(before ?? "", after ?? "") ?? [...summary("-", before), ...summary("+", after)];
  return [`--- ${name(before)}`, `+++ ${name(after)}`, ...lines]
    .map((line) => line.split("\t").map(printable).join("\t"))
    .join("\n");
}

/**
 * Whether a difference may show its values, any of which can be a password. A job of CI keeps its output, even if that is a
 * terminal.
 */
export function showsValues({ showValues }: ShowFlag, output: TextOutput, env: Io["env"]): boolean {
  return showValues === true || (output.isTTY === true && !env["CI"]);
}

/** Returns {@link differenceText} as it is printed to an output: in color, or without the values unless {@link showsValues}. */
export function shownDifference(
  options: ShowFlag & { readonly key: string },
  [before, after]: readonly [Value | undefined, Value | undefined],
  output: TextOutput,
  env: Io["env"],
): string {
  if (isSameValue(before, after)) return "";
  if (!showsValues(options, output, env)) return "(add --show-values to see the difference)";
  return differenceText(options.key, before, after).replace(/^[-+@].*/gm, (line) =>
    painted(COLORS[line[0] as keyof typeof COLORS], line, output, env),
  );
}

/** Returns true if two values have the same bytes. Text is compared as UTF-8, as a transaction compares it. */
export function isSameValue(a: Value | undefined, b: Value | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && Buffer.from(a).equals(Buffer.from(b)));
}

/** Returns the hunks of a unified diff. Returns undefined if a value is binary, or if too many lines have changed. */
function changedLines(before: Value, after: Value): string[] | undefined {
  if (typeof before !== "string" || typeof after !== "string") return undefined;
  const patch = structuredPatch("", "", before, after, "", "", { context: 3, maxEditLength: CHANGED_LINES_MAX });
  // Show "No newline at end of file" only if the final newline has changed, because most values have none.
  const hasNewlineChanged = before !== "" && after !== "" && before.endsWith("\n") !== after.endsWith("\n");
  const range = (start: number, count: number): string => `${count === 0 ? start - 1 : start},${count}`;
  return patch?.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${range(oldStart, oldLines)} +${range(newStart, newLines)} @@`,
    ...lines.filter((line) => hasNewlineChanged || !line.startsWith("\\")),
  ]);
}

function summary(sign: "+" | "-", value: Value | undefined): string[] {
  if (value === undefined) return [];
  return [`${sign}(${typeof value === "string" ? "text" : "binary"}, ${countText(Buffer.byteLength(value), "byte")})`];
}

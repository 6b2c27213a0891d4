// Keeps the values of environments out of lists, events, and JSON output, unless the user asks for them.

import type { KvRecord } from "@dister/client";
import { hiddenLines, isEnvironment } from "@dister/model/environment";
import { encoded } from "./value.ts";

export const SHOW_VALUES = [
  "--show-values",
  "Also print the values that are hidden because they may be passwords",
] as const;

export interface ShowFlag {
  readonly showValues?: boolean | undefined;
}

type Pair = Pick<KvRecord, "key" | "value">;

/**
 * Prepares a record or an event for JSON output. If the value contains environment variables, which can be passwords, `value` is
 * replaced by `hidden`, a list that names the variables.
 * @param versions - all versions of the key that are printed together. If any of them contains variables, all are hidden.
 */
export function shownRecord(record: Pair, { showValues }: ShowFlag, versions: readonly Pair[] = [record]) {
  const { value, ...fields } = record;
  const isHidden = !showValues && versions.some((one) => isEnvironment(one.key, one.value));
  return isHidden ? { ...fields, hidden: hiddenLines(record.key, value) } : encoded(record);
}

/** Returns the value of {@link shownRecord} as text. */
export function shownText(record: Pair, flag: ShowFlag, versions?: readonly Pair[]): string {
  const shown = shownRecord(record, flag, versions);
  return "hidden" in shown ? shown.hidden.join(", ") : shown.value;
}

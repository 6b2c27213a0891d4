// The rule for commands that replace a record from their options: an option that is left out drops nothing without `--force`.
// Such a command writes under the condition that the record is still as it has read it.

import { shellQuoted } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import { done, type Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import type { Session } from "./session.ts";

/** A setting of the stored record that the command line leaves out. */
export interface Omission {
  /** For example, `tags`. */
  readonly what: string;
  /** The arguments that keep the setting; undefined if no option sets it. */
  readonly keep?: readonly string[] | undefined;
}

export interface Replacement {
  /** For example, `the role shop`. */
  readonly record: string;
  readonly omissions: readonly Omission[];
  /** How to keep a setting that has no option. */
  readonly otherWay?: string;
}

/** @throws CommandError with the command line that keeps the omitted settings, if there are any. */
export function assertNothingOmitted({ record, omissions, otherWay = "" }: Replacement, { io, argv }: Session): void {
  if (omissions.length === 0) return;
  const words = [...argv, ...omissions.flatMap(({ keep = [] }) => keep)].map(shellQuoted);
  const lines = [
    `${record} has settings that this command leaves out: ${omissions.map(({ what }) => what).join(", ")}. Nothing was changed.`,
    ...(omissions.every(({ keep }) => keep !== undefined)
      ? ["To keep them, run:", `  ${io.command} ${words.join(" ")}`]
      : [`To keep them, ${otherWay}.`]),
    "To drop them, add --force.",
  ];
  throw new CommandError("DISTER_ERR_INVALID", lines.map(printable).join("\n"), EXIT.failed);
}

export function isChangedMeanwhile(error: unknown): boolean {
  return isDisterError(error, "DISTER_ERR_CONFLICT") && error.details["condition"] === "revision";
}

/** Throws an error again, with advice for a user who has never seen a revision. */
export function changedMeanwhile(error: unknown): never {
  if (isChangedMeanwhile(error))
    (error as Error).message =
      "another writer has changed the same record just now, so nothing was changed. Run the command again";
  throw error;
}

/** Returns the reply to a replacement, with a note on what the record no longer has. */
export function replaced(result: unknown, gone: readonly string[]): Reply {
  return { ...done(result), ...(gone.length > 0 && { note: printable(`removed: ${gone.join(", ")}`) }) };
}

/** Names each item that a new list no longer has, such as `tag v2`. A list that is not given is an {@link Omission} instead. */
export function goneItems(noun: string, before: readonly string[], after: readonly string[] | undefined): string[] {
  return before.filter((item) => after?.includes(item) === false).map((item) => `${noun} ${item}`);
}

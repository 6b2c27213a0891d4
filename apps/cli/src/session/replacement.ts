// The rule for commands that replace a record from their options: an option that is left out drops nothing without `--force`.
// Such a command writes under the condition that the record is still as it has read it.

import { argumentsText, type CommandOptions, shownWord } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError, hiddenArguments } from "../terminal/failure.ts";
import { done, type Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import type { Session } from "./session.ts";

/** A setting of the stored record that the command line leaves out. */
export interface Omission {
  /** For example, `tags`. */
  readonly what: string;
  /** The option that keeps the setting; undefined if no option sets it. */
  readonly keep?: CommandOptions | undefined;
}

export interface Replacement {
  /** For example, `the role shop`. */
  readonly record: string;
  readonly omissions: readonly Omission[];
  /** How to keep a setting that has no option. */
  readonly otherWay?: string;
}

/** @throws CommandError with the command line that keeps the omitted settings, if there are any. */
export function assertNothingOmitted({ record, omissions, otherWay = "" }: Replacement, session: Session): void {
  if (omissions.length === 0) return;
  const options = omissions.map(({ keep }) => keep).filter((keep) => keep !== undefined);
  const lines = [
    `${record} has settings that this command leaves out: ${omissions.map(({ what }) => what).join(", ")}. Nothing was changed.`,
    ...(options.length === omissions.length
      ? keepingLines(argumentsText(...options), session)
      : [`To keep them, ${otherWay}.`]),
    "To drop them, add --force.",
  ];
  throw new CommandError("DISTER_ERR_INVALID", lines.map(printable).join("\n"), EXIT.failed);
}

function keepingLines(options: string, { io, argv }: Session): string[] {
  if (hiddenArguments(argv).length > 0) return ["To keep them, add these options:", `  ${options}`];
  const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
  return ["To keep them, run:", `  ${io.command} ${argv.map(shownWord).toSpliced(end, 0, options).join(" ")}`];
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

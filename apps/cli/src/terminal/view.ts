import type { ReplyMetadata } from "@dister/client";
import type { ExitCode } from "./exit-code.ts";
import { type Reply, staleText } from "./output.ts";
import { type Column, formatTable, printable } from "./table.ts";

/** A result in the form of a table, which `--watch` can compare with the next one. */
export interface View {
  /** For programs, as {@link Reply.data}. */
  readonly data: unknown;
  /** One line above the table. */
  readonly heading?: string;
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  /** Lines below the table; they are not compared. */
  readonly below?: readonly string[];
  /** Metadata of the reply. */
  readonly metadata?: ReplyMetadata;
  /** Replaces a table without rows. */
  readonly empty?: string;
  /** Exit code without `--watch`; default: `EXIT.done`. */
  readonly exitCode?: ExitCode;
}

export interface Row {
  /** Identity of the row across updates. */
  readonly key: string;
  /** Raw text; control characters are escaped on output. */
  readonly cells: readonly string[];
  /** The value to compare instead of the cells, without measurements such as latencies. */
  readonly compared?: string;
}

/** Converts a view to a result. */
export function viewReply(view: View): Reply {
  const { data, exitCode, metadata = {} } = view;
  const text = viewText(view);
  return { data, text, metadata, hasStates: true, ...(exitCode === undefined ? {} : { exitCode }) };
}

/** Formats a view, without a final newline. */
export function viewText({ heading, columns, rows, below = [], empty, metadata = {} }: View): string {
  const stale = staleText(metadata);
  const cells = rows.map((row) => row.cells);
  const table = rows.length === 0 && empty !== undefined ? empty : formatTable(columns, cells);
  return [
    ...(heading === undefined ? [] : [printable(heading), ""]),
    table,
    ...(below.length === 0 ? [] : ["", ...below.map(printable)]),
    ...(stale === undefined ? [] : ["", stale]),
  ].join("\n");
}

/** The value that decides whether a row has changed. */
export function comparedText({ cells, compared }: Row): string {
  return compared ?? JSON.stringify(cells);
}

/**
 * The value that decides whether a view has changed: whether it is stale, and its data. Rows with a `compared` value
 * replace the data, which then has measurements.
 */
export function viewSignature({ data, heading, rows, metadata }: View): string {
  const measured = rows.some(({ compared }) => compared !== undefined);
  return JSON.stringify([metadata?.stale === true, measured ? [heading, rows.map(comparedText)] : data]);
}

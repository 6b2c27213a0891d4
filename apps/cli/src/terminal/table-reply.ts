import type { ReplyMetadata } from "@dister/client";
import { type Reply, staleText } from "./output.ts";
import { type Column, formatTable, printable } from "./table.ts";

/** The result of a command that prints a table. Control characters in its texts are escaped on output. */
export interface TableResult {
  /** The result in machine-readable form, which `--json` prints in place of the table; see {@link Reply.data}. */
  readonly data: unknown;
  /** One line above the table. */
  readonly heading?: string;
  readonly columns: readonly Column[];
  readonly rows: readonly (readonly string[])[];
  /** Lines below the table. */
  readonly below?: readonly string[];
  /** Metadata of the reply. If the data is stale, the last line says so. */
  readonly metadata?: ReplyMetadata;
  /** The text to print instead of the table if there are no rows. */
  readonly empty?: string;
}

/** Formats a table with the lines around it. */
export function tableReply({ data, heading, columns, rows, below = [], empty, metadata = {} }: TableResult): Reply {
  const stale = staleText(metadata);
  const lines = [
    ...(heading === undefined ? [] : [printable(heading), ""]),
    rows.length === 0 && empty !== undefined ? empty : formatTable(columns, rows),
    ...(below.length === 0 ? [] : ["", ...below.map(printable)]),
    ...(stale === undefined ? [] : ["", stale]),
  ];
  return { data, text: lines.join("\n"), metadata, hasStates: true };
}

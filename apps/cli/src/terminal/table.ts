import { stripVTControlCharacters } from "node:util";
import { eastAsianWidth } from "get-east-asian-width";

/** A column of a text table. */
export interface Column {
  readonly title: string;
  /** Minimum width in cells of the terminal. */
  readonly width?: number;
  readonly align?: "left" | "right";
}

/** Formats a table: each column is as wide as its widest cell, with `gap` between columns. */
export function formatTable(columns: readonly Column[], rows: readonly (readonly string[])[], gap = "  "): string {
  const lines = [columns.map(({ title }) => title), ...rows.map((row) => row.map(printable))];
  const widths = columns.map(({ width = 0 }, position) =>
    lines.reduce((widest, cells) => Math.max(widest, displayLength(cells[position] ?? "")), width),
  );
  const last = columns.length - 1;
  return lines
    .map((cells) =>
      columns
        .map(({ align = "left" }, position) => {
          const text = cells[position] ?? "";
          if (align === "left" && position === last) return text;
          const space = " ".repeat(widths[position]! - displayLength(text));
          return align === "left" ? text + space : space + text;
        })
        .join(gap),
    )
    .join("\n");
}

/**
 * Escapes control characters as in JSON, so that the text stays on its line and cannot control the terminal. It also escapes the
 * start of `##[…]` and `##vso[…]`, which pipelines take for a command anywhere in a line.
 */
export function printable(text: string): string {
  return text.replace(/[\p{Cc}\p{Bidi_Control}]|#(?=#(?:vso|teamcity)?\[)/gu, (control) => {
    const written = JSON.stringify(control).slice(1, -1);
    // JSON leaves some control characters unescaped, so write those as `\uXXXX`.
    return written === control ? `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}` : written;
  });
}

/** Cuts a text after `count` characters, and marks the cut with an ellipsis. It never splits a surrogate pair. */
export function shortened(text: string, count: number): string {
  let end = 0;
  for (let left = count; left > 0 && end < text.length; left--) end += text.codePointAt(end)! > 0xffff ? 2 : 1;
  return end === text.length ? text : `${text.slice(0, end)}…`;
}

/** Returns how many cells of a terminal a text fills. An East Asian character or an emoji fills two. */
export function displayLength(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  // Combining marks, format characters, and the later letters of a decomposed Korean syllable have no cell of their own.
  const spacing = text.replace(/[\p{Mn}\p{Me}\p{Cf}\u1160-\u11ff]/gu, "");
  let cells = 0;
  for (const char of spacing) cells += eastAsianWidth(char.codePointAt(0)!);
  return cells;
}

type Cell = string | number | null | undefined;

/** Formats a table with plain titles, and a dash in each empty cell. Returns undefined if there are no rows. */
export function simpleTable(titles: readonly string[], rows: readonly (readonly Cell[])[]): string | undefined {
  if (rows.length === 0) return undefined;
  return formatTable(
    titles.map((title) => ({ title })),
    rows.map((row) => row.map((cell) => String(cell ?? "") || "-")),
  );
}

/** Removes colors and tabs from a line of a program's output, because they would be printed as escape codes. */
export function plainLine(line: string): string {
  return stripVTControlCharacters(line).replaceAll("\t", "    ");
}

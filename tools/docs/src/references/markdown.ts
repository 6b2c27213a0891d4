// Writes Markdown that GitHub and VitePress render alike.

import { isDeepStrictEqual } from "node:util";
import { slug } from "github-slugger";

/** The cells of a table row, in Markdown. The first cell is the name of what the row describes. */
export type Row = readonly string[];

/** Text in backticks, and the words that are code without them: options and variables. */
const CODE = /(`[^`]+`|(?<![\w-])--(?:[A-Za-z][\w-]*)?|\$[A-Z_]+)/;

export function code(text: string): string {
  return text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``;
}

/** Converts a description to Markdown. Only its backticks are markup. */
export function prose(description = ""): string {
  const parts = description.split(CODE).map((part, position) => {
    const isCode = position % 2 === 1;
    if (!isCode) return part.replace(/[\\*<[{}~@]/g, "\\$&");
    return part.startsWith("`") ? part : code(part);
  });
  return parts.join("");
}

/** Links to a heading of the same page that consists of code. */
export function linkTo(heading: string): string {
  return `[${code(heading)}](#${slug(heading)})`;
}

/** Joins paragraphs, and leaves out the empty ones. */
export function blocks(...texts: readonly string[]): string {
  return texts.filter((text) => text !== "").join("\n\n");
}

export function fenced(language: string, lines: readonly string[]): string {
  return [`\`\`\`${language}`, ...lines, "```"].join("\n");
}

/** Returns a table without its empty columns, or empty text if there are no rows. */
export function table(header: Row, rows: readonly Row[]): string {
  if (rows.length === 0) return "";
  const isUsed = header.map((_, column) => rows.some((row) => row[column] !== ""));
  const line = (row: Row): string => {
    const cells = row.filter((_, column) => isUsed[column]).map((cell) => cell.replaceAll("|", "\\|"));
    return `| ${cells.join(" | ")} |`;
  };
  return [header, header.map(() => "---"), ...rows].map(line).join("\n");
}

/** Returns a table that only names the rows which another section already has, so that a search finds each row once. */
export function tableBeyond(
  header: Row,
  rows: readonly Row[],
  other: { heading: string; rows: readonly Row[] },
): string {
  const shared = rows.filter((row) => other.rows.some((otherRow) => isDeepStrictEqual(row, otherRow)));
  const own = rows.filter((row) => !shared.includes(row));
  if (shared.length === 0) return table(header, own);
  const names = shared.map(([name]) => name).join(", ");
  return blocks(table(header, own), `It shares the following ${header[0]}s with ${linkTo(other.heading)}: ${names}.`);
}

export function formatNumber(value: number): string {
  return value.toLocaleString("en-US");
}

import { styleText } from "node:util";
import type { Io, TextOutput } from "./io.ts";

const COLORS = {
  passing: "green",
  alive: "green",
  passed: "green",
  "done:": "green",
  failed: "red",
  "failed:": "red",
  "rolled back": "red",
  "rolled back:": "red",
  "alert:": "red",
  "worse:": "red",
  worse: "red",
  "not deployed:": "yellow",
  "suspected:": "yellow",
  "passed:": "green",
  works: "green",
  critical: "red",
  away: "red",
  dead: "red",
  damaged: "red",
  "ERROR:": "red",
  warning: "yellow",
  "warning:": "yellow",
  extended: "yellow",
  returning: "yellow",
  draining: "yellow",
  maintenance: "yellow",
  absent: "red",
  failing: "red",
  problem: "red",
  serving: "green",
  leader: "cyan",
} as const;
/** Matches the words to color, but only at the start of a line or of a table cell. */
const WORDS = new RegExp(`(?<=^| {2})(?:${Object.keys(COLORS).join("|")})(?![\\w.:-])`, "gm");

/** Colors states and errors. */
export function colored(text: string, output: TextOutput, env: Io["env"]): string {
  return text.replace(WORDS, (word) => painted(COLORS[word as keyof typeof COLORS], word, output, env));
}

/** Colors a text for a terminal, unless `NO_COLOR` is set. */
export function painted(
  color: Parameters<typeof styleText>[0],
  text: string,
  { isTTY }: TextOutput,
  env: Io["env"],
): string {
  if (!isTTY || env["NO_COLOR"] || (env["TERM"] ?? "dumb") === "dumb") return text;
  return styleText(color, text, { validateStream: false });
}

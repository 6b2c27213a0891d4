import { isJson } from "./value.ts";

export const FORMATS = ["text", "JSON", "YAML", "dotenv"] as const;
export type Format = (typeof FORMATS)[number];

/** Guesses the format of a value from the extension of its key, or else from its first line that is not a comment. */
export function detectFormat(key: string, text: string): Format {
  if (/\.json$/i.test(key)) return "JSON";
  if (/\.ya?ml$/i.test(key)) return "YAML";
  const start = /^[ \t]*([^\s#].{0,200})/m.exec(text)?.[1] ?? "";
  if (/^(\{\s*("|$)|\[\s*(["{[]|$))/.test(start) || isJson(text)) return "JSON";
  if (/^(export +)?[A-Z_][A-Z\d_]*=(?!=)/.test(start) || /(^|[./])env$/.test(key)) return "dotenv";
  return /^(---|- |[\w.-]+:(\s|$))/.test(start) ? "YAML" : "text";
}

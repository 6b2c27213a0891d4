import type { KvRecord } from "@dister/types";
import { type DiffLine, diffLines } from "./diff.ts";

/** A value for display: bytes as a hex dump, JSON with indentation. */
export function displayOf({ value, encoding }: Pick<KvRecord, "value" | "encoding">) {
  if (encoding === "base64") return { kind: "bytes", text: hexDump(atob(value)) };
  return isJson(value) ? { kind: "JSON", text: indented(value) } : { kind: "text", text: value };
}

/** Compares values as they are displayed; null is a missing key. */
export function diffValues(before: KvRecord | null, after: KvRecord | null): DiffLine[] {
  const linesOf = (record: KvRecord | null) => (record ? displayOf(record).text.split("\n") : []);
  return diffLines(linesOf(before), linesOf(after));
}

export function sizeOf({ value, encoding }: KvRecord): number {
  return encoding === "base64" ? atob(value).length : new TextEncoder().encode(value).length;
}

/** True for an object or a list. */
export function isJson(text: string): boolean {
  try {
    return JSON.parse(text) instanceof Object;
  } catch {
    return false;
  }
}

const DEPTH_MAX = 20;

/** Changes only white space: parsing would round large numbers and reorder fields. */
function indented(json: string): string {
  let depth = 0;
  const newline = (): string => `\n${"  ".repeat(Math.min(depth, DEPTH_MAX))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    const step = Number(token === "{" || token === "[") - Number(token === "}" || token === "]");
    depth += step;
    if (step > 0 || token === ",") return token + newline();
    if (step < 0) return newline() + token;
    return token === ":" ? ": " : token.trim();
  });
}

function hexDump(bytes: string): string {
  const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, "0");
  const lines = (bytes.match(/.{1,8}/gs) ?? []).map((line, n) => {
    const pairs = line.replace(/./gs, (byte) => `${hex(byte.charCodeAt(0), 2)} `);
    return `${hex(n * 8, 5)}  ${pairs.padEnd(25)}${line.replace(/[^ -~]/g, ".")}`;
  });
  return lines.join("\n");
}

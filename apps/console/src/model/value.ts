import type { KvRecord, Value } from "@dister/client";
import { type DiffLine, diffLines } from "./diff.ts";

/** A value for display: bytes as a hex dump, JSON with indentation. */
export function displayOf({ value }: Pick<KvRecord, "value">) {
  if (typeof value !== "string") return { kind: "bytes", text: hexDump(binaryText(value)) };
  return isJson(value) ? { kind: "JSON", text: indented(value) } : { kind: "text", text: value };
}

/** Compares values as they are displayed; null is a missing key. */
export function diffValues(before: KvRecord | null, after: KvRecord | null): DiffLine[] {
  const linesOf = (record: KvRecord | null) => (record ? displayOf(record).text.split("\n") : []);
  return diffLines(linesOf(before), linesOf(after));
}

export function sizeOf({ value }: KvRecord): number {
  return (typeof value === "string" ? new TextEncoder().encode(value) : value).length;
}

/** A value for a text field: bytes in base64. */
export function editableText(value: Value): string {
  return typeof value === "string" ? value : btoa(binaryText(value));
}

/** The opposite of {@link editableText}, for a value of the same kind as `before`. */
export function editedValue(text: string, before: Value): Value {
  if (typeof before !== "string") return Uint8Array.from(atob(text), (byte) => byte.charCodeAt(0));
  // A text area converts all line ends to line feeds.
  return before.includes("\r\n") ? text.replace(/\r?\n/g, "\r\n") : text;
}

/** One character for each byte. */
function binaryText(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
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

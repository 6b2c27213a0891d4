import type { KvRecord, Value } from "@dister/client";
import { toBase64 } from "@dister/model/text";

/** A value for display: bytes as a hex dump, JSON with indentation. */
export function displayText(value: Value): string {
  if (typeof value !== "string") return hexDump(value);
  return isJson(value) ? indented(value) : value;
}

/** A change of a key, with its values before and after. A value is undefined if the key does not exist at that point. */
export interface Change {
  readonly name: string;
  readonly before?: Value | undefined;
  readonly after: Value | undefined;
}

export function sizeOf({ value }: Pick<KvRecord, "value">): number {
  return (typeof value === "string" ? new TextEncoder().encode(value) : value).length;
}

/** Returns the value of a key as the editor has it: a text with line feeds as its line ends, or bytes in base64. */
export function editableText(value: Value): string {
  return typeof value === "string" ? value.replace(/\r\n?/g, "\n") : toBase64(value);
}

/** Returns true if a text is a JSON object or array. */
export function isJson(text: string): boolean {
  try {
    return JSON.parse(text) instanceof Object;
  } catch {
    return false;
  }
}

const DEPTH_MAX = 20;

/** Indents JSON by changing only its white space. Parsing it would round large numbers and reorder fields. */
function indented(json: string): string {
  let depth = 0;
  const newline = (): string => `\n${"  ".repeat(Math.min(depth, DEPTH_MAX))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"?|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    const step = Number(token === "{" || token === "[") - Number(token === "}" || token === "]");
    depth += step;
    if (step > 0 || token === ",") return token + newline();
    if (step < 0) return newline() + token;
    return token === ":" ? ": " : token.trim();
  });
}

function hexDump(value: Uint8Array): string {
  const bytes = Array.from(value, (byte) => String.fromCharCode(byte)).join("");
  const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, "0");
  const lines = (bytes.match(/.{1,8}/gs) ?? []).map((line, n) => {
    const pairs = line.replace(/./gs, (byte) => `${hex(byte.charCodeAt(0), 2)} `);
    return `${hex(n * 8, 5)}  ${pairs.padEnd(25)}${line.replace(/[^ -~]/g, ".")}`;
  });
  return lines.join("\n");
}

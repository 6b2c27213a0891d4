// Splits a text in HCL 1 into tokens. Every pattern is sticky and never goes back, so the time is linear in the length of the text.

export type Token = { readonly offset: number } & (
  | { readonly kind: "name" | "string"; readonly value: string }
  | { readonly kind: "literal"; readonly value: number | boolean | string }
  | { readonly kind: "{" | "}" | "[" | "]" | "=" | "," | "end" }
);

/** A token, and the offset of the text after it. */
type Scanned = readonly [token: Token, end: number];

const SPACE_OR_COMMENT = /\s+|(?:#|\/\/)[^\n]*/y;
const NAME = /[\p{L}_][\p{L}\p{Nd}_.-]*/uy;
/** Includes the letters and dots behind the digits, so that `10s` and `10.0.0.1` are refused as a whole. */
const NUMBER_LIKE = /-?[\d.][\w.+-]*/y;
const HEREDOC = /<<(-?)(\w+)\n/y;
const PLAIN_TEXT = /[^"\\$\n]+|\$(?!\{)/y;
const ESCAPE =
  /\\(?:([abfnrtv\\"])|x([0-7][\da-fA-F])|([01][0-7]{2})|u([\da-fA-F]{4})|U(00(?:0[\da-fA-F]|10)[\da-fA-F]{4}))/y;
const ESCAPED: Readonly<Record<string, string>> = { a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };

/** A fault at an offset of the text. Its message quotes no value, because a value can be a password. */
export class HclFault extends Error {
  readonly offset: number;

  constructor(offset: number, problem: string) {
    super(problem);
    this.offset = offset;
  }
}

/** Returns the first token at or after `from`. @param text - its lines end with a line feed. */
export function nextToken(text: string, from: number): Scanned {
  const offset = afterSpace(text, from);
  const first = text[offset];
  if (first === undefined) return [{ kind: "end", offset }, offset];
  if ("{}[]=,".includes(first)) return [{ kind: first as "{", offset }, offset + 1];
  if (first === '"') return quotedString(text, offset);
  if (first === "<") return heredoc(text, offset);
  const [name] = matchAt(NAME, text, offset) ?? [];
  if (name === "true" || name === "false")
    return [{ kind: "literal", value: name === "true", offset }, offset + name.length];
  if (name !== undefined) return [{ kind: "name", value: name, offset }, offset + name.length];
  const [digits] = matchAt(NUMBER_LIKE, text, offset) ?? [];
  if (digits === undefined) throw new HclFault(offset, `unexpected character ${JSON.stringify(first)}`);
  const value = numberOf(digits);
  if (!Number.isFinite(value)) throw new HclFault(offset, "expected a number, or a text in double quotes");
  return [{ kind: "literal", value, offset }, offset + digits.length];
}

function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | null {
  pattern.lastIndex = offset;
  return pattern.exec(text);
}

function afterSpace(text: string, from: number): number {
  let offset = from;
  for (;;) {
    if (text.startsWith("/*", offset)) {
      const end = text.indexOf("*/", offset + 2);
      if (end < 0) throw new HclFault(offset, "a comment is not closed");
      offset = end + 2;
    } else if (matchAt(SPACE_OR_COMMENT, text, offset) !== null) offset = SPACE_OR_COMMENT.lastIndex;
    else return offset;
  }
}

/** As in Go, an integer with a leading zero is octal. */
function numberOf(text: string): number {
  if (text.startsWith("-")) return -numberOf(text.slice(1));
  return Number(/^0\d+$/.test(text) ? `0o${text}` : text);
}

function quotedString(text: string, offset: number): Scanned {
  let value = "";
  let at = offset + 1;
  while (text[at] !== '"') {
    if (text[at] === "\\") {
      const sequence = matchAt(ESCAPE, text, at);
      if (sequence === null) throw new HclFault(at, "unknown escape in a text. Write a backslash as \\\\");
      value += unescaped(sequence);
      at += sequence[0].length;
    } else {
      const part = matchAt(PLAIN_TEXT, text, at)?.[0] ?? interpolation(text, at);
      if (part === undefined) throw new HclFault(offset, "a text is not closed");
      value += part;
      at += part.length;
    }
  }
  return [{ kind: "string", value, offset }, at + 1];
}

function unescaped([, letter, byte, octal, short, long]: RegExpExecArray): string {
  if (letter !== undefined) return ESCAPED[letter] ?? letter;
  return String.fromCodePoint(Number(octal === undefined ? `0x${byte ?? short ?? long}` : `0o${octal}`));
}

/** Returns the `${…}` at an offset. Consul evaluates none, and keeps the quotes and backslashes in it, as a script needs them. */
function interpolation(text: string, offset: number): string | undefined {
  if (!text.startsWith("${", offset)) return undefined;
  let depth = 0;
  for (let at = offset + 1; at < text.length; at++) {
    if (text[at] === "{") depth++;
    if (text[at] === "}" && --depth === 0) return text.slice(offset, at + 1);
  }
  return undefined;
}

function heredoc(text: string, offset: number): Scanned {
  const [head, isIndented, marker] = matchAt(HEREDOC, text, offset) ?? [];
  if (head === undefined) throw new HclFault(offset, "expected a marker such as <<EOF at the end of the line");
  const lines: string[] = [];
  for (let start = offset + head.length; start < text.length;) {
    const lineFeed = text.indexOf("\n", start);
    const end = lineFeed < 0 ? text.length : lineFeed;
    const line = text.slice(start, end);
    if (line.trimStart() === marker) {
      // With `<<-`, the indentation of the closing marker is removed, provided that all lines have it.
      const indent = line.slice(0, -marker.length);
      const cut = isIndented && lines.every((one) => one.startsWith(indent)) ? indent.length : 0;
      return [{ kind: "literal", value: lines.map((one) => `${one.slice(cut)}\n`).join(""), offset }, end];
    }
    lines.push(line);
    start = end + 1;
  }
  throw new HclFault(offset, "a text is not closed by its marker");
}

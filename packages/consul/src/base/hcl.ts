// Parses HCL 1, the language of Consul's files and policies. It has literals, lists, and blocks, and no expressions.

import { bytesText, invalidFile, lineAt } from "@dister/model/text";
import { LIMITS } from "@dister/types";
import { HclFault, nextToken, type Token } from "./hcl-tokens.ts";

/**
 * Returns the settings in a text, in the form in which Consul also takes them as JSON. The blocks of one name become a list of
 * objects, and each label adds a level: `key "a" { b = 1 }` is `{ key: [{ a: [{ b: 1 }] }] }`.
 * @param text - its lines end with a line feed.
 * @param file - its name in errors.
 * @throws DisterError `DISTER_ERR_INVALID` with the line, also for a value that is set twice.
 */
export function parseHcl(text: string, file: string): Record<string, unknown> {
  if (Buffer.byteLength(text) > LIMITS.hclBytesMax)
    throw invalidFile(file, `it has more than ${bytesText(LIMITS.hclBytesMax)}. Split it`);
  try {
    return new Parser(text).body("end", 0);
  } catch (error) {
    if (!(error instanceof HclFault)) throw error;
    throw invalidFile(file, `invalid HCL in line ${lineAt(text, error.offset)}: ${error.message}`);
  }
}

/** The part of a name that an error shows. */
const NAME_CHARS_MAX = 100;

/** A recursive descent, which looks one token ahead. */
class Parser {
  readonly #text: string;
  #token: Token;
  #end: number;

  constructor(text: string) {
    this.#text = text;
    [this.#token, this.#end] = nextToken(text, 0);
  }

  /** Reads attributes and blocks, and then the token that closes them. */
  body(closing: "}" | "end", depth: number): Record<string, unknown> {
    const attributes = new Map<string, unknown>();
    const blocks = new Map<string, object[]>();
    while (!this.#skip(closing)) {
      const { offset } = this.#token;
      const name = this.#name(closing === "}" ? "a name, or }" : "a name");
      const isAttribute = this.#skip("=") && this.#token.kind !== "{";
      if (attributes.has(name) || (isAttribute && blocks.has(name)))
        throw new HclFault(offset, `${JSON.stringify(name.slice(0, NAME_CHARS_MAX))} is set twice`);
      if (isAttribute) attributes.set(name, this.#value(depth));
      else blocks.getOrInsert(name, []).push(this.#block(depth + 1));
      this.#skip(",");
    }
    return Object.fromEntries([...attributes, ...blocks]);
  }

  /** Reads the labels and the body of a block. */
  #block(depth: number): object {
    this.#assertDepth(depth);
    if (this.#skip("{")) return this.body("}", depth);
    return { [this.#name("= or {")]: [this.#block(depth + 1)] };
  }

  #value(depth: number): unknown {
    const token = this.#token;
    if (token.kind === "{") return this.#block(depth + 1);
    if (this.#skip("[")) return this.#list(depth + 1);
    if (token.kind !== "string" && token.kind !== "literal")
      throw this.#unexpected("a value, such as a text in double quotes");
    this.#advance();
    return token.value;
  }

  #list(depth: number): unknown[] {
    this.#assertDepth(depth);
    const values: unknown[] = [];
    while (!this.#skip("]")) {
      values.push(this.#value(depth));
      if (!this.#skip(",") && this.#token.kind !== "]") throw this.#unexpected("a comma, or ]");
    }
    return values;
  }

  #name(expected: string): string {
    const token = this.#token;
    if (token.kind !== "name" && token.kind !== "string") throw this.#unexpected(expected);
    this.#advance();
    return token.value;
  }

  /** Moves past the token if it has this kind, and returns whether it had. */
  #skip(kind: Token["kind"]): boolean {
    if (this.#token.kind !== kind) return false;
    this.#advance();
    return true;
  }

  #advance(): void {
    [this.#token, this.#end] = nextToken(this.#text, this.#end);
  }

  #assertDepth(depth: number): void {
    if (depth > LIMITS.jsonDepthMax)
      throw new HclFault(this.#token.offset, `more than ${LIMITS.jsonDepthMax} levels of blocks and lists`);
  }

  #unexpected(expected: string): HclFault {
    const { kind, offset } = this.#token;
    return new HclFault(offset, `expected ${expected}${kind === "end" ? ", but the file ends" : ""}`);
  }
}

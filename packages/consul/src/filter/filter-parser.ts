import { ConsulError, unsupported } from "../base/errors.ts";

/** One test of a field, such as `"a" not in Tags`. */
export interface Comparison {
  readonly type: "==" | "contains" | "is empty";
  readonly isNegated: boolean;
  readonly path: readonly string[];
  readonly value: string;
}

export type Expression =
  | Comparison
  | { readonly type: "not"; readonly operand: Expression }
  | { readonly type: "and" | "or"; readonly operands: readonly Expression[] };

const NAME = /[a-zA-Z]\w*/y;
const NUMBER = /-?\d+(?:\.\d+)?/y;
const QUOTED = /"(?:[^"\\]|\\.)*"|`[^`]*`/y;
const SPACE = /\s*/y;

export function invalidFilter(reason: string): ConsulError {
  return new ConsulError(500, `Failed to create boolean expression evaluator: ${reason}`);
}

/**
 * Parses an expression of Consul's `filter` language in one pass. The caller limits the length, which also limits the recursion
 * depth.
 */
export class FilterParser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** @throws ConsulError with the position of the first mistake. */
  parse(): Expression {
    const expression = this.#or();
    if (this.#text.slice(this.#at).trim() !== "") throw this.#expected('"and", "or", or the end');
    return expression;
  }

  /** Parses both `or` and `and` in one method, so that each level of parentheses uses few stack frames. */
  #or(): Expression {
    const alternatives: Expression[] = [];
    do {
      const operands = [this.#operand()];
      while (this.#takes("and")) operands.push(this.#operand());
      alternatives.push(joined("and", operands));
    } while (this.#takes("or"));
    return joined("or", alternatives);
  }

  #operand(): Expression {
    if (this.#takes("not")) return { type: "not", operand: this.#operand() };
    if (!this.#takes("(")) return this.#comparison();
    const expression = this.#or();
    this.#require(")");
    return expression;
  }

  #comparison(): Comparison {
    const path = this.#term();
    for (const operator of ["==", "!="]) {
      if (this.#takes(operator)) return { type: "==", isNegated: operator === "!=", path, value: this.#value() };
    }
    const isState = this.#takes("is");
    const isNegated = this.#takes("not");
    if (isState) {
      this.#require("empty");
      return { type: "is empty", isNegated, path, value: "" };
    }
    if (this.#takes("contains")) return { type: "contains", isNegated, path, value: this.#value() };
    if (this.#takes("in")) return { type: "contains", isNegated, path: this.#term(), value: path.join(".") };
    // Regular expressions are refused, because a short pattern can block the event loop, even in an engine with linear time.
    if (this.#takes("matches")) throw unsupported('The operator "matches" of ?filter', 'use "contains" or "=="');
    throw this.#expected('"==", "!=", "in", "contains", or "is empty"');
  }

  #value(): string {
    return this.#term().join(".");
  }

  /** Parses a selector and returns its parts. A literal is returned as a single part. */
  #term(): string[] {
    this.#match(SPACE);
    const literal = this.#match(NUMBER) ?? this.#quoted();
    if (literal !== undefined) return [literal];
    const path = [this.#name()];
    for (;;) {
      if (this.#takes(".")) path.push(this.#name());
      else if (this.#takes("[")) {
        path.push(this.#value());
        this.#require("]");
      } else return path;
    }
  }

  #name(): string {
    const name = this.#match(NAME);
    if (name === undefined) throw this.#expected("a selector or a value");
    return name;
  }

  #quoted(): string | undefined {
    const text = this.#match(QUOTED);
    try {
      return text?.startsWith('"') ? (JSON.parse(text) as string) : text?.slice(1, -1);
    } catch {
      throw this.#expected("a string with the escapes of JSON");
    }
  }

  /** If the next token is the given symbol or whole word, skips it and returns true. */
  #takes(token: string): boolean {
    this.#match(SPACE);
    const start = this.#at;
    const isNext = (this.#match(NAME) ?? this.#text.slice(start, start + token.length)) === token;
    this.#at = isNext ? start + token.length : start;
    return isNext;
  }

  #require(token: string): void {
    if (!this.#takes(token)) throw this.#expected(`"${token}"`);
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const [text] = pattern.exec(this.#text) ?? [];
    this.#at += text?.length ?? 0;
    return text;
  }

  #expected(what: string): ConsulError {
    return invalidFilter(`at character ${this.#at + 1}: expected ${what}`);
  }
}

function joined(type: "and" | "or", operands: readonly Expression[]): Expression {
  return operands.length === 1 ? operands[0]! : { type, operands };
}

import { LIMITS } from "@dister/types";
import { unsupported } from "../base/errors.ts";
import type { ConsulCall } from "../calls/call.ts";
import { booleanOf } from "../calls/route.ts";
import { type Comparison, type Expression, FilterParser, invalidFilter } from "./filter-parser.ts";
import { ANY_KEY, type Selectors } from "./selectors.ts";

type Test = (value: unknown) => boolean;

/**
 * The filter lets the server pause after this many steps (visited fields, characters, and list elements). They take about as long
 * as encoding one element of a reply.
 */
const PAUSE_STEPS = 200;

/** Applies the query parameter `filter` of one request to the elements of a reply. */
export class Filter {
  readonly #test: Test | undefined;
  #steps = 0;

  /** @throws ConsulError for an expression that is invalid for these selectors. */
  constructor({ query }: Pick<ConsulCall, "query">, selectors: Selectors) {
    const text = query.get("filter") ?? "";
    const max = LIMITS.consulFilterCharsMax;
    if (text.length > max) throw unsupported(`A filter of more than ${max} characters`);
    this.#test = text === "" ? undefined : this.#compile(new FilterParser(text).parse(), selectors);
  }

  /**
   * Yields the matching elements of all items, in small lists. Empty lists are yielded in between, so that the server can pause.
   * @param viewOf - returns the object to test, for an element that is not itself part of the reply.
   */
  *select<Item, Element>(
    items: Iterable<Item>,
    elementsOf: (item: Item) => readonly Element[],
    viewOf: (element: Element) => unknown = (element) => element,
  ): Generator<readonly Element[]> {
    for (const item of items) {
      const elements = elementsOf(item);
      if (this.#test === undefined || elements.length === 0) {
        yield elements;
        continue;
      }
      for (const element of elements) {
        yield this.#test(viewOf(element)) ? [element] : [];
        for (; this.#steps >= PAUSE_STEPS; this.#steps -= PAUSE_STEPS) yield [];
      }
    }
  }

  #compile(expression: Expression, selectors: Selectors): Test {
    if ("path" in expression) return this.#descend(expression, selectors, expression.path);
    if (expression.type === "not") {
      const test = this.#compile(expression.operand, selectors);
      return (value) => {
        this.#steps++;
        return !test(value);
      };
    }
    const tests = expression.operands.map((operand) => this.#compile(operand, selectors));
    const method = expression.type === "and" ? "every" : "some";
    return (value) => tests[method]((test) => test(value));
  }

  /**
   * Compiles one comparison of a filter into a test, by descending through the nested fields that the comparison names. Two rules
   * follow Consul: a list matches if any of its elements does, even for `!=`; and if a map lacks the named key, only negated
   * comparisons match.
   */
  #descend(comparison: Comparison, selectors: Selectors, [field, ...rest]: readonly string[]): Test {
    if (field === undefined) {
      const test = testOf(comparison, selectors);
      return (value) => {
        this.#steps += 1 + sizeOf(value);
        return test(value) !== comparison.isNegated;
      };
    }
    if (isList(selectors)) {
      const test = this.#descend(comparison, selectors[0], [field, ...rest]);
      return (value) => (value as unknown[]).some(test);
    }
    const inner = fieldOf(selectors, isMap(selectors) ? ANY_KEY : field) as Selectors | undefined;
    if (inner === undefined) throw invalidFilter(`Selector "${comparison.path.join(".")}" is not valid`);
    const test = this.#descend(comparison, inner, rest);
    const empty = isMap(selectors) ? undefined : emptyOf(inner);
    return (value) => {
      this.#steps++;
      const found = fieldOf(value, field) ?? empty;
      return found === undefined ? comparison.isNegated : test(found);
    };
  }
}

/** The test of a selected field, without its negation. */
function testOf({ type, path, value: text }: Comparison, selectors: Selectors): Test {
  const isTexts = isList(selectors) && selectors[0] === "";
  if (type === "is empty" && (isList(selectors) || isMap(selectors))) return (value) => sizeOf(value) === 0;
  if (type === "contains" && isMap(selectors)) return (value) => fieldOf(value, text) !== undefined;
  if (type === "contains" && (isTexts || selectors === ""))
    return (value) => (value as string | string[]).includes(text);
  if (type !== "==" || typeof selectors === "object")
    throw invalidFilter(`Invalid match operator "${type}" for selector "${path.join(".")}"`);
  const integer = /^-?\d+$/.test(text) ? Number(text) : undefined;
  const expected = selectors === "" ? text : selectors === 0 ? integer : booleanOf(text);
  if (expected === undefined) throw invalidFilter(`Failed to coerce value "${text}" for selector "${path.join(".")}"`);
  return (value) => value === expected;
}

function isList(selectors: Selectors): selectors is readonly [Selectors] {
  return Array.isArray(selectors);
}

function isMap(selectors: Selectors): boolean {
  return fieldOf(selectors, ANY_KEY) !== undefined;
}

/** Returns the value that a field is assumed to have if a reply omits it. */
function emptyOf(selectors: Selectors): unknown {
  if (isList(selectors)) return [];
  return typeof selectors === "object" ? {} : selectors;
}

function fieldOf(value: unknown, name: string): unknown {
  const has = typeof value === "object" && value !== null && Object.hasOwn(value, name);
  return has ? (value as Record<string, unknown>)[name] : undefined;
}

function sizeOf(value: unknown): number {
  return typeof value === "string" || Array.isArray(value) ? value.length : Object.keys(value as object).length;
}

// The depth of a JSON text and its numbers of values and fields determine the time and memory that parsing and validating take.

import { DisterError } from "../base/errors.ts";
import { LIMITS } from "../base/limits.ts";
import { KEYS_BODY } from "./operation.ts";

/** No valid object has more fields than a batch of keys. Parsing, listing, or copying a far larger one is slow. */
const FIELDS_MAX = KEYS_BODY.valuesMax!;

/** Checks a JSON text before it is parsed. @throws DisterError `DISTER_ERR_BODY`. */
export function assertJsonShape(text: string, valuesMax: number): void {
  const { values, depth, fields } = jsonShapeOf(text, valuesMax);
  if (depth > LIMITS.jsonDepthMax) throw bodyError(`it has more than ${LIMITS.jsonDepthMax} levels`);
  if (values > valuesMax) throw bodyError(`it has more than ${valuesMax} values`);
  if (fields > FIELDS_MAX) throw bodyError(`it has an object with more than ${FIELDS_MAX} fields`);
}

/**
 * Counts the values of a JSON text, and stops as soon as the count or the depth exceeds its limit. `depth` is the depth at that
 * point, and `fields` is the size of the largest object. Syntax errors are left to the parser.
 */
export function jsonShapeOf(text: string, valuesMax: number): { values: number; depth: number; fields: number } {
  let depth = 0;
  let values = 1;
  let fields = 0;
  const fieldsAtDepth = [0];
  for (let at = 0; at < text.length && values <= valuesMax && depth <= LIMITS.jsonDepthMax; at++) {
    const char = text[at];
    if (char === '"') at = closingQuote(text, at);
    else if (char === ",") values++;
    else if (char === ":" && depth > 0) fields = Math.max(fields, ++fieldsAtDepth[depth]!);
    else if (char === "]" || char === "}") depth--;
    else if (char === "[" || char === "{") {
      values++;
      fieldsAtDepth[++depth] = 0;
    }
  }
  return { values, depth, fields };
}

/** Returns the position of the quote that ends a JSON string, or the length of the text if the string does not end. */
function closingQuote(text: string, opening: number): number {
  for (let at = text.indexOf('"', opening + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === "\\") backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

function bodyError(reason: string): DisterError {
  return new DisterError("DISTER_ERR_BODY", { reason });
}

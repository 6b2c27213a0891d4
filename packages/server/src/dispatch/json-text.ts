import { isUtf8 } from "node:buffer";
import { DisterError, LIMITS } from "@dister/types/internal";
import { type BodyLimits, KEYS_BODY } from "@dister/types/internal/api";
import { asBuffer } from "@dister/types/internal/system";

/** In a JSON text up to this length, the values are not counted, because the text is too short to matter. */
const UNCOUNTED_CHARS_MAX = 1024;
/** No valid object has more fields than a batch of keys. Parsing, listing, or copying a far larger one is slow. */
const FIELDS_MAX = KEYS_BODY.valuesMax!;
/** Has room for the query of a forwarded request with its head, and for the votes of an agent. */
const FROM_NODE: BodyLimits = { bytesMax: 2 * LIMITS.httpBodyBytesMax, valuesMax: 2 * FIELDS_MAX };

/**
 * Decodes UTF-8 strictly, because replacing invalid bytes with U+FFFD would change the data.
 * @throws DisterError `DISTER_ERR_BODY` for invalid bytes.
 */
export function decodeUtf8(bytes: Uint8Array): string {
  if (!isUtf8(bytes)) throw bodyError("it is not UTF-8");
  return asBuffer(bytes).toString();
}

/**
 * Parses JSON after checking its depth and its numbers of values and fields, which determine the time and memory that parsing takes.
 * @throws DisterError `DISTER_ERR_BODY`. The message does not quote the text, which can include secrets.
 */
export function parseJson(text: string, { valuesMax = 0 }: BodyLimits): unknown {
  if (text === "") throw bodyError("it is empty");
  const { values, depth, fields } = shapeOf(text, valuesMax);
  if (depth > LIMITS.jsonDepthMax) throw bodyError(`it has more than ${LIMITS.jsonDepthMax} levels`);
  if (values > valuesMax) throw bodyError(`it has more than ${valuesMax} values`);
  if (fields > FIELDS_MAX) throw bodyError(`it has an object with more than ${FIELDS_MAX} fields`);
  try {
    return JSON.parse(text);
  } catch {
    throw bodyError("it is not valid JSON");
  }
}

/**
 * Parses JSON that any node of the group can send, also a client node. A frame can hold millions of values, and parsing
 * those would take seconds.
 * @throws DisterError `DISTER_ERR_BODY`.
 */
export function parseNodeJson(bytes: Uint8Array): unknown {
  if (bytes.length > FROM_NODE.bytesMax) throw bodyError(`it has more than ${FROM_NODE.bytesMax} bytes`);
  return parseJson(decodeUtf8(bytes), FROM_NODE);
}

/** Returns an upper bound for the number of values in a JSON text. With long strings, this is far lower than the size suggests. */
export function countValues(json: string | Uint8Array, { valuesMax = 0 }: BodyLimits): number {
  if (json.length <= UNCOUNTED_CHARS_MAX || valuesMax === 0) return valuesMax;
  const text = typeof json === "string" ? json : asBuffer(json).toString("latin1");
  return shapeOf(text, valuesMax).values;
}

/**
 * Counts the values of a JSON text, and stops as soon as the count or the depth exceeds its limit. `depth` is the depth at that
 * point, and `fields` is the size of the largest object. Syntax errors are left to the parser.
 */
function shapeOf(text: string, valuesMax: number): { values: number; depth: number; fields: number } {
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

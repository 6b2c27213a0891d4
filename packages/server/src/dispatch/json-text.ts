import { isUtf8 } from "node:buffer";
import { DisterError } from "@dister/types";
import type { BodyLimits } from "@dister/types/internal/api";
import { asBuffer } from "@dister/types/internal/platform";
import { assertJsonShape, jsonShapeOf } from "@dister/types/internal/schemas";

/** In a JSON text up to this length, the values are not counted, because the text is too short to matter. */
const UNCOUNTED_CHARS_MAX = 1024;

/**
 * Decodes UTF-8 strictly, because replacing invalid bytes with U+FFFD would change the data.
 * @throws DisterError `DISTER_ERR_BODY` for invalid bytes.
 */
export function decodeUtf8(bytes: Uint8Array): string {
  if (!isUtf8(bytes)) throw bodyError("it is not UTF-8");
  return asBuffer(bytes).toString();
}

/**
 * Parses JSON after {@link assertJsonShape}.
 * @throws DisterError `DISTER_ERR_BODY`. The message does not quote the text, which can include secrets.
 */
export function parseJson(text: string, { valuesMax = 0 }: BodyLimits): unknown {
  if (text === "") throw bodyError("it is empty");
  assertJsonShape(text, valuesMax);
  try {
    return JSON.parse(text);
  } catch {
    throw bodyError("it is not valid JSON");
  }
}

/** Returns an upper bound for the number of values in a JSON text. With long strings, this is far lower than the size suggests. */
export function countValues(json: string | Uint8Array, { valuesMax = 0 }: BodyLimits): number {
  if (json.length <= UNCOUNTED_CHARS_MAX || valuesMax === 0) return valuesMax;
  const text = typeof json === "string" ? json : asBuffer(json).toString("latin1");
  return jsonShapeOf(text, valuesMax).values;
}

function bodyError(reason: string): DisterError {
  return new DisterError("DISTER_ERR_BODY", { reason });
}

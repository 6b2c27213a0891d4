import { DisterError, LIMITS } from "@dister/types";
import { type BodyLimits, KEYS_BODY } from "@dister/types/internal/api";
import { assertJsonShape } from "@dister/types/internal/schemas";

/**
 * The limits for JSON that any node of the group can send, also a client node. They have room for the query of a forwarded request
 * with its head, and for the votes of an agent. A frame can hold millions of values, and parsing those would take seconds.
 */
export const NODE_JSON: Required<BodyLimits> = {
  bytesMax: 2 * LIMITS.httpBodyBytesMax,
  valuesMax: 2 * KEYS_BODY.valuesMax!,
};

const UTF8 = new TextDecoder("utf-8", { fatal: true });

/** Parses JSON from another node. @throws DisterError `DISTER_ERR_MESSAGE`. */
export function parseNodeJson(bytes: Uint8Array, limits?: Required<BodyLimits>): unknown {
  if (limits !== undefined && bytes.length > limits.bytesMax)
    throw new DisterError("DISTER_ERR_MESSAGE", { reason: `a call has more than ${limits.bytesMax} bytes` });
  try {
    const text = UTF8.decode(bytes);
    if (limits !== undefined) assertJsonShape(text, limits.valuesMax);
    return JSON.parse(text);
  } catch (cause) {
    const reason = "the body of a call is not valid JSON, or is too large";
    throw new DisterError("DISTER_ERR_MESSAGE", { reason }, { cause });
  }
}

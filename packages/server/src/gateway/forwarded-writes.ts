import { DisterError, type ErrorCode, type ErrorDetails } from "@dister/types";

/** Log index of a forwarded command, or the error of the leader. */
type Result = number | { readonly code: ErrorCode; readonly message: string; readonly details: ErrorDetails };

const LENGTH_BYTES = 4;

/** Encodes a batch of commands for the leader. Each payload is preceded by its length in four bytes. */
export function encodeBatch(payloads: readonly Uint8Array[]): Uint8Array {
  const bytes = payloads.reduce((sum, { length }) => sum + LENGTH_BYTES + length, 0);
  const body = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const payload of payloads) {
    at = body.writeUInt32BE(payload.length, at);
    body.set(payload, at);
    at += payload.length;
  }
  return body;
}

/**
 * Returns the payloads, as views of one copy of the body.
 * @throws DisterError `DISTER_ERR_MESSAGE` if a payload is incomplete.
 */
export function decodeBatch(received: Uint8Array): Buffer[] {
  const body = Buffer.from(received);
  const payloads: Buffer[] = [];
  for (let at = 0; at < body.length;) {
    const end = at + LENGTH_BYTES <= body.length ? at + LENGTH_BYTES + body.readUInt32BE(at) : Number.POSITIVE_INFINITY;
    if (end > body.length) throw new DisterError("DISTER_ERR_MESSAGE", { reason: "a forwarded write is incomplete" });
    payloads.push(body.subarray(at + LENGTH_BYTES, end));
    at = end;
  }
  return payloads;
}

export function encodeResults(results: readonly (number | DisterError)[]): Uint8Array {
  const plain = results.map((result): Result => {
    if (typeof result === "number") return result;
    const { code, message, details } = result;
    return { code, message, details };
  });
  return Buffer.from(JSON.stringify(plain));
}

export function decodeResults(body: Uint8Array): (number | DisterError)[] {
  const results: Result[] = JSON.parse(Buffer.from(body).toString());
  return results.map((result) =>
    typeof result === "number" ? result : new DisterError(result.code, result.details, { message: result.message }),
  );
}

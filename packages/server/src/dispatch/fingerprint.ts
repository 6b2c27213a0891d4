import { createHash } from "node:crypto";
import { compareText, parseRequestId } from "@dister/model";

/** A fingerprint detects a caller's mistake with its own key, so it need not resist a search for collisions. */
const FINGERPRINT_BYTES = 6;

/** Returns true for an id that a caller has chosen. Numbered ids are generated, and never reused. */
export function needsFingerprint(requestId: string | undefined): boolean {
  return requestId !== undefined && parseRequestId(requestId).number === 0;
}

/**
 * Returns a hash of what a caller has sent, which tells a retry from another request with the same id. Commands cannot be compared
 * instead, because each node completes them in its own way.
 * @param body - a JSON value, or the bytes of an operation that takes raw bytes.
 */
export function fingerprintOf(operation: string, query: unknown, body: unknown): number {
  // The time to wait is no argument, because a retry shortens it.
  const parameters = { ...(query as object), waitMs: undefined };
  return createHash("sha256")
    .update(JSON.stringify([operation, parameters], withSortedFields))
    .update(body instanceof Uint8Array ? body : JSON.stringify(body ?? null, withSortedFields))
    .digest()
    .readUIntBE(0, FINGERPRINT_BYTES);
}

/** Some languages write the fields of an object in another order each time. */
function withSortedFields(_name: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => compareText(a, b)));
}

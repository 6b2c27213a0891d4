import { createHash, hash } from "node:crypto";

/** A fingerprint detects a caller's mistake with its own key, so it need not resist a search for collisions. */
const FINGERPRINT_BYTES = 6;
/** A command that is repeated reads its record again, so the revision in the body of these operations is no argument. */
const CONDITIONAL = /^(?:service|instance|role)\.set/;

/**
 * Returns a hash of what a caller has sent, which tells a retry from another request with the same id. Commands cannot be compared
 * instead, because each node completes them in its own way.
 * @param body - a JSON value, or the bytes of an operation that takes raw bytes.
 */
export function fingerprintOf(operation: string, query: unknown, body: unknown): number {
  // The time to wait is no argument, because a retry shortens it.
  const head = operation + canonical(query, "waitMs");
  const digest =
    body instanceof Uint8Array
      ? createHash("sha256").update(head).update(body).digest("hex")
      : hash("sha256", head + canonical(body, CONDITIONAL.test(operation) ? "revision" : undefined));
  return Number.parseInt(digest.slice(0, 2 * FINGERPRINT_BYTES), 16);
}

/**
 * Returns a text that is equal exactly for equal values. Fields are sorted, because some languages write them in another order
 * each time. A string has its length in front, which is much faster than escaping it; every write of the library comes here.
 * @param ignored - the name of a field that is left out, at any depth.
 */
function canonical(value: unknown, ignored?: string): string {
  if (typeof value === "string") return `"${value.length}:${value}`;
  if (typeof value === "number" || typeof value === "boolean") return `${value},`;
  if (typeof value !== "object" || value === null) return "null,";
  if (Array.isArray(value)) return `[${value.map((item) => canonical(item, ignored)).join("")}]`;
  let text = "{";
  for (const name of Object.keys(value).sort()) {
    const field = (value as Record<string, unknown>)[name];
    if (field !== undefined && name !== ignored) text += canonical(name) + canonical(field, ignored);
  }
  return `${text}}`;
}

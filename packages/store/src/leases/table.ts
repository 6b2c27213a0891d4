import type { Lock, LockClaim } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import type { LockRow } from "../sqlite/rows.ts";

type PackedClaim = readonly [lease: number, token: number, delayMs: number, value: string];

export function rowOfLock({ name, claims, delayedUntilMs }: Lock): LockRow {
  const packed = claims.map(({ lease, token, delayMs, value }): PackedClaim => [lease, token, delayMs, value]);
  return { name, delayed_until_ms: delayedUntilMs, claims: JSON.stringify(packed) };
}

/**
 * Decodes the output of {@link rowOfLock}.
 * @throws BytesError
 */
export function lockOf({ name, delayed_until_ms: delayedUntilMs, claims: json }: LockRow): Lock {
  let packed: unknown;
  try {
    packed = JSON.parse(json);
  } catch {
    throw new BytesError("claims of a lock are not valid JSON");
  }
  if (!Array.isArray(packed) || !packed.every(isClaim)) throw new BytesError("invalid claims of a lock");
  const claims = packed.map(([lease, token, delayMs, value]): LockClaim => ({ lease, value, delayMs, token }));
  return { name, claims, delayedUntilMs };
}

function isClaim(one: unknown): one is PackedClaim {
  if (!Array.isArray(one) || one.length !== 4 || typeof one[3] !== "string") return false;
  return one.slice(0, 3).every((value) => Number.isSafeInteger(value) && value >= 0);
}

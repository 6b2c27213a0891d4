import type { CommandOutcome, ErrorCode } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import type { RequestRow } from "../sqlite/rows.ts";
import type { Session } from "./request-ids.ts";

/** An outcome with the number of its request, and the code and the message of a rejection or the result of a transaction. */
type Packed =
  | readonly [number: number, logId: number, changed: number, result?: Pick<CommandOutcome, "failed" | "records">]
  | readonly [number: number, logId: number, changed: number, code: ErrorCode, message: string];

export function rowOfSession({ id, timeMs, openFrom, outcomes }: Session): RequestRow {
  const packed = [...outcomes].map(([number, { logId, changed, error, ...result }]): Packed => {
    if (error !== undefined) return [number, logId, changed, error.code, error.message];
    return Object.keys(result).length === 0 ? [number, logId, changed] : [number, logId, changed, result];
  });
  return { session: id, time_ms: timeMs, open_from: openFrom, outcomes: JSON.stringify(packed) };
}

/**
 * Decodes the output of {@link rowOfSession}.
 * @throws BytesError
 */
export function sessionOf(row: RequestRow): Session {
  const outcomes = new Map<number, CommandOutcome>();
  for (const [number, logId, changed, more, message] of parsePacked(row.outcomes)) {
    const rest = typeof more === "string" ? { error: { code: more, message: message! } } : more;
    outcomes.set(number, { logId, changed, ...rest });
  }
  return { id: row.session, timeMs: row.time_ms, openFrom: row.open_from, outcomes };
}

function parsePacked(json: string): Packed[] {
  let packed: unknown;
  try {
    packed = JSON.parse(json);
  } catch {
    throw new BytesError("outcomes of a session are not valid JSON");
  }
  if (!Array.isArray(packed) || !packed.every(isPacked)) throw new BytesError("invalid outcomes of a session");
  return packed;
}

function isPacked(one: unknown): one is Packed {
  if (!Array.isArray(one) || !one.slice(0, 3).every((value) => Number.isSafeInteger(value) && value >= 0)) return false;
  if (one.length === 5) return typeof one[3] === "string" && typeof one[4] === "string";
  return one.length === 3 || (one.length === 4 && typeof one[3] === "object" && one[3] !== null);
}

import { type CommandOutcome, type ErrorCode, type ErrorDetails, LIMITS } from "@dister/types";
import { InvalidValue } from "../codec/bytes.ts";
import { type Codec, convert, text, uint } from "../codec/codec.ts";
import { list, nullable, optional, pair, struct } from "../codec/composite.ts";
import type { Rejection } from "../core/command.ts";
import { NAME } from "../core/fields.ts";
import type { StateHead } from "../core/state-head.ts";
import { defineTable, ROW_BYTES_MAX, type Table } from "../core/table.ts";
import { KV_RECORD } from "../keys/key-attributes.ts";
import type { RequestIds, Session } from "./request-ids.ts";

type OutcomeError = NonNullable<CommandOutcome["error"]>;

/** Each string of a stored rejection is cut to this many UTF-16 units, because it can contain long names. */
const ERROR_TEXT_CHARS_MAX = 300;

const TEXT = text(0, ROW_BYTES_MAX);

const DETAILS = convert<ErrorDetails, string>(TEXT, { pack: JSON.stringify, unpack: parseDetails });

const OUTCOME = struct<CommandOutcome>({
  logId: uint(),
  changed: uint(),
  error: optional(struct<OutcomeError>({ code: TEXT as Codec<ErrorCode>, message: TEXT, details: DETAILS })),
  failed: optional(uint()),
  records: optional(list(nullable(KV_RECORD), LIMITS.keysPerWriteMax)),
  fingerprint: optional(uint()),
});

export const REQUEST_TABLE: Table<StateHead & { readonly requests: RequestIds }, Session> = defineTable({
  name: "request",
  tag: 4,
  codec: struct<Session>({
    id: TEXT,
    owner: optional(NAME),
    timeMs: uint(),
    openFrom: uint(),
    // The limit allows one extra outcome, for number 0: a request id without a number can equal the name of a session.
    outcomes: convert<Session["outcomes"], readonly (readonly [number, CommandOutcome])[]>(
      list(pair(uint(), OUTCOME), LIMITS.requestsOpenMax + 1),
      { pack: (outcomes) => [...outcomes], unpack: (pairs) => new Map(pairs) },
    ),
  }),
  keyOf: ({ id }) => id,
  rows: ({ requests }) => requests,
  restore: ({ requests }, session) => requests.restore(session),
  restored: ({ requests, logTimeMs }) => requests.startAt(logTimeMs),
  isPlausible: ({ timeMs }, { logTimeMs }) => timeMs <= logTimeMs,
  isHistory: true,
  hasSmallRows: true,
});

/** Converts a rejection to the form that is stored and returned to retries, with long strings cut. */
export function outcomeError({ code, message, details }: Rejection): OutcomeError {
  const entries = Object.entries(details).map(([name, value]) => [
    name,
    typeof value === "string" ? cut(value) : value,
  ]);
  return { code, message: cut(message), details: Object.fromEntries(entries) };
}

/** Shortens a string, and repairs a surrogate pair that the cut has split, because no codec would accept it. */
function cut(text: string): string {
  return text.slice(0, ERROR_TEXT_CHARS_MAX).toWellFormed();
}

function parseDetails(json: string): ErrorDetails {
  try {
    if (json.startsWith("{")) return JSON.parse(json);
  } catch {
    // Reported below.
  }
  throw new InvalidValue("other text", "a JSON object");
}

import { crc32 } from "node:zlib";
import {
  ENTRY_KIND,
  type HardState,
  type LogEntry,
  type LogPosition,
  type LogStore,
  type LogWrite,
} from "@dister/types";

export type Call =
  | ({ readonly type: "append" } & LogWrite)
  | { readonly type: "compact"; readonly index: number }
  | { readonly type: "startFile" }
  | { readonly type: "reset"; readonly base: LogPosition };

/** A log as plain data. The base of the real log is at most `compactedTo`. */
export interface ModelState {
  readonly start: LogPosition;
  readonly compactedTo: number;
  readonly entries: readonly LogEntry[];
  readonly hardState: HardState;
}

export const EMPTY: ModelState = {
  start: { index: 0, term: 0 },
  compactedTo: 0,
  entries: [],
  hardState: { term: 0, vote: null, commit: 0 },
};

export function entryOf(index: number, term: number, bytes = 40): LogEntry {
  // No byte is zero, so every lost sector is detectable.
  const payload = Buffer.alloc(bytes).map((_, at) => 1 + ((index * 13 + term * 101 + at) % 255));
  return { index, term, r: (index * 37 + term) % 10_000, kind: ENTRY_KIND.command, payload };
}

export function entriesOf(from: number, to: number, term: number, bytes?: number): LogEntry[] {
  return Array.from({ length: to - from + 1 }, (_, at) => entryOf(from + at, term, bytes));
}

export function perform(log: LogStore, call: Call): Promise<void> {
  if (call.type === "append") return log.append(call);
  if (call.type === "startFile") return log.startFile!();
  return call.type === "compact" ? log.compact(call.index) : log.reset(call.base);
}

/** The state after a completed call. */
export function after(state: ModelState, call: Call): ModelState {
  if (call.type === "startFile") return state;
  if (call.type === "compact") return { ...state, compactedTo: Math.max(state.compactedTo, call.index) };
  if (call.type === "reset") {
    return { ...state, start: call.base, compactedTo: call.base.index, entries: [] };
  }
  const grown = withEntries(state, call.entries);
  return call.hardState === undefined ? grown : { ...grown, hardState: call.hardState };
}

/** The possible states after a crash during a call: unchanged, or with a prefix of its entries. */
export function* during(state: ModelState, call: Call): Generator<ModelState> {
  yield state;
  if (call.type !== "append") {
    yield after(state, call);
    return;
  }
  const first = call.entries[0];
  if (first !== undefined) yield { ...state, entries: state.entries.filter(({ index }) => index < first.index) };
  for (let count = 1; count <= call.entries.length; count++) yield withEntries(state, call.entries.slice(0, count));
  yield after(state, call);
}

/**
 * The possible states after an append of which only the second copy of the hard state is durable. The log then uses the commit
 * of the last record, which may be any earlier one, and the copy covers only entries that were durable before.
 */
export function* withCopy(state: ModelState, { term, vote, commit }: HardState): Generator<ModelState> {
  const last = state.entries.at(-1)?.index ?? state.start.index;
  for (let each = 0; each <= Math.max(state.hardState.commit, Math.min(commit, last)); each++) {
    yield { ...state, hardState: { term, vote, commit: each } };
  }
}

function withEntries(state: ModelState, entries: readonly LogEntry[]): ModelState {
  const first = entries[0]?.index ?? Number.POSITIVE_INFINITY;
  return { ...state, entries: [...state.entries.filter(({ index }) => index < first), ...entries] };
}

/** All readable contents of a log as one line. Reads every entry and its term. */
export function lineOf(log: LogStore): string {
  const base = log.base();
  const entries = log.read(base.index + 1, log.lastIndex(), Number.MAX_SAFE_INTEGER);
  let line = lineStart(base, log.hardState());
  if (log.termAt(base.index) !== base.term) line += " term of the base differs";
  for (const entry of entries) {
    line += entryLine(entry);
    if (log.termAt(entry.index) !== entry.term) line += " term differs";
  }
  if (log.repairPoint().index !== 0 || log.recovery.damage !== undefined)
    line += ` repairPoint: ${log.recovery.damage}`;
  if (entries.length !== log.lastIndex() - base.index) line += ` ends at ${log.lastIndex()}`;
  return line;
}

/** The same line for a state with the base index `base`; undefined if there is no such position. */
export function lineOfState({ start, entries, hardState }: ModelState, base: number): string | undefined {
  const term = base === start.index ? start.term : entries.find(({ index }) => index === base)?.term;
  if (term === undefined) return undefined;
  let line = lineStart({ index: base, term }, hardState);
  for (const entry of entries) if (entry.index > base) line += entryLine(entry);
  return line;
}

function lineStart(base: LogPosition, { term, vote, commit }: HardState): string {
  return `base ${base.index} of term ${base.term}, hard state ${term} ${vote} ${commit}, entries`;
}

const ENTRY_LINES = new WeakMap<LogEntry, string>();

function entryLine(entry: LogEntry): string {
  let line = ENTRY_LINES.get(entry);
  if (line === undefined) {
    const { index, term, r, kind, payload } = entry;
    line = ` ${index}:${term}:${r}:${kind}:${payload.length}:${crc32(payload)}`;
    ENTRY_LINES.set(entry, line);
  }
  return line;
}

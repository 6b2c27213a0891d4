import { checkArray, invalidArgument } from "../base/arguments.ts";
import { ENTRY_KIND, type LogEntry } from "../cluster/log-entry.ts";

/**
 * An entry as a caller gives it to a log or a store. Only Raft needs the optional fields. By default, `term` is that of the
 * previous entry and at least 1, `r` is 0, and `kind` is `ENTRY_KIND.command`.
 */
export type GivenEntry = Pick<LogEntry, "index" | "payload"> & Partial<LogEntry>;

/**
 * Checks the types of entries, and adds the defaults. The result is a copy, so the caller may reuse its array and its objects,
 * but not the payloads.
 * @param rules.termBefore - returns the term of the entry before the one with this index.
 * @throws DisterError `DISTER_ERR_INVALID` naming the field, for example `entries[9].payload`.
 */
export function completeEntries(
  given: readonly GivenEntry[],
  rules: { readonly rMax: number; termBefore(index: number): number },
): LogEntry[] {
  checkArray("entries", given);
  const entries: LogEntry[] = [];
  for (const entry of given) {
    const at = entries.length;
    if (typeof entry !== "object" || entry === null) throw invalidArgument(`entries[${at}]`, entry, "an object");
    const { index, r = 0, kind = ENTRY_KIND.command, payload } = entry;
    checkField(at, "index", index, Number.MAX_SAFE_INTEGER);
    const { term = Math.max(1, entries.at(-1)?.term ?? rules.termBefore(index)) } = entry;
    checkField(at, "term", term, Number.MAX_SAFE_INTEGER);
    checkField(at, "r", r, rules.rMax);
    checkField(at, "kind", kind, ENTRY_KIND.membership);
    if (!(payload instanceof Uint8Array)) {
      throw invalidArgument(`entries[${at}].payload`, payload, "a Uint8Array or a Buffer");
    }
    entries.push({ index, term, r, kind, payload });
  }
  return entries;
}

/** Like `checkInteger`, but builds the name of the field only for a wrong value. */
function checkField(at: number, name: string, value: number, max: number): void {
  if (Number.isInteger(value) && value >= 0 && value <= max) return;
  throw invalidArgument(`entries[${at}].${name}`, value, `an integer from 0 to ${max}`);
}

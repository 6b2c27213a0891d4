import { DisterError, ENTRY_KIND, type EntryKind, type LogEntry } from "@dister/types";
import { decodeMembership } from "@dister/types/internal";
import type { CoreState } from "./state.ts";

/*
 * These checks reject messages that no correct member sends before they have any effect, so that a faulty or malicious
 * member harms only its own connection. Raft trusts its leader: a node that can win an election can write, see
 * docs/guides/securing.md.
 */

/**
 * How far messages from peers can raise the term within `TERM_RISE_PERIOD_MS`. No real outage comes near the limit (ten elections
 * per second for thirteen years). Yet with the limit, a malicious peer needs years to use up all terms, which would prevent
 * further elections.
 */
export const TERM_RISE_MAX = 2 ** 32;
export const TERM_RISE_PERIOD_MS = 60_000;

/** Rejects a message that no correct member sends. */
export function assertMessage(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new DisterError("DISTER_ERR_MESSAGE", { reason });
}

/**
 * Returns true if a term received from a peer does not raise this node's term by more than `TERM_RISE_MAX` in the current period.
 */
export function isTermPlausible(s: CoreState, term: number): boolean {
  if (s.nowMs - s.termRise.sinceMs >= TERM_RISE_PERIOD_MS) s.termRise = { from: s.term, sinceMs: s.nowMs };
  return term - s.termRise.from <= TERM_RISE_MAX;
}

/**
 * Rejects a message whose membership entries cannot be decoded. They are checked on arrival, because a membership takes effect as
 * soon as it is appended.
 */
export function assertMemberships(entries: readonly LogEntry[]): void {
  assertReadable(entries, ENTRY_KIND.membership, decodeMembership);
}

/** Rejects a message that contains an invalid command. If such a command were committed, it would stop every member. */
export function assertCommands(entries: readonly LogEntry[], check: ((payload: Uint8Array) => void) | undefined): void {
  if (check !== undefined) assertReadable(entries, ENTRY_KIND.command, check);
}

function assertReadable(entries: readonly LogEntry[], kind: EntryKind, read: (payload: Uint8Array) => unknown): void {
  for (const entry of entries) {
    if (entry.kind !== kind) continue;
    try {
      read(entry.payload);
    } catch (error) {
      assertMessage(false, `entry ${entry.index}: ${(error as Error).message}`);
    }
  }
}

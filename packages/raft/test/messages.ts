import { ENTRY_KIND, type LogEntry, type LogPosition, type Membership } from "@dister/types";
import {
  type AppendReply,
  type AppendRequest,
  encodeMembership,
  type Heartbeat,
  type HeartbeatReply,
  type VoteReply,
  type VoteRequest,
} from "@dister/types/internal";

/** Returns a log position. */
export function at(index: number, term: number): LogPosition {
  return { index, term };
}

/** Returns a command entry. Its text distinguishes entries with equal index and term. */
export function entry(index: number, term: number, text = `${index}.${term}`): LogEntry {
  return { index, term, r: 0, kind: ENTRY_KIND.command, payload: Buffer.from(text) };
}

/** Returns a membership entry. */
export function membershipEntry(index: number, term: number, membership: Membership): LogEntry {
  return { index, term, r: 0, kind: ENTRY_KIND.membership, payload: encodeMembership(membership) };
}

/** Returns one entry per term, from index 1 on, as in the figures of the paper. */
export function logOf(...terms: number[]): LogEntry[] {
  return terms.map((term, position) => entry(position + 1, term));
}

export function append(term: number, prev: LogPosition, entries: readonly LogEntry[] = [], commit = 0): AppendRequest {
  return { type: "append", term, prev, entries, commit };
}

export function accepted(term: number, index: number): AppendReply {
  return { type: "appendReply", term, ok: true, index, hint: at(0, 0) };
}

export function rejected(term: number, index: number, hint: LogPosition): AppendReply {
  return { type: "appendReply", term, ok: false, index, hint };
}

export function heartbeat(term: number, commit = 0, round = 0): Heartbeat {
  return { type: "heartbeat", term, commit, leaderCommit: commit, round };
}

export function heartbeatReply(term: number, round = 0): HeartbeatReply {
  return { type: "heartbeatReply", term, round };
}

export function vote(term: number, last: LogPosition, more: { pre?: boolean; transfer?: boolean } = {}): VoteRequest {
  return { type: "vote", term, pre: more.pre ?? false, last, transfer: more.transfer ?? false };
}

/** Returns a vote reply. By default, the term of a pre-vote reply is one below the requested one. */
export function voteReply(asked: number, more: { pre?: boolean; granted?: boolean; term?: number } = {}): VoteReply {
  const { pre = false, granted = true } = more;
  return { type: "voteReply", term: more.term ?? (pre ? asked - 1 : asked), pre, granted, asked };
}

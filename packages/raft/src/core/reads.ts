import type { NodeId } from "@dister/types";
import type { ReadIndexReply } from "@dister/types/internal";
import { sendHeartbeats } from "./heartbeat.ts";
import { reachedByMajority } from "./quorum.ts";
import type { CoreState } from "./state.ts";

/*
 * Linearizable reads (dissertation §6.4): the leader records its commit index, confirms its leadership with a round of
 * heartbeats, and replies with the index. Round numbers are unique within a term. Rounds overlap, and a reply confirms its
 * round and all earlier ones. There are no lease reads, so reads do not depend on clocks.
 */

/** Starts a read on this node. */
export function startRead(s: CoreState, id: number): void {
  if (s.role === "leader") return queueRead(s, s.id, id);
  if (s.leader === null) {
    s.readsDone.push({ id, index: -1 });
    return;
  }
  s.readsAsked.add(id);
  s.send(s.leader, { type: "readIndex", term: s.term, id });
}

/** Handles the read request of a follower. */
export function onReadIndex(s: CoreState, from: NodeId, id: number): void {
  if (s.role === "leader") queueRead(s, from, id);
  else s.send(from, { type: "readIndexReply", term: s.term, id, index: -1 });
}

export function onReadIndexReply(s: CoreState, from: NodeId, reply: ReadIndexReply): void {
  if (from !== s.leader || !s.readsAsked.delete(reply.id)) return;
  s.knownCommit = Math.max(s.knownCommit, reply.index);
  s.readsDone.push({ id: reply.id, index: reply.index });
}

function queueRead(s: CoreState, from: NodeId, id: number): void {
  s.readsWaiting.push({ from, id });
  startReadRound(s);
}

/**
 * Starts a round of heartbeats that confirms this node's leadership for the waiting reads, unless no entry of this term is
 * committed yet (scenario R5).
 */
export function startReadRound(s: CoreState): void {
  if (s.readsWaiting.length === 0 || s.commit < s.termStart) return;
  s.readRounds.push({ round: ++s.readRound, index: s.commit, reads: s.readsWaiting });
  s.readsWaiting = [];
  finishReadRounds(s);
  if (s.readRounds.length > 0) sendHeartbeats(s);
}

/**
 * Completes the reads whose round of heartbeats a majority of the current voters has answered. Also called after a membership
 * change.
 */
export function finishReadRounds(s: CoreState): void {
  if (s.readRounds.length === 0) return;
  const roundOf = (voter: NodeId): number => (voter === s.id ? s.readRound : (s.progress.get(voter)?.readRound ?? 0));
  const confirmed = reachedByMajority(s.voters, roundOf);
  while (s.readRounds.length > 0 && s.readRounds[0]!.round <= confirmed) {
    const { reads, index } = s.readRounds.shift()!;
    for (const { from, id } of reads) {
      if (from === s.id) s.readsDone.push({ id, index });
      else s.send(from, { type: "readIndexReply", term: s.term, id, index });
    }
  }
}

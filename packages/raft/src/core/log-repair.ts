import type { LogPosition, NodeId } from "@dister/types";
import { type DamagedReply, LOG_START } from "@dister/types/internal";
import type { CoreState, LogRepair } from "./state.ts";

/*
 * A damaged log has lost acknowledged entries. With the vote of its node, a candidate that lacks a committed entry
 * could win an election. The node therefore neither campaigns nor votes, and its replies do not count towards a
 * majority until a leader has sent it every entry that it may have acknowledged. The term and the vote are reliable:
 * the log store has two copies of them, or refuses to open.
 */

/** How many election timeouts a leader waits for new writes to reach a peer's repair point, before it starts a new term. */
const CATCH_UP_CHECKS = 10;

export function logRepairOf(lost: LogPosition): LogRepair | null {
  if (lost.index === 0) return null;
  return { lost, completeIndex: 0, completeTerm: 0, matched: 0, matchedTerm: 0, isRequested: false };
}

/**
 * Records, during the repair of a damaged log, that this node's log matches the leader's up to `index`. Nothing is missing any
 * more if `index` reaches the highest index that may have been lost, or if the entry at `index` has a later term than the damage:
 * the leader of that term was elected with all entries that were committed before (Raft §5.4.3). In both cases, the log must also
 * reach `commit`, the leader's commit index.
 */
export function noteMatched(s: CoreState, index: number, commit: number): void {
  const { repair } = s;
  if (repair === null) return;
  if (repair.matchedTerm !== s.term) repair.matched = 0;
  repair.matchedTerm = s.term;
  repair.matched = Math.max(repair.matched, index);
  const isNewer = (s.log.termAt(index) ?? 0) > repair.lost.term;
  if ((index < repair.lost.index && !isNewer) || index < commit) return;
  repair.completeIndex = index;
  repair.completeTerm = s.term;
  requestMarkRepaired(s);
}

/**
 * Asks the core's caller to call `LogStore.markRepaired`, as soon as the entries that a damaged log had lost are received again
 * and durable. It asks only once.
 */
export function requestMarkRepaired(s: CoreState): void {
  const { repair } = s;
  if (repair === null || repair.isRequested || repair.completeIndex === 0) return;
  if (repair.completeTerm !== s.term || s.log.durableIndex < repair.completeIndex) return;
  repair.isRequested = true;
  s.markRepairedPending = true;
}

/**
 * Returns the highest index that this node can treat as committed if the leader says so. For an intact log, that is its last
 * index. A damaged log can end with obsolete entries, so only the part that is known to match the current leader's log counts.
 */
export function comparedIndex({ repair, log, term }: CoreState): number {
  if (repair === null) return log.lastIndex;
  return repair.matchedTerm === term ? repair.matched : 0;
}

/**
 * Tells the leader that this node's log is damaged. The message replaces the normal replies, which would count toward a majority.
 */
export function replyDamaged(s: CoreState, to: NodeId, hint: LogPosition): void {
  const known = comparedIndex(s);
  const reply: DamagedReply = {
    type: "damagedReply",
    term: s.term,
    matched: known,
    hint: known > 0 ? LOG_START : hint,
  };
  s.sendAfterWrite(to, reply);
}

/**
 * Returns true if a peer with a damaged log has long had all of the leader's entries, but its repair has still not ended. A
 * repair ends when the peer reaches the highest index that it may have lost. That index can lie beyond the leader's log, because
 * the lost entries may never have been committed. An entry of a later term also ends the repair, so a new term is needed then.
 */
export function isHeldBackByTerm(s: CoreState): boolean {
  let isHeldBack = false;
  for (const { damaged, leaving, catchUp } of s.progress.values()) {
    if (!damaged || leaving) continue;
    catchUp.check(s.log.lastIndex);
    if (catchUp.checks < CATCH_UP_CHECKS) continue;
    catchUp.checks = 0;
    isHeldBack = true;
  }
  return isHeldBack;
}

/** Handles the reply of a peer with a damaged log: discards the peer's earlier acknowledgments, and restarts replication to it. */
export function onDamagedReply(s: CoreState, from: NodeId, { matched, hint }: DamagedReply): void {
  const progress = s.progress.get(from);
  if (s.role !== "leader" || progress === undefined) return;
  if (!progress.damaged) s.stateChanged = true;
  progress.becomeDamaged();
  progress.catchUp.matched(matched);
  if (progress.state === "snapshot") return;
  progress.becomeProbe(s.nowMs);
  // A peer with all entries gets at most one probe per heartbeat.
  const isCaughtUp = matched >= s.log.lastIndex;
  if (isCaughtUp && s.nowMs - progress.probed.ms < s.options.heartbeatMs / 2) progress.pause();
  if (matched > 0) progress.next = Math.min(matched, s.log.lastIndex) + 1;
  else {
    const agreed = s.log.lastIndexOfTermAtMost(hint.index, hint.term);
    progress.next = Math.max(1, agreed.term > hint.term ? agreed.index : agreed.index + 1);
  }
  s.replicate = true;
}

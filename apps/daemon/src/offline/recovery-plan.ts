import type { HardState, LogPosition, Member, Membership, NodeId } from "@dister/types";
import { voterIds } from "@dister/types/internal";

/** The log, the state, and the identity of a stopped node. */
export interface RecoverableData {
  readonly nodeId: NodeId;
  readonly hardState: HardState;
  /** The index and term of the entry that precedes the first entry still in the Raft log. */
  readonly base: LogPosition;
  /** Last entry of the log, or the one before the first entry that cannot be applied. */
  readonly last: LogPosition;
  /** If the log entry after `last` cannot be applied to the state by any member, the reason for that; otherwise undefined. */
  readonly poison: string | undefined;
  readonly repairPoint: LogPosition;
  /** Position of the state. */
  readonly applied: LogPosition;
  readonly restoredFrom: LogPosition;
  /** Term of the log at `applied.index`; undefined if the log does not include it. */
  readonly termAtApplied: number | undefined;
  /** The latest membership: from the log, else from the saved state, else the one with which the cluster was bootstrapped. */
  readonly membership: Membership;
}

/** Which log entries a recovery keeps, and which members it removes. */
export interface RecoveryPlan {
  /** The last entry that is retained: the end of the log, or the position of the state if the log does not match it. */
  readonly last: LogPosition;
  /**
   * The number of log entries that the saved state does not include yet. The recovery keeps them, although some may never have
   * been acknowledged.
   */
  readonly tailCount: number;
  /** How many of the entries in `tailCount` are not known to be committed. */
  readonly unsureCount: number;
  /** Term of the new membership: higher than that of every retained entry. */
  readonly term: number;
  /** The current membership, with this node and the other members. */
  readonly membership: Membership;
  readonly self: Member;
  readonly removedMembers: readonly Member[];
  /**
   * The highest log index that damage of the log may have affected; 0 if the log is intact. The entries after the saved state and
   * up to this index are unreliable: acknowledged entries can be missing, and overwritten entries can still be present.
   */
  readonly lostUpTo: number;
  /** The first dropped entry, which no member can apply, with the reason. */
  readonly droppedEntry: { readonly index: number; readonly reason: string } | undefined;
}

/**
 * Decides which data a node brings into a new cluster, after the old cluster has lost the majority of its voters.
 *
 *     log:    base .......... last           retained: the state and the log after it
 *     state:         applied
 *
 * @returns the plan, or the reason why a recovery is impossible or unnecessary.
 */
export function planRecovery(survivor: RecoverableData): RecoveryPlan | string {
  const { nodeId, applied, last, hardState, repairPoint, membership } = survivor;
  const self = membership.members.find(({ id }) => id === nodeId);
  if (membership.members.length === 0) return "nothing to recover: the node has no members yet";
  if (self === undefined)
    return "this node was removed from its cluster, so its data may be outdated: restore a backup instead";
  const removedMembers = membership.members.filter(({ id }) => id !== nodeId);
  const isAlone = self.voter && voterIds(membership).length === 1;
  if (isAlone && repairPoint.index === 0 && survivor.poison === undefined)
    return "nothing to recover: this node is the only voter, so you can simply start it";
  const objection = recoveryObstacle(survivor);
  if (objection !== undefined) return objection;
  const isConsistent = survivor.termAtApplied === applied.term;
  const retained = isConsistent ? last : applied;
  const tailCount = retained.index - applied.index;
  // A damaged log can contain outdated entries in place of committed ones, so only the state is reliable.
  const isDamaged = repairPoint.index > applied.index;
  const known = isDamaged ? applied.index : Math.max(hardState.commit, applied.index);
  return {
    last: retained,
    tailCount,
    unsureCount: Math.max(0, retained.index - known),
    // Only the terms of log entries matter, because no member of the old cluster can connect to the new one.
    term: Math.max(retained.term, applied.term) + 1,
    membership,
    self,
    removedMembers,
    lostUpTo: isDamaged ? repairPoint.index : 0,
    droppedEntry: survivor.poison === undefined ? undefined : { index: last.index + 1, reason: survivor.poison },
  };
}

/** Returns why the log and the state do not match, or undefined if they do. A starting node makes the same checks. */
function recoveryObstacle(survivor: RecoverableData): string | undefined {
  const { applied, base, last, hardState, repairPoint, restoredFrom, termAtApplied } = survivor;
  if (hardState.term < applied.term) {
    return `the log was lost: the state has term ${applied.term}, the log only term ${hardState.term}`;
  }
  // A snapshot cannot explain this gap, because after a snapshot the log starts at the state.
  if (applied.index < base.index) {
    return `entries are missing: the state ends at index ${applied.index}, the log starts after ${base.index}`;
  }
  const atSnapshot = restoredFrom.index > 0 && restoredFrom.index === applied.index;
  if (termAtApplied === applied.term || atSnapshot || applied.index <= repairPoint.index) return undefined;
  if (applied.index > last.index) {
    return `the log is too short: the state ends at index ${applied.index}, the log at ${last.index}`;
  }
  return `the log does not match the state: index ${applied.index} has term ${termAtApplied} instead of ${applied.term}`;
}

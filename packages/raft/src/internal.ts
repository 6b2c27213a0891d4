/**
 * The parts of a replica, for dister's server and simulator. They can change in any release. `RaftNode` trusts its caller with the
 * identity of the node, the safety of membership changes, and the bytes of commands.
 */
export { COMPACTION_DEFAULTS } from "./compactor.ts";
export type { ComparisonResult, PeerScore } from "./core/comparison-result.ts";
export { RaftCore } from "./core/core.ts";
export { RAFT_DEFAULTS, type RaftOptions, raftOptions } from "./core/options.ts";
export type { ReadState, Ready, Write } from "./core/ready.ts";
export type { ChangeReason, CoreRole } from "./core/state.ts";
export type { CoreStatus, PeerProgress } from "./core/status.ts";
export { hasCaughtUp, learnersCaughtUp } from "./membership/caught-up.ts";
export { MembershipChanges, withMember, withoutMember } from "./membership/membership-changes.ts";
export { answering, assertQuorum, quorumOf } from "./membership/quorum.ts";
export type { GivenMember, GivenMembership, RaftComponents, RaftNodeOptions } from "./node-options.ts";
export { NO_OBSERVER, type RaftObserver, type SnapshotTransfer } from "./observer.ts";
export type { Applied } from "./proposals.ts";
export { RaftNode } from "./raft-node.ts";
export { SCRUB_DEFAULTS, type ScrubOptions } from "./scrubber.ts";
export { openStateMachine } from "./simple-state-machine.ts";

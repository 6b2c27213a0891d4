import type { NodeId } from "@dister/types";
import type { Machine } from "../simulation/machine.ts";
import { ElectionSafety } from "./01-election-safety.ts";
import { LeaderAppendOnly } from "./02-leader-append-only.ts";
import { LogMatching } from "./03-log-matching.ts";
import { LeaderCompleteness } from "./04-leader-completeness.ts";
import { StateMachineSafety } from "./05-state-machine-safety.ts";
import { MonotonicState } from "./06-monotonic-state.ts";
import { OneVote } from "./07-one-vote.ts";
import { CommittedOnMajority } from "./08-committed-on-a-majority.ts";
import { MembershipsOverlap } from "./09-memberships-overlap.ts";
import { ReadsSeeEveryCommit } from "./10-reads-see-every-commit.ts";
import { AppliedOnce } from "./11-applied-once.ts";
import { OrderOfPositions } from "./12-order-of-positions.ts";
import { ChangeStreams } from "./13-change-streams.ts";
import { RestartIdentity } from "./14-restart-identity.ts";
import { Bounds } from "./15-bounds.ts";
import { OneLockHolder } from "./16-one-lock-holder.ts";
import { WriteOutcomes } from "./17-write-outcomes.ts";
import { LeaseExpiry } from "./18-lease-expiry.ts";
import { AuthorizedWrites } from "./19-authorized-writes.ts";
import { AgeOfAnswers } from "./20-age-of-answers.ts";
import type { Facts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";

export interface Invariants {
  readonly all: readonly Invariant[];
  readonly reads: ReadsSeeEveryCommit;
  readonly appliedOnce: AppliedOnce;
  readonly writes: WriteOutcomes;
  readonly leases: LeaseExpiry;
}

/** Creates the invariants that are checked during a run. `13-histories` is checked at its end. */
export function createInvariants(facts: Facts, machines: ReadonlyMap<NodeId, Machine>): Invariants {
  const reads = new ReadsSeeEveryCommit(facts);
  const appliedOnce = new AppliedOnce();
  const writes = new WriteOutcomes();
  const leases = new LeaseExpiry(machines);
  const all = [
    new ElectionSafety(),
    new LeaderAppendOnly(),
    new LogMatching(facts),
    new LeaderCompleteness(facts),
    new StateMachineSafety(),
    new MonotonicState(),
    new OneVote(),
    new CommittedOnMajority(machines),
    new MembershipsOverlap(facts),
    reads,
    appliedOnce,
    new OrderOfPositions(),
    new ChangeStreams(),
    new RestartIdentity(),
    new Bounds(),
    new OneLockHolder(),
    writes,
    leases,
    new AuthorizedWrites(),
    new AgeOfAnswers(machines),
  ];
  return { all, reads, appliedOnce, writes, leases };
}

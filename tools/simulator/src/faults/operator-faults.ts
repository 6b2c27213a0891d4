import { isDisterError, type LogStore, type Member, type Membership } from "@dister/types";
import { membershipOf, withMembers } from "@dister/types/internal";
import { type Cluster, memberAt } from "../simulation/cluster.ts";
import type { Process } from "../simulation/process.ts";
import type { FaultInjector } from "./fault-injector.ts";
import { targetOf } from "./process-faults.ts";

/** Requests a membership change from the leader. The leader may reject it. */
function changeMembers(cluster: Cluster, edit: (membership: Membership, leader: Process) => Membership | null): void {
  const { leader, simulation } = cluster;
  if (leader === undefined || leader.isPaused) return;
  leader.run(() => {
    const membership = edit(leader.status.membership, leader);
    if (membership === null) return;
    leader.raft!.changeMembership(withMembers(leader.status.membership, membership.members)).catch((error: unknown) => {
      if (!isDisterError(error)) simulation.fail(error as Error);
    });
  });
}

/** True if a majority of the voters is undamaged. An operator does not remove the last undamaged voters. */
function hasIntactMajority(cluster: Cluster, membership: Membership): boolean {
  const voters = membership.members.filter(({ voter }) => voter).map(({ id }) => cluster.machine(id));
  return voters.length > 0 && cluster.hasIntactMajorityWithout([], voters);
}

/** First machine that is not a member. */
function spareMember({ machines }: Cluster, members: readonly Member[]): Member | undefined {
  const at = machines.findIndex(({ id }) => members.every((member) => member.id !== id));
  return at < 0 ? undefined : memberAt(at);
}

/** Verifies a log up to its end or the first damage. */
function verifyLog(log: LogStore): void {
  for (let from = log.firstIndex(); from <= log.lastIndex();) {
    const check = log.verify(from, 1_000);
    if (check.damaged) return;
    from = check.next;
  }
}

export const OPERATOR_FAULTS = {
  "operator.transfer": (cluster, fault) => {
    const { leader, simulation } = cluster;
    if (leader === undefined || leader.isPaused) return;
    const to = fault.variant < 0.5 ? undefined : targetOf(cluster, fault).id;
    leader.run(() => {
      try {
        leader.raft!.transferLeadership(to);
      } catch (error) {
        if (!isDisterError(error)) simulation.fail(error as Error);
      }
    });
  },
  "operator.add-learner": (cluster, fault) => {
    changeMembers(cluster, ({ members }) => {
      const spare = spareMember(cluster, members);
      if (spare === undefined || fault.extra < 0.1) return null;
      return membershipOf([...members, { ...spare, voter: false }]);
    });
  },
  "operator.promote": (cluster) => {
    changeMembers(cluster, ({ members }, leader) => {
      const { progress, lastIndex } = leader.status;
      const ready = members.find(({ id, voter }) => {
        const peer = progress.find((other) => other.id === id);
        return !voter && peer?.state === "replicate" && peer.match + 8 >= lastIndex;
      });
      if (ready === undefined) return null;
      const promoted = membershipOf(members.map((member) => (member === ready ? { ...member, voter: true } : member)));
      // The learner may have been damaged since its last reply.
      return hasIntactMajority(cluster, promoted) ? promoted : null;
    });
  },
  "operator.remove": (cluster, fault) => {
    changeMembers(cluster, ({ members }, leader) => {
      const removed = fault.variant < 0.3 ? leader.machine.id : targetOf(cluster, fault).id;
      const isDemoted = fault.extra < 0.3;
      const remaining = membershipOf(
        members.flatMap((member) =>
          member.id !== removed ? [member] : isDemoted ? [{ ...member, voter: false }] : [],
        ),
      );
      return hasIntactMajority(cluster, remaining) ? remaining : null;
    });
  },
  /** Replaces a voter in a single change, which the leader rejects. */
  "operator.replace": (cluster) => {
    changeMembers(cluster, ({ members }) => {
      const removed = members.findLast(({ voter }) => voter);
      const added = members.find(({ voter }) => !voter) ?? spareMember(cluster, members);
      if (removed === undefined || added === undefined) return null;
      const remaining = members.filter((member) => member !== removed && member.id !== added.id);
      const replaced = membershipOf([...remaining, { ...added, voter: true }]);
      return hasIntactMajority(cluster, replaced) ? replaced : null;
    });
  },
  /** Requests changes without waiting for the previous ones, so that the leader rejects some. */
  "operator.burst": (cluster, fault) => {
    for (let remaining = 2; remaining > 0; remaining--) {
      OPERATOR_FAULTS["operator.add-learner"](cluster, { ...fault, extra: 1 });
      OPERATOR_FAULTS["operator.promote"](cluster);
      OPERATOR_FAULTS["operator.remove"](cluster, { ...fault, target: (fault.target * remaining) / 2 });
    }
  },
  "operator.checkpoint": (cluster, fault) => {
    const { process } = targetOf(cluster, fault);
    if (process === null || process.raft === null) return;
    process.run(() => {
      void process.raft!.checkpoint().catch((error: unknown) => process.fail(error));
    });
  },
  "operator.scrub": (cluster, fault) => {
    const { process } = targetOf(cluster, fault);
    if (process === null || process.raft === null) return;
    process.run(() => {
      try {
        verifyLog(process.log);
      } catch (error) {
        // Stops the node, like its scrubber. This is a violation unless an injected fault explains the error.
        process.fail(error);
      }
    });
  },
} as const satisfies Record<string, FaultInjector>;

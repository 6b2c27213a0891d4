// When a proposed cluster exists. Each node accepts at most one proposal, and a proposal needs all its initial members, so a node is never
// an initial member of two clusters.
import type { ClusterId, NodeId } from "@dister/types";
import type { BootstrapProposal } from "./identity-file.ts";

/** What an initial member has stored. */
export interface Commitment {
  /** The cluster that the node belongs to; empty for none. */
  readonly clusterId: ClusterId;
  /** The id of the proposed new cluster that the node has agreed to create; empty if it has accepted no proposal. */
  readonly accepted: ClusterId;
}

/**
 * True if all initial members (the initial members) of a proposed new cluster have accepted the proposal. An initial member that already belongs
 * to the new cluster is proof that all have accepted.
 */
export function isBootstrapped(proposal: BootstrapProposal, states: ReadonlyMap<NodeId, Commitment>): boolean {
  const initialMembers = proposal.membership.members.map((member) => member.id);
  const formed = initialMembers.some((id) => states.get(id)?.clusterId === proposal.clusterId);
  return formed || initialMembers.every((id) => states.get(id)?.accepted === proposal.clusterId);
}

/** Initial members that cannot accept the proposal because they have accepted another one. */
export function initialMembersLost(proposal: BootstrapProposal, states: ReadonlyMap<NodeId, Commitment>): NodeId[] {
  return proposal.membership.members
    .map((member) => member.id)
    .filter((id) => {
      const state = states.get(id);
      if (state === undefined) return false;
      const elsewhere = state.clusterId !== "" && state.clusterId !== proposal.clusterId;
      return elsewhere || (state.accepted !== "" && state.accepted !== proposal.clusterId);
    });
}

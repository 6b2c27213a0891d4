import { countText } from "@dister/model/text";
import { type CoreStatus, quorumOf } from "@dister/raft/internal";
import { type Member, type NodeId, ROLE } from "@dister/types";
import { type Finding, type VoterCounts, voterIds } from "@dister/types/internal";

/** Counts the voters, and the failures that their cluster can still survive. */
export function countVoters(voters: readonly NodeId[], isWorking: (id: NodeId) => boolean): VoterCounts {
  const { reached, needed } = quorumOf(voters, isWorking);
  return { voters: voters.length, working: reached.length, needed, failureTolerance: reached.length - needed };
}

export interface VoterFacts {
  readonly members: readonly Member[];
  /** True for this node, and for the members that are connected. */
  readonly isUp: (id: NodeId) => boolean;
  /** Only the leader knows the progress of the members. */
  readonly raft: Pick<CoreStatus, "leader" | "lastIndex" | "progress"> | null;
}

/** Returns the quorum as a member sees it. A voter whose log is damaged or has lost entries does not count. */
export function seenQuorum({ members, isUp, raft }: VoterFacts): VoterCounts {
  const isIntact = (id: NodeId) => !raft?.progress.some((peer) => peer.id === id && (peer.damaged || peer.lostData));
  return countVoters(voterIds({ members }), (id) => isUp(id) && isIntact(id));
}

/** A single server is a choice, whatever monitors it has. A node without a leader may itself be the one that is cut off. */
export function spareVoterProblems(facts: VoterFacts): Finding[] {
  const servers = facts.members.filter(({ role, voter }) => voter || role === ROLE.server);
  const { voters, working, failureTolerance } = seenQuorum(facts);
  if (!facts.raft?.leader || servers.length < 2 || failureTolerance > 0) return [];
  const title = `The cluster has ${countText(working, "working voter")}, and stops if one of them fails`;
  let advice = "Two servers are less available than one. Add a third server.";
  if (servers.length > voters) advice = "A learner gets its vote when it has caught up. If it does not, check its log.";
  if (working < voters) advice = "Repair or replace the other voters. Stop no server until then.";
  return [{ type: "noSpareVoter", title, advice }];
}

// Explains why there is no leader. A server that was down has an old list of voters, so it also asks the members that it reaches.

import { type CoreStatus, quorumOf } from "@dister/raft/internal";
import type { Membership, NodeId } from "@dister/types";
import { voterIds } from "@dister/types/internal";
import type { MembersView } from "../../peers/member-messages.ts";

/** The replies of the other members, by their ids. A member that has not replied is missing. */
export type MembersViews = ReadonlyMap<NodeId, MembersView>;

/** Returns the newest membership that this node or a reachable member has. Only its voters can elect a leader. */
export function newestMembership(status: CoreStatus, views: MembersViews): Membership {
  const others = [...views.values()].flatMap(({ election }) => election ?? []);
  const all = [status, ...others];
  return all.reduce((newest, one) => (one.membershipIndex > newest.membershipIndex ? one : newest)).membership;
}

/** Says which voters are reachable, and which must start. */
export function leaderlessReason(status: CoreStatus, views: MembersViews): string {
  const membership = newestMembership(status, views);
  const voters = voterIds(membership);
  if (voters.length === 0) return "no leader: this node has not received the membership yet";
  const names = new Map(membership.members.map(({ id, name }) => [id, name]));
  const listOf = (ids: readonly NodeId[]): string => ids.map((id) => names.get(id) ?? id).join(", ");
  const { reached, needed } = quorumOf(voters, (id) => isReached(id, status, views));
  const missing = voters.filter((id) => !reached.includes(id));
  const damaged = reached.filter((id) => (id === status.id ? status : views.get(id)?.election)?.damaged);
  const notes = [
    ...damaged
      .filter((id) => id !== status.id)
      .map((id) => `${listOf([id])} does not vote, because its log is damaged`),
    ...ownNotes(status, voters),
  ];
  const unreachable = missing.length === 0 ? [] : [`unreachable: ${listOf(missing)}`];
  if (reached.length - damaged.length >= needed) {
    const count = missing.length === 0 ? `all ${voters.length}` : `${reached.length} of ${voters.length}`;
    return [`no leader: ${count} voters are reachable, election in progress`, ...unreachable, ...notes].join("; ");
  }
  const reachable = reached.every((id) => id === status.id) ? "" : ` (${listOf(reached)})`;
  const count = `${reached.length} of ${voters.length} voters reachable${reachable}, ${needed} needed`;
  return [`no leader: ${count}`, ...unreachable, ...notes].join("; ");
}

/** This node cannot ask a voter that has joined while it was down, so the connections of the other members count for that voter. */
function isReached(id: NodeId, { id: self, membership }: CoreStatus, views: MembersViews): boolean {
  if (id === self || views.has(id)) return true;
  const isKnown = membership.members.some((member) => member.id === id);
  return !isKnown && [...views.values()].some(({ connected }) => connected.includes(id));
}

function ownNotes({ id, membership, damaged }: CoreStatus, voters: readonly NodeId[]): string[] {
  if (damaged) return ["this node does not vote, because its log is damaged"];
  const hasLostVote = voterIds(membership).includes(id) && !voters.includes(id);
  return hasLostVote ? ["this node has lost its vote while it was away"] : [];
}

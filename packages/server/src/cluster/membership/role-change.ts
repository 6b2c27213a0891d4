import { quorumOf } from "@dister/raft/internal";
import { type Member, type Membership, type NodeId, type NodeInfo, ROLE, type Role } from "@dister/types";

/** The leader's information about the roles of nodes. */
export interface RoleFacts {
  readonly self: Pick<NodeInfo, "id" | "role">;
  /** Information about a connected peer, undefined if not connected. */
  readonly connectedPeer: (id: NodeId) => { readonly info: Pick<NodeInfo, "role"> } | undefined;
  /** True for members that the leader can count on for its next commit, including itself. */
  readonly answers: (id: NodeId) => boolean;
}

/** What the leader has to do about members whose configured role differs from their role in the log. */
export interface RoleChanges {
  /** The next member to update, with its new values; null for none. */
  readonly next: Member | null;
  /** Servers that have become monitors, but keep their votes because the reachable servers would otherwise have no majority. */
  readonly held: readonly Member[];
  /** True if the leader itself has become a monitor, and must transfer leadership first. */
  readonly leaderLeaves: boolean;
}

/**
 * Compares the current roles of the members with the log. A monitor that became a server is promoted later, like every
 * learner. A server that became a monitor loses its vote if the others have a majority without it.
 */
export function roleChanges(membership: Membership, facts: RoleFacts): RoleChanges {
  const held: Member[] = [];
  let next: Member | null = null;
  let leaderLeaves = false;
  for (const member of membership.members) {
    const role = roleOf(member, facts);
    if (role === member.role || role === ROLE.client) continue;
    if (role === ROLE.monitor && member.voter && member.id === facts.self.id) leaderLeaves = true;
    else if (role === ROLE.monitor && member.voter && !canDecideWithout(member, membership, facts)) held.push(member);
    else next ??= { ...member, role, voter: role === ROLE.server && member.voter };
  }
  return { next, held, leaderLeaves };
}

/**
 * Returns the voters that can take over from a leader that has become a monitor: the connected voters that are still servers.
 * Without that restriction, leadership could alternate between two new monitors.
 */
export function stayingVoters({ members }: Membership, facts: RoleFacts): NodeId[] {
  return members
    .filter(({ id, voter }) => voter && id !== facts.self.id && facts.connectedPeer(id)?.info.role === ROLE.server)
    .map(({ id }) => id);
}

function roleOf(member: Member, { self, connectedPeer }: RoleFacts): Role {
  if (member.id === self.id) return self.role;
  return connectedPeer(member.id)?.info.role ?? member.role;
}

function canDecideWithout(leaving: Member, { members }: Membership, { answers }: RoleFacts): boolean {
  const left = members.filter(({ id, voter }) => voter && id !== leaving.id).map(({ id }) => id);
  return quorumOf(left, answers).isMajority;
}

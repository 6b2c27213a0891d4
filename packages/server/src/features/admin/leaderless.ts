import { type CoreStatus, quorumOf } from "@dister/raft/internal";
import type { NodeId } from "@dister/types";
import { voterIds } from "@dister/types/internal";

/** Explains why there is no leader, with the reachable and unreachable voters. */
export function leaderlessReason(status: CoreStatus, isUp: (id: NodeId) => boolean): string {
  const { membership, damaged, id: self } = status;
  const voters = voterIds(membership);
  if (voters.length === 0) return "no leader: this node has not received the membership yet";
  const names = new Map(membership.members.map(({ id, name }) => [id, name]));
  const listOf = (ids: readonly NodeId[]): string => ids.map((id) => names.get(id) ?? id).join(", ");
  const { reached, needed, isMajority } = quorumOf(voters, (id) => id === self || isUp(id));
  const missing = voters.filter((id) => !reached.includes(id));
  const ownLog = damaged ? "; this node does not vote, because its log is damaged" : "";
  if (isMajority) {
    const count = missing.length === 0 ? `all ${voters.length}` : `${reached.length} of ${voters.length}`;
    return `no leader: ${count} voters are reachable, election in progress${ownLog}`;
  }
  const others = reached.filter((id) => id !== self);
  const reachable = others.length === 0 ? "" : ` (${listOf(reached)})`;
  return (
    `no leader: ${reached.length} of ${voters.length} voters reachable${reachable}, ${needed} needed; ` +
    `unreachable: ${listOf(missing)}${ownLog}`
  );
}

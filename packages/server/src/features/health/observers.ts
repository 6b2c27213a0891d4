import { rankByKey } from "@dister/balance";
import { type Membership, type NodeId, voterIds } from "@dister/types";
import type { KnownCheck } from "./instances.ts";

/** The possible observers. */
export interface ObserverPool {
  /** Voters, in any order: a learner may not know all services yet. */
  readonly members: readonly NodeId[];
  readonly leader: NodeId | null;
  /** Number of observers per instance; 1: only the leader. */
  readonly observers: number;
  /**
   * All members if they are on several machines; null if they share one, where a loopback address means the same for
   * all.
   */
  readonly machines: ReadonlySet<NodeId> | null;
}

type CheckedInstance = Pick<KnownCheck, "key" | "type"> & {
  readonly instance: Pick<KnownCheck["instance"], "member" | "agent">;
};

/** Members with the same address are assumed to be on one machine. */
export function poolOf(membership: Membership, leader: NodeId | null, observers: number): ObserverPool {
  const hosts = new Set(membership.members.map(({ address }) => address.host));
  const machines = hosts.size > 1 ? new Set(membership.members.map(({ id }) => id)) : null;
  return { members: voterIds(membership), leader, observers, machines };
}

/** True if both have the same members, regardless of the leader. */
export function isSamePool(a: ObserverPool, b: ObserverPool): boolean {
  const membersOf = ({ members, machines }: ObserverPool): string => JSON.stringify([members, [...(machines ?? [])]]);
  return membersOf(a) === membersOf(b);
}

/** True if a check has its own observers. */
export function isRanked(
  { instance }: Pick<CheckedInstance, "instance">,
  { observers, machines }: ObserverPool,
): boolean {
  return observers > 1 && instance.agent === undefined && (machines === null || instance.member === undefined);
}

/**
 * Selects the observers of a check: the leader, or the configured number of members by rendezvous hashing, which
 * has the same result on all members with the same list, whichever node is the leader. A loopback address is checked by
 * the member at which it was registered, which is on the same machine, or by none if that member was removed. An agent checks
 * its own instances. A `ttl` check has none.
 */
export function observersOf(checked: CheckedInstance, pool: ObserverPool): NodeId[] {
  const { members, leader, observers, machines } = pool;
  const { member, agent } = checked.instance;
  if (checked.type === "ttl") return [];
  if (agent !== undefined) return [agent];
  if (machines !== null && member !== undefined) return machines.has(member) ? [member] : [];
  if (!isRanked(checked, pool)) return leader === null ? [] : [leader];
  return rankByKey(checked.key, members, (id) => id).slice(0, observers);
}

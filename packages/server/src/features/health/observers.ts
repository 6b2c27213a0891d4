import { rankByKey } from "@dister/balance";
import { memberIdByName } from "@dister/store/internal";
import type { Membership, NodeId } from "@dister/types";
import { voterIds } from "@dister/types/internal";
import type { KnownCheck } from "./instances.ts";

/** The members from which the observers of a check are chosen. */
export interface ObserverPool {
  /** The voters, in any order. Learners are left out, because they may not know all services yet. */
  readonly members: readonly NodeId[];
  readonly leader: NodeId | null;
  /** Number of observers per instance; 1: only the leader. */
  readonly observers: number;
  /**
   * The id of each member by the values that an instance's `member` can have for it, if the members are on several machines. Null if
   * all share one machine, where any member can check a loopback address.
   */
  readonly machines: ReadonlyMap<string, NodeId> | null;
}

type CheckedInstance = Pick<KnownCheck, "key" | "type"> & {
  readonly instance: Pick<KnownCheck["instance"], "member" | "agent">;
};

/** Builds the pool from the membership. Members with the same host are assumed to be on one machine. */
export function poolOf(membership: Membership, leader: NodeId | null, observers: number): ObserverPool {
  const hosts = new Set(membership.members.map(({ address }) => address.host));
  const ids = membership.members.flatMap(({ id, name }) => [id, memberIdByName(name)].map((key) => [key, id] as const));
  const machines = hosts.size > 1 ? new Map(ids) : null;
  return { members: voterIds(membership), leader, observers, machines };
}

/** True if two pools offer the same members for running checks. It does not matter which member is the leader. */
export function isSamePool(a: ObserverPool, b: ObserverPool): boolean {
  const membersOf = ({ members, machines }: ObserverPool): string => JSON.stringify([members, [...(machines ?? [])]]);
  return membersOf(a) === membersOf(b);
}

/** True if the observers of a check are chosen by hashing its key, rather than being the leader, an agent, or one fixed member. */
export function isRanked(
  { instance }: Pick<CheckedInstance, "instance">,
  { observers, machines }: ObserverPool,
): boolean {
  return observers > 1 && instance.agent === undefined && (machines === null || instance.member === undefined);
}

/**
 * Selects the observers of a check.
 * - A `ttl` check has no observers.
 * - An agent checks its own instances.
 * - A loopback address is checked by the member on the same machine, or by nobody if that member was removed.
 * - Any other check is run by the leader or, if several observers are configured, by that many voters. They are chosen by
 *   rendezvous hashing, so all members get the same result, whichever node leads.
 */
export function observersOf(checked: CheckedInstance, pool: ObserverPool): NodeId[] {
  const { members, leader, observers, machines } = pool;
  const { member, agent } = checked.instance;
  if (checked.type === "ttl") return [];
  if (agent !== undefined) return [agent];
  if (machines !== null && member !== undefined) return machines.has(member) ? [machines.get(member)!] : [];
  if (!isRanked(checked, pool)) return leader === null ? [] : [leader];
  return rankByKey(checked.key, members, (id) => id).slice(0, observers);
}

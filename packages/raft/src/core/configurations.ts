import { LIMITS, type Membership, type NodeId } from "@dister/types";
import { invariant, stateVersionOf, voterIds } from "@dister/types/internal";

/**
 * The known memberships, oldest first. The newest takes effect when it is appended (dissertation §4.1). If its entry is
 * overwritten, the previous one takes effect again (scenario M3).
 */
export class Configurations {
  #known: { readonly index: number; readonly membership: Membership }[];
  #voters: NodeId[] = [];

  /** @param index - applied index at which `membership` was read from the state machine. */
  constructor(index: number, membership: Membership) {
    this.#known = [{ index, membership }];
    this.#refresh();
  }

  get current(): Membership {
    return this.#known.at(-1)!.membership;
  }

  /** Log index of the entry that set the current membership. For the initial membership, it is 0 or the index of the snapshot. */
  get index(): number {
    return this.#known.at(-1)!.index;
  }

  get voters(): readonly NodeId[] {
    return this.#voters;
  }

  isVoter(id: NodeId): boolean {
    return this.#voters.includes(id);
  }

  /**
   * Returns true if the node is a voter in the current membership, or in an earlier one that takes effect again if the
   * entries after `commit` are overwritten.
   */
  isVoterUnlessCommitted(id: NodeId, commit: number): boolean {
    for (const { index, membership } of [...this.#known].reverse()) {
      if (membership.members.some((member) => member.id === id && member.voter)) return true;
      if (index <= commit) return false;
    }
    return false;
  }

  /** Returns true if the node is in a known membership, or if no membership is known yet. */
  isKnown(id: NodeId): boolean {
    const lists = this.#known.map(({ membership }) => membership.members);
    return this.current.members.length === 0 || lists.some((members) => members.some((member) => member.id === id));
  }

  isMember(id: NodeId): boolean {
    return this.current.members.some((member) => member.id === id);
  }

  append(index: number, membership: Membership): void {
    invariant(index > this.index, `membership at ${index} is not after ${this.index}`);
    this.#known.push({ index, membership });
    this.#refresh();
  }

  /** Drops the memberships of truncated entries. */
  truncateFrom(index: number): void {
    while (this.#known.length > 1 && this.index >= index) this.#known.pop();
    this.#refresh();
  }

  /** Drops memberships that cannot take effect again, because a later one is applied. */
  applied(index: number): void {
    while (this.#known.length > 1 && this.#known[1]!.index <= index) this.#known.shift();
  }

  reset(index: number, membership: Membership): void {
    this.#known = [{ index, membership }];
    this.#refresh();
  }

  #refresh(): void {
    this.#voters = voterIds(this.current);
  }
}

/**
 * Returns why a membership change is invalid, or undefined if it is valid. A change adds or removes at most one voter
 * and leaves at least one, so that any two majorities overlap.
 */
export function membershipObjection(from: Membership, to: Membership): string | undefined {
  const before = new Set(voterIds(from));
  const after = new Set(voterIds(to));
  if (after.size === 0) return "the last voter cannot be removed";
  if (to.members.length > LIMITS.membersMax) return `a cluster has at most ${LIMITS.membersMax} members`;
  const added = [...after].filter((id) => !before.has(id)).length;
  const removed = [...before].filter((id) => !after.has(id)).length;
  if (added + removed > 1) return `only one voter can change at a time: got ${added} added and ${removed} removed`;
  const previous = stateVersionOf(from);
  const next = stateVersionOf(to);
  if (next < previous) return `the state version cannot decrease from ${previous} to ${next}`;
  if (new Set(to.members.map((member) => member.id)).size !== to.members.length) return "a member is listed twice";
  return undefined;
}

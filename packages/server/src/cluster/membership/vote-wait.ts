import { commandLine } from "@dister/model/text";
import type { Clock, Member, Membership, NodeId } from "@dister/types";
import { voterIds } from "@dister/types/internal";
import { awaitedMembers, SILENT_MS, spareVoters } from "./replacement.ts";

/** The longest wait after the vote, in milliseconds. A new leader starts the minute of a silent voter again. */
const AFTER_VOTE_MS_MAX = 2 * SILENT_MS;

interface VoteWaitParts {
  readonly id: NodeId;
  readonly isUp: (id: NodeId) => boolean;
  readonly clock: Clock;
  readonly minVoters: number;
}

/**
 * Tells an operator what a new server waits for, as far as the server itself can see it. The server first waits for its vote. If
 * it gets that vote beside a voter that it cannot reach, it then waits until that voter answers or loses its vote, because the
 * operator stops the next server as soon as this one is ready. A voter that fails later is never waited for.
 */
export class VoteWait {
  readonly #parts: VoteWaitParts;
  #isLearner = false;
  /** The voters that have been unreachable ever since this server got its vote. */
  #unreachable: readonly Member[] = [];
  #votedAtMs = 0;

  constructor(parts: VoteWaitParts) {
    this.#parts = parts;
  }

  /** Call this after each change of the membership, and regularly. */
  update(membership: Membership): void {
    const { id, isUp, clock, minVoters } = this.#parts;
    const self = membership.members.find((member) => member.id === id);
    const unreachable = spareVoters(membership, minVoters).filter((voter) => voter !== self && !isUp(voter.id));
    if (this.#isLearner && self?.voter) {
      this.#unreachable = unreachable;
      this.#votedAtMs = clock.nowMs();
    }
    this.#isLearner = self?.voter === false;
    const isOver = clock.nowMs() - this.#votedAtMs >= AFTER_VOTE_MS_MAX;
    this.#unreachable = isOver ? [] : unreachable.filter((one) => this.#unreachable.some(({ id }) => id === one.id));
  }

  reasonWithoutVote(self: Member, membership: Membership): string {
    const awaited = awaitedMembers(self, membership, this.#parts.isUp);
    if (awaited.length > 0) return `waiting for a vote ${untilGone(awaited)}`;
    const delay = voterIds(membership).length % 2 === 1 ? ", or a minute later if the leader cannot reach a voter" : "";
    return `waiting for a vote, which it gets when it has caught up${delay}`;
  }

  /** Undefined if this server waits for nothing. */
  get reasonWithVote(): string | undefined {
    return this.#unreachable.length > 0 ? `voting, but waiting ${untilGone(this.#unreachable)}` : undefined;
  }
}

function untilGone(members: readonly Member[]): string {
  const names = members.map(({ name }) => name).join(" and ");
  const ids = members.map(({ id }) => id);
  return `until ${names} answers again, or has been silent for a minute. If ${names} will not return, \`${commandLine("node rm", ...ids)}\` ends the wait`;
}

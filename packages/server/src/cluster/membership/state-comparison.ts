import {
  type Clock,
  type Command,
  type CommandOutcome,
  DisterError,
  type LogFields,
  type Logger,
  logIdIndex,
  type Membership,
  type NodeId,
  type StateReader,
  type Timer,
} from "@dister/types";
import type { StateDigest } from "@dister/types/internal";
import type { Peers } from "../../peers/peers.ts";

/** Time between two comparisons. */
export const COMPARE_MS = 10_000;
/**
 * How often a member asks all members to hash their complete replicated state for comparison, in milliseconds. Each such request
 * is an entry in the log.
 */
export const REQUEST_MS = 600_000;
/** A request is repeated after this many milliseconds if too few members had its digest for a comparison. */
const REPEAT_MS = 60_000;

interface Parts {
  readonly self: NodeId;
  readonly raft: { readonly membership: Membership };
  readonly state: Pick<StateReader, "digests">;
  readonly gateway: { write(command: Command): Promise<CommandOutcome> };
  readonly peers: Pick<Peers, "call">;
  readonly isUp: (id: NodeId) => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Compares digests of this node's state with those of the other members. Equal logs lead to equal states, unless memory, a disk,
 * or the software is faulty. Members compute a digest after a fixed number of entries. An idle cluster never reaches that number,
 * so each member also requests a digest after its start and at intervals.
 */
export class StateComparison {
  readonly #parts: Parts;
  readonly #onDifferent: (error: DisterError) => void;
  /** The log indexes at which this node's state hash has already been compared with those of the other members. */
  #compared = new Set<number>();
  /** The log index at which this member last asked all members to hash their state, and the time at which it will ask again. */
  #requested: { readonly index: number; nextMs: number } | undefined;
  #timer: Timer | undefined;
  #stopped = false;

  /** @param onDifferent - called if this node differs from a majority: it must not answer from its state any more. */
  constructor(parts: Parts, onDifferent: (error: DisterError) => void) {
    this.#parts = parts;
    this.#onDifferent = onDifferent;
  }

  start(): void {
    this.#timer = this.#parts.clock.setTimer(COMPARE_MS, () => {
      void this.#compare()
        .then(() => this.#request())
        .catch((error: unknown) => this.#parts.logger.warn("cannot compare the states of members", { error }))
        .finally(() => {
          if (!this.#stopped) this.start();
        });
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  async #compare(): Promise<void> {
    const { self, raft, state, peers, isUp, clock, logger } = this.#parts;
    const all = state.digests();
    const own = all.filter(({ index }) => !this.#compared.has(index));
    this.#compared = new Set(all.map(({ index }) => index).filter((index) => this.#compared.has(index)));
    const { members } = raft.membership;
    if (own.length === 0 || members.length < 2) return;
    const others = members.filter(({ id }) => id !== self && isUp(id));
    // A member that does not answer is compared next time.
    const answers = await Promise.all(others.map(({ id }) => peers.call(id, "state.digests", null).catch(() => [])));
    const majority = Math.floor(members.length / 2) + 1;
    let difference: LogFields | undefined;
    for (const { version, index, hash } of own.toReversed()) {
      const isSame = (one: StateDigest): boolean => one.version === version && one.index === index;
      const hashes = answers.flatMap((digests) => digests.filter(isSame).map((one) => one.hash));
      if (hashes.length + 1 < majority) continue;
      this.#compared.add(index);
      if (index === this.#requested?.index) this.#requested.nextMs = clock.nowMs() + REQUEST_MS;
      const different = hashes.filter((one) => one !== hash);
      if (different.length === 0) continue;
      const isOutvoted = different.some((one) => hashes.filter((other) => other === one).length >= majority);
      if (isOutvoted) return this.#onDifferent(new DisterError("DISTER_ERR_DIVERGED", { index }));
      difference ??= { index, members: members.length, different: different.length };
    }
    if (difference !== undefined) logger.error("the states of members differ", difference);
  }

  async #request(): Promise<void> {
    const { raft, gateway, clock } = this.#parts;
    if (this.#stopped || raft.membership.members.length < 2 || clock.nowMs() < (this.#requested?.nextMs ?? 0)) return;
    // Without a leader, the next comparison tries again.
    const outcome = await gateway.write({ type: "digest" }).catch(() => undefined);
    if (outcome !== undefined)
      this.#requested = { index: logIdIndex(outcome.logId), nextMs: clock.nowMs() + REPEAT_MS };
  }
}

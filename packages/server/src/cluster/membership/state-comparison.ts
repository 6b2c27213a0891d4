import {
  type Clock,
  DisterError,
  type Logger,
  type Membership,
  type NodeId,
  type StateDigest,
  type StateReader,
  type Timer,
} from "@dister/types";
import type { Peers } from "../../peers/peers.ts";

/** Time between two comparisons. */
export const COMPARE_MS = 10_000;

interface Parts {
  readonly self: NodeId;
  readonly raft: { readonly membership: Membership };
  readonly state: Pick<StateReader, "digests">;
  readonly peers: Pick<Peers, "call">;
  readonly isUp: (id: NodeId) => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Compares the state of this node with that of the other members. Equal logs lead to equal states, unless memory, a disk, or
 * the software is faulty.
 */
export class StateComparison {
  readonly #parts: Parts;
  readonly #onDifferent: (error: DisterError) => void;
  /** Newest compared index. */
  #compared = 0;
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
    const { self, raft, state, peers, isUp, logger } = this.#parts;
    const own = state.digests().filter(({ index }) => index > this.#compared);
    const { members } = raft.membership;
    if (own.length === 0 || members.length < 2) return;
    const others = members.filter(({ id }) => id !== self && isUp(id));
    // A member that does not answer is compared next time.
    const answers = await Promise.all(others.map(({ id }) => peers.call(id, "state.digests", null).catch(() => [])));
    const majority = Math.floor(members.length / 2) + 1;
    for (const { version, index, hash } of own.toReversed()) {
      const isSame = (one: StateDigest): boolean => one.version === version && one.index === index;
      const hashes = answers.flatMap((digests) => digests.filter(isSame).map((one) => one.hash));
      if (hashes.length + 1 < majority) continue;
      this.#compared = index;
      const different = hashes.filter((one) => one !== hash);
      if (different.length === 0) return;
      const isOutvoted = different.some((one) => hashes.filter((other) => other === one).length >= majority);
      if (isOutvoted) return this.#onDifferent(new DisterError("DISTER_ERR_DIVERGED", { index }));
      logger.error("the states of members differ", { index, members: members.length, different: different.length });
      return;
    }
  }
}

import type { IdentityFile } from "@dister/raft/internal/identity";
import { type Clock, type Logger, type NodeInfo, RAFT_ROLE, type Timer } from "@dister/types";
import type { Discovery } from "../discovery/discovery.ts";
import type { OtherClusters } from "../discovery/other-clusters.ts";
import { addressKey, helloAddressOf } from "../discovery/peer-address.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";

const STEP_MS = 50;

interface SplitBrainCheckParts {
  readonly identity: IdentityFile;
  readonly discovery: Pick<Discovery, "searching">;
  readonly others: Pick<OtherClusters, "nodes">;
  readonly directory: Pick<PeerDirectory, "freeServers">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Prevents a split brain: a node that `restore` or `recover` has just made must not serve beside another cluster of its group,
 * which usually comes from the same command on another server. Each cluster would accept writes that the other never sees.
 *
 * A node listens before it searches, so of two such nodes that can reach each other, at least one finds the other. A node that falls
 * silent may only be restarting, so this node waits until the other one has been reset, or until an operator restarts this node.
 */
export class SplitBrainCheck {
  readonly #parts: SplitBrainCheckParts;
  /** The nodes of other clusters by their addresses. */
  readonly #otherNodes = new Map<string, NodeInfo>();
  #timer: Timer | null = null;
  #stopped = false;

  constructor(parts: SplitBrainCheckParts) {
    this.#parts = parts;
  }

  /** Why the node does not serve yet, as text for operators. Null if it was not restored, or has served since. */
  get waitingFor(): string | null {
    const { identity, discovery } = this.#parts;
    if (identity.current.origin === undefined) return null;
    if (this.#otherNodes.size === 0) return discovery.searching ?? "starting";
    const names = [...this.#otherNodes].map(([address, { name }]) => `${name} at ${address}`).join(", ");
    return (
      `this node was just restored or recovered, but another cluster of its group runs (${names}). Only one server may be restored. ` +
      "Choose one; on each of the others, stop the node, run `dister node reset`, and start it again. " +
      "If you stop the others for good, restart this node"
    );
  }

  /** Resolves when the node may serve. That is recorded on disk, so later starts do not search. Never resolves after {@link stop}. */
  async passed(): Promise<void> {
    const { identity, clock } = this.#parts;
    while (!this.#isAlone()) {
      await new Promise<void>((resolve) => {
        if (!this.#stopped) this.#timer = clock.setTimer(STEP_MS, resolve);
      });
    }
    await identity.forgetOrigin();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #isAlone(): boolean {
    const { identity, discovery, others, directory, logger } = this.#parts;
    const hadOtherNodes = this.#otherNodes.size > 0;
    for (const info of others.nodes) {
      // A leftover member of the old cluster does no harm as long as it does not lead.
      const isLeftover = info.cluster === identity.current.origin?.cluster && info.raft !== RAFT_ROLE.leader;
      if (!isLeftover) this.#otherNodes.set(addressKey(helloAddressOf(info)), info);
    }
    for (const { info } of directory.freeServers()) this.#otherNodes.delete(addressKey(helloAddressOf(info)));
    if (!hadOtherNodes && this.#otherNodes.size > 0)
      logger.error("this restored node does not serve", { reason: this.waitingFor });
    return this.#otherNodes.size === 0 && discovery.searching === null;
  }
}

import { type Clock, DisterError, isDisterError, type NodeInfo, type PeerRpc, RAFT_ROLE } from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import { sleep } from "@dister/types/internal/timers";

/**
 * How long to wait before looking for a leader, in milliseconds. Members dial a node at least once a second. Within a few more
 * seconds, they elect a leader, or a leader without a majority steps down.
 */
const SETTLE_MS = 5_000;

/** True for an error about a damaged log or database. */
export function isDamage(error: unknown): error is DisterError {
  return isDisterError(error, "DISTER_ERR_LOG_CORRUPT") || isDisterError(error, "DISTER_ERR_DAMAGED");
}

/**
 * Decides what a member should do if its data is too damaged to start. It cannot read its membership, but the other members dial
 * it. If one of them is the leader, a majority has all committed entries without this node, so the node can safely be reset.
 */
export class DamagedStart {
  readonly #cluster: string;
  readonly #addresses = new Map<string, { host: string; raftPort: number }>();

  constructor(cluster: string) {
    this.#cluster = cluster;
  }

  observe({ id, cluster, ip, ports }: NodeInfo): void {
    if (cluster === this.#cluster) this.#addresses.set(id, { host: ip, raftPort: ports.raft });
  }

  /**
   * Adds advice on how to recover to the error of the start. If a leader is found, its address is in `details.leader`, and the
   * node can be reset to join again.
   */
  async failure(
    error: DisterError,
    parts: { directory: string; rpc: Pick<PeerRpc, "hello">; clock: Clock },
  ): Promise<DisterError> {
    await sleep(parts.clock, SETTLE_MS);
    const leader = await this.#findLeader(parts.rpc);
    const rejoin = `If a majority of the other members runs, \`dister node reset\` moves ${parts.directory} aside, and this node joins again`;
    const message = `${error.message}. ${rejoin}; otherwise use \`dister recover\` on another member, or \`dister snapshot restore\``;
    return new DisterError(
      error.code,
      { ...error.details, ...(leader && { leader }) },
      { cause: error.cause, message },
    );
  }

  async #findLeader(rpc: Pick<PeerRpc, "hello">): Promise<string | undefined> {
    for (const address of [...this.#addresses.values()]) {
      const info = await rpc.hello(address, { timeoutMs: 1_000 }).catch(() => undefined);
      if (info?.cluster === this.#cluster && info.raft === RAFT_ROLE.leader)
        return writtenAddress(address.host, address.raftPort);
    }
    return undefined;
  }
}

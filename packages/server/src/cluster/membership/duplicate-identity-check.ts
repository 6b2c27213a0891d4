import { DisterError, type NodeId, type NodeInfo, type PeerAddress } from "@dister/types";
import type { Peers } from "../../peers/peers.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";

/**
 * Detects a copied data folder: two processes with one node id would vote twice. Each node asks each connected peer
 * which process answers on the peer's own connection to that id. If it is another process, this node is the copy
 * because it connected later. Two copies without a common peer are not detected.
 */
export class DuplicateIdentityCheck {
  readonly #self: Self;
  readonly #directory: PeerDirectory;
  readonly #peers: Peers;
  readonly #onDuplicate: (error: DisterError) => void;
  /** Peers that were asked since they connected. */
  #asked: ReadonlySet<NodeId> = new Set();

  /**
   * @param onDuplicate - called once per peer that is connected to another process with this id; the node must stop.
   */
  constructor(
    parts: { self: Self; directory: PeerDirectory; peers: Peers },
    onDuplicate: (error: DisterError) => void,
  ) {
    this.#self = parts.self;
    this.#directory = parts.directory;
    this.#peers = parts.peers;
    this.#onDuplicate = onDuplicate;
  }

  /** Asks the peers that have connected since the last call. */
  check(connected: readonly NodeId[]): void {
    const asked = this.#asked;
    this.#asked = new Set(connected);
    for (const peer of connected) if (!asked.has(peer)) void this.#ask(peer);
  }

  async #ask(peer: NodeId): Promise<void> {
    // An older version or a stopping peer; the next connection repeats the request.
    const other = await this.#peers.call(peer, "identity.duplicate", null).catch(() => null);
    if (other === null) return;
    const { id } = this.#self;
    const reason =
      `node ${id} already runs at ${other.host}, raft port ${other.ports.raft}: one data folder is a copy of the other; ` +
      "run `dister node reset` on one of them";
    this.#onDuplicate(new DisterError("DISTER_ERR_IDENTITY", { reason }));
  }

  /** Address of another process that uses the id of `from`, as seen on this node's own connection; null for none. */
  async findDuplicate(from: NodeInfo): Promise<PeerAddress | null> {
    const current = await this.#peers.call(from.id, "node.info", null).catch(() => undefined);
    if (current === undefined || current.boot === from.boot) return null;
    const host = this.#directory.get(from.id)?.address.host ?? current.ip;
    return { host, ports: current.ports };
  }
}

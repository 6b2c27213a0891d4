import { DisterError, type NodeId, type NodeInfo, type PeerAddress } from "@dister/types";
import type { Peers } from "../../peers/peers.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";

/**
 * Detects that a data directory was copied, because two processes with the same node id would vote twice. This node asks each
 * connected peer which process the peer reaches when it calls this node's id. If the peer reaches another process, this node
 * counts as the copy, because it connected later. Two copies that have no peer in common are not detected.
 */
export class DuplicateIdentityCheck {
  readonly #self: Self;
  readonly #directory: PeerDirectory;
  readonly #peers: Peers;
  readonly #onDuplicate: (error: DisterError) => void;
  /** The peers that have been asked since they last connected. */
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

  /** Asks each newly connected peer whether it knows another process with this node's id. */
  check(connected: readonly NodeId[]): void {
    const asked = this.#asked;
    this.#asked = new Set(connected);
    for (const peer of connected) if (!asked.has(peer)) void this.#ask(peer);
  }

  async #ask(peer: NodeId): Promise<void> {
    // The call fails if the peer is stopping. It is repeated at the next connection.
    const other = await this.#peers.call(peer, "identity.duplicate", null).catch(() => null);
    if (other === null) return;
    const { id } = this.#self;
    const reason =
      `node ${id} already runs at ${other.host}, raft port ${other.ports.raft}: one data directory is a copy of the other; ` +
      "run `dister node reset` on one of them";
    this.#onDuplicate(new DisterError("DISTER_ERR_IDENTITY", { reason }));
  }

  /**
   * Returns the address of another process with the node id of `from`, if this node is connected to such a process. Otherwise,
   * null.
   */
  async findDuplicate(from: NodeInfo): Promise<PeerAddress | null> {
    const current = await this.#peers.call(from.id, "node.info", null).catch(() => undefined);
    if (current === undefined || current.boot === from.boot) return null;
    const host = this.#directory.get(from.id)?.address.host ?? current.ip;
    return { host, ports: current.ports };
  }
}

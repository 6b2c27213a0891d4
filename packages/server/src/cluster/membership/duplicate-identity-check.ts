import { DisterError, type NodeId, type NodeInfo, type PeerAddress, type PeerRpc } from "@dister/types";
import { JsonRpc } from "../../peers/json-rpc.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";

const CALL_MS = 1_000;

/**
 * Detects a copied data folder: two processes with one node id would vote twice. Each node asks each connected peer
 * which process answers on the peer's own connection to that id. If it is another process, this node is the copy
 * because it connected later. Two copies without a common peer are not detected.
 */
export class DuplicateIdentityCheck {
  readonly #self: Self;
  readonly #directory: PeerDirectory;
  readonly #json: JsonRpc;
  readonly #onDuplicate: (error: DisterError) => void;
  /** Peers that were asked since they connected. */
  #asked: ReadonlySet<NodeId> = new Set();

  /**
   * @param onDuplicate - called once per peer that is connected to another process with this id; the node must stop.
   */
  constructor(
    parts: { self: Self; directory: PeerDirectory; rpc: PeerRpc },
    onDuplicate: (error: DisterError) => void,
  ) {
    this.#self = parts.self;
    this.#directory = parts.directory;
    this.#json = new JsonRpc(parts.rpc);
    this.#onDuplicate = onDuplicate;
    this.#json.serve<null, PeerAddress | null>("identity.twin", (from) => this.#duplicateOf(from));
  }

  /** Asks the peers that have connected since the last call. */
  check(connected: readonly NodeId[]): void {
    const asked = this.#asked;
    this.#asked = new Set(connected);
    for (const peer of connected) if (!asked.has(peer)) void this.#ask(peer);
  }

  async #ask(peer: NodeId): Promise<void> {
    // An older version or a stopping peer; the next connection repeats the question.
    const other = await this.#json
      .call<null, PeerAddress | null>(peer, "identity.twin", null, 2 * CALL_MS)
      .catch(() => null);
    if (other === null) return;
    const { id } = this.#self;
    const reason =
      `node ${id} already runs at ${other.host}, raft port ${other.ports.raft}: one data folder is a copy of the other; ` +
      "run `dister node reset` on one of them";
    this.#onDuplicate(new DisterError("DISTER_ERR_IDENTITY", { reason }));
  }

  /** Address of another process that uses the id of `from`, as seen on this node's own connection; null for none. */
  async #duplicateOf(from: NodeInfo): Promise<PeerAddress | null> {
    const current = await this.#json.call<null, NodeInfo>(from.id, "node.info", null, CALL_MS).catch(() => undefined);
    if (current === undefined || current.boot === from.boot) return null;
    const host = this.#directory.get(from.id)?.address.host ?? current.ip;
    return { host, ports: current.ports };
  }
}

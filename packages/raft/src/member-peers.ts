import { ENTRY_KIND, type LogEntry, type NodeId, type PeerAddress, type Transport } from "@dister/types";
import type { RaftCore } from "./core/core.ts";

/**
 * Tells the transport the addresses of the members, and of other nodes that need a reply. A removed member stays a peer until its
 * removal is applied.
 */
export class MemberPeers {
  readonly #self: NodeId;
  readonly #core: RaftCore;
  readonly #transport: Transport;
  /** The members whose addresses the transport has been told. */
  readonly #peers = new Set<NodeId>();
  /** The peers that were dialed only to reply to them. They stay while they are connected, because a vote is sent only after a write. */
  readonly #guests = new Set<NodeId>();

  constructor(self: NodeId, core: RaftCore, transport: Transport) {
    this.#self = self;
    this.#core = core;
    this.#transport = transport;
  }

  /** Call this at the start, and whenever the current membership may have changed. */
  update(): void {
    for (const { id, address } of this.#core.membership.members) {
      if (id === this.#self) continue;
      this.#transport.setPeer(id, address);
      this.#peers.add(id);
    }
    for (const id of this.#peers) {
      if (this.#core.isKnown(id) || this.#guests.has(id)) continue;
      this.#transport.removePeer(id);
      this.#peers.delete(id);
    }
  }

  /** Connects to the sender of a message. A new member, or one that was down, may not have a leader or candidate in its membership yet. */
  heardFrom(id: NodeId, addressOf?: (id: NodeId) => PeerAddress | undefined): void {
    if (this.#peers.has(id)) return;
    const address = addressOf?.(id);
    if (address === undefined) return;
    this.#transport.setPeer(id, address);
    this.#peers.add(id);
    this.#guests.add(id);
  }

  /** Call this when the connection to a peer has closed. */
  disconnected(id: NodeId): void {
    if (this.#guests.delete(id)) this.update();
  }

  /** Call this after the core has learned that these entries are applied. */
  applied(entries: readonly LogEntry[]): void {
    if (entries.some(({ kind }) => kind === ENTRY_KIND.membership)) this.update();
  }
}

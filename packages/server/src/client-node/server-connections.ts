import type { Clock, NodeId, PeerAddress, Transport } from "@dister/types";
import type { Heartbeat } from "./heartbeat.ts";

/** The time in which a new connection must lead to an answered heartbeat, in milliseconds. After it, the other servers are dialed. */
const TRIAL_MS = 3_000;

type Connections = Pick<Transport, "isUp" | "setPeer" | "removePeer">;

interface ServerConnectionsParts {
  readonly transport: Connections;
  /** A function, because the heartbeat is created later. */
  readonly heartbeat: () => Pick<Heartbeat, "following" | "isLarge">;
  readonly clock: Pick<Clock, "nowMs">;
}

/**
 * Stands between the peer directory of a client node and its transport. In a small cluster, the node connects to every server, so that
 * a failover needs no handshake. In a large one, those connections would cost the servers hundreds of megabytes. There, the node dials only
 * while it has no server. It keeps a connection that is open.
 */
export class ServerConnections implements Connections {
  readonly #parts: ServerConnectionsParts;
  /** When each connected server was first seen to be connected. */
  readonly #upSinceMs = new Map<NodeId, number>();

  constructor(parts: ServerConnectionsParts) {
    this.#parts = parts;
  }

  isUp(id: NodeId): boolean {
    const { transport, clock } = this.#parts;
    const isUp = transport.isUp(id);
    if (!isUp) this.#upSinceMs.delete(id);
    else if (!this.#upSinceMs.has(id)) this.#upSinceMs.set(id, clock.nowMs());
    return isUp;
  }

  /** The directory repeats this call for as long as the server is not connected. */
  setPeer(id: NodeId, address: PeerAddress): void {
    if (this.#isDialing) this.#parts.transport.setPeer(id, address);
    else this.removePeer(id);
  }

  removePeer(id: NodeId): void {
    this.#upSinceMs.delete(id);
    this.#parts.transport.removePeer(id);
  }

  get #isDialing(): boolean {
    const { following, isLarge } = this.#parts.heartbeat();
    if (!isLarge) return true;
    const nowMs = this.#parts.clock.nowMs();
    return following === null && [...this.#upSinceMs.values()].every((sinceMs) => nowMs - sinceMs >= TRIAL_MS);
  }
}

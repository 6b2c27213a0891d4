import type { Clock, NodeId, PeerAddress, Rng, Transport } from "@dister/types";
import { REST_MS_PER_MACHINE } from "../peers/client-messages.ts";
import type { Heartbeat } from "./heartbeat.ts";

/** The longest rest while no server answers, in milliseconds. In that time, a new connection must lead to a heartbeat. */
const TRIAL_MS = 3_000;

type Connections = Pick<Transport, "isUp" | "setPeer" | "removePeer">;

interface ServerConnectionsParts {
  readonly transport: Connections;
  /** A function, because the heartbeat is created later. */
  readonly heartbeat: () => Pick<Heartbeat, "isFresh" | "machineCount">;
  readonly clock: Pick<Clock, "nowMs">;
  readonly rng: Pick<Rng, "next">;
}

/**
 * Stands between the peer directory of a client node and its transport. The node connects to every server, so that it needs no
 * handshake when one falls silent. After it has gained or lost a connection, it rests for a random time that grows with the fleet.
 * So neither the restart of a server nor the end of an outage makes all machines shake hands at once, unless they have no server.
 */
export class ServerConnections implements Connections {
  readonly #parts: ServerConnectionsParts;
  readonly #connected = new Set<NodeId>();
  /** When a connection was last seen to have opened or closed. */
  #changedMs = 0;
  /** The part of the longest rest that this node takes. */
  readonly #share: number;

  constructor(parts: ServerConnectionsParts) {
    this.#parts = parts;
    this.#share = parts.rng.next();
  }

  /** True while the node dials no further server. */
  get isResting(): boolean {
    const { isFresh, machineCount = 0 } = this.#parts.heartbeat();
    if (this.#connected.size === 0) return false;
    const longestMs = machineCount * REST_MS_PER_MACHINE[this.#connected.size === 1 ? "second" : "further"];
    const restMs = isFresh ? this.#share * longestMs : Math.min(longestMs, TRIAL_MS);
    return this.#parts.clock.nowMs() - this.#changedMs < restMs;
  }

  isUp(id: NodeId): boolean {
    const { transport, clock } = this.#parts;
    const isUp = transport.isUp(id);
    if (isUp !== this.#connected.has(id)) this.#changedMs = clock.nowMs();
    if (isUp) this.#connected.add(id);
    else this.#connected.delete(id);
    return isUp;
  }

  /** The directory repeats this call for as long as the server is not connected. */
  setPeer(id: NodeId, address: PeerAddress): void {
    if (this.isResting) this.removePeer(id);
    else this.#parts.transport.setPeer(id, address);
  }

  removePeer(id: NodeId): void {
    this.#connected.delete(id);
    this.#parts.transport.removePeer(id);
  }
}

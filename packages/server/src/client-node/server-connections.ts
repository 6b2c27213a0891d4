import { withJitter } from "@dister/model/scheduling";
import type { Clock, NodeId, PeerAddress, Rng, Transport } from "@dister/types";
import type { Heartbeat } from "./heartbeat.ts";

/** For each machine of the fleet, a node rests this many milliseconds between two connections. That is about two handshakes of a server. */
const REST_MS_PER_MACHINE = 10;
/** The longest rest while no server answers, in milliseconds. In that time, a new connection must lead to a heartbeat. */
const TRIAL_MS = 3_000;

type Connections = Pick<Transport, "isUp" | "setPeer" | "removePeer">;

interface ServerConnectionsParts {
  readonly transport: Connections;
  /** A function, because the heartbeat is created later. */
  readonly heartbeat: () => Pick<Heartbeat, "isFresh" | "machineCount">;
  readonly clock: Pick<Clock, "nowMs">;
  readonly rng: Rng;
}

/**
 * Stands between the peer directory of a client node and its transport. The node connects to every server, so that it needs no
 * handshake when one falls silent. After each new connection, it rests for a time that grows with the fleet. After an outage, every
 * machine thus has one server before the first has all.
 */
export class ServerConnections implements Connections {
  readonly #parts: ServerConnectionsParts;
  /** When each connected server was first seen to be connected. */
  readonly #upSinceMs = new Map<NodeId, number>();
  readonly #restMsPerMachine: number;

  constructor(parts: ServerConnectionsParts) {
    this.#parts = parts;
    this.#restMsPerMachine = withJitter(REST_MS_PER_MACHINE, parts.rng);
  }

  /** True while the node dials no further server. */
  get isResting(): boolean {
    const { isFresh, machineCount = 0 } = this.#parts.heartbeat();
    const restMs = Math.min(machineCount * this.#restMsPerMachine, isFresh ? Number.POSITIVE_INFINITY : TRIAL_MS);
    const nowMs = this.#parts.clock.nowMs();
    return this.#upSinceMs.values().some((sinceMs) => nowMs - sinceMs < restMs);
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
    if (this.isResting) this.removePeer(id);
    else this.#parts.transport.setPeer(id, address);
  }

  removePeer(id: NodeId): void {
    this.#upSinceMs.delete(id);
    this.#parts.transport.removePeer(id);
  }
}

import { LIMITS, type Logger } from "@dister/types/internal";
import type { Frame } from "../codec/frame.ts";
import type { Connection } from "../connection/connection.ts";

/**
 * How many frames all client connections together can have handled in one turn of the event loop. Each connection gets at least
 * one.
 */
const TURN_FRAMES = 128;

/**
 * Limits the resources that connections from client nodes use. Client nodes are the least trusted peers, so they all share one
 * budget for memory and one for processing time, which leaves the rest to the members.
 */
export class ClientConnections {
  readonly #logger: Logger;
  /**
   * The memory that each connection held when it was last measured. Any growth triggers a new measurement, so this is an upper
   * bound.
   */
  readonly #bytes = new Map<Connection, number>();
  #bytesTotal = 0;
  /** How many frames each connection has had handled in this turn of the event loop. */
  #frames = new Map<Connection, number>();
  /** The number of connections that had frames handled in the previous turn of the event loop. */
  #activeBefore = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get count(): number {
    return this.#bytes.size;
  }

  /**
   * Passes the frames from a client node's connection to `handler`, within the limits on memory and processing time that all
   * client nodes share.
   */
  listen(connection: Connection, handler: (frame: Frame) => void): void {
    this.#bytes.set(connection, 0);
    connection.onClose(() => {
      this.#bytesTotal -= this.#bytes.get(connection)!;
      this.#bytes.delete(connection);
    });
    connection.onGrowth(() => this.#limitBytes(connection));
    connection.listen((frame) => {
      handler(frame);
      this.#limitFrames(connection);
    });
  }

  #limitFrames(connection: Connection): void {
    if (this.#frames.size === 0) setImmediate(() => this.#nextTurn());
    const count = (this.#frames.get(connection) ?? 0) + 1;
    this.#frames.set(connection, count);
    if (count * Math.max(this.#frames.size, this.#activeBefore) >= TURN_FRAMES) connection.suspend();
  }

  #nextTurn(): void {
    const active = this.#frames.keys();
    this.#activeBefore = this.#frames.size;
    this.#frames = new Map();
    for (const connection of active) connection.resume();
  }

  #limitBytes(grown: Connection): void {
    const limit = LIMITS.clientNodesBytesMax;
    this.#measure(grown);
    if (this.#bytesTotal <= limit) return;
    for (const connection of this.#bytes.keys()) this.#measure(connection);
    if (this.#bytesTotal <= limit) return;
    const [largest, bytes] = [...this.#bytes].reduce((most, one) => (one[1] > most[1] ? one : most));
    const reason = `client nodes hold more than ${limit} bytes, and this connection holds the most: ${bytes}`;
    this.#logger.warn("connection of a client node closed", { address: largest.remoteAddress, reason });
    largest.close(reason);
  }

  #measure(connection: Connection): void {
    const { heldBytes } = connection;
    this.#bytesTotal += heldBytes - this.#bytes.get(connection)!;
    this.#bytes.set(connection, heldBytes);
  }
}

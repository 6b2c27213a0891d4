import { type Clock, LIMITS, type Logger } from "@dister/types";
import type { Frame } from "../codec/frame.ts";
import type { Connection } from "../connection/connection.ts";
import { REMOVED_REFUSAL } from "../connection/handshake.ts";
import { sourceOf } from "./admission.ts";
import { SilentClients } from "./silent-clients.ts";

/**
 * How many frames all client connections together can have handled in one turn of the event loop. Each connection gets at least
 * one.
 */
const TURN_FRAMES = 128;
/** What each connection adds to the shared budget for memory: enough for the open calls of a dozen watches. */
const CONNECTION_BYTES = 64 * 1024;
/** The part of the places that one source can take. So much is free in a cluster that does not warn of its size. */
const SOURCE_PART = 0.2;

/**
 * Limits the resources that connections from client nodes use. Client nodes are the least trusted peers, so they all share one
 * budget for memory and one for processing time, which leaves the rest to the members.
 */
export class ClientConnections {
  /** How many client nodes can be connected. */
  readonly max: number;
  /** Tells by the subject of its certificate whether a client node was removed from the cluster. */
  isRemoved: (subject: string) => boolean = () => false;
  readonly #logger: Logger;
  readonly #silent: SilentClients;
  /**
   * The number of connections from each source: an IPv4 address or IPv6 network, with the subject of a certificate. One machine thus
   * cannot take all places, while any number of machines with their own certificates can share the address of a NAT.
   */
  readonly #countBySource = new Map<string, number>();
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

  constructor({ logger, clock }: { readonly logger: Logger; readonly clock: Clock }, max: number) {
    this.max = max;
    this.#logger = logger;
    this.#silent = new SilentClients(clock);
  }

  get count(): number {
    return this.#bytes.size;
  }

  get fullestAddress(): { address: string; count: number; max: number } | undefined {
    let [source, count] = ["", 0];
    for (const entry of this.#countBySource) if (entry[1] > count) [source, count] = entry;
    return count === 0 ? undefined : { address: source.split(" ", 1)[0]!, count, max: this.#perSourceMax };
  }

  get #perSourceMax(): number {
    return Math.max(LIMITS.peerConnectionsPerAddressMax, Math.floor(SOURCE_PART * this.max));
  }

  /** The open connections of removed client nodes. */
  get removed(): Connection[] {
    return [...this.#bytes.keys()].filter(({ certificateSubject }) => this.isRemoved(certificateSubject));
  }

  /**
   * Returns why a client node with this address and this subject in its certificate is refused, as text for its operator; undefined
   * if it is accepted.
   */
  refusalOf(address: string, subject: string): string | undefined {
    if (this.isRemoved(subject)) return REMOVED_REFUSAL;
    if (this.count >= this.max)
      return `it has reached its limit of ${this.max} client nodes. Give the servers more memory or open files, or remove machines`;
    if ((this.#countBySource.get(sourceKey(address, subject)) ?? 0) < this.#perSourceMax) return undefined;
    return `it has reached its limit of ${this.#perSourceMax} client nodes at one address. Give each machine its own certificate, or its own address`;
  }

  /**
   * Passes the frames from a client node's connection to `handler`, within the limits on memory and processing time that all
   * client nodes share.
   * @param handler - for a call, returns a promise that resolves when the call is answered.
   */
  listen(connection: Connection, handler: (frame: Frame) => Promise<void> | undefined): void {
    const source = sourceKey(connection.remoteAddress, connection.certificateSubject);
    this.#bytes.set(connection, 0);
    this.#countAt(source, 1);
    connection.onClose(() => {
      this.#countAt(source, -1);
      this.#bytesTotal -= this.#bytes.get(connection)!;
      this.#bytes.delete(connection);
      this.#silent.closed(connection);
    });
    connection.onGrowth(() => this.#limitBytes(connection));
    connection.listen((frame) => {
      this.#silent.heard(connection, handler(frame));
      this.#limitFrames(connection);
    });
  }

  #countAt(source: string, step: 1 | -1): void {
    const count = (this.#countBySource.get(source) ?? 0) + step;
    if (count > 0) this.#countBySource.set(source, count);
    else this.#countBySource.delete(source);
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
    const limit = LIMITS.clientNodesBytesMax + this.count * CONNECTION_BYTES;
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

function sourceKey(address: string, subject: string): string {
  return `${sourceOf(address)} ${subject}`;
}

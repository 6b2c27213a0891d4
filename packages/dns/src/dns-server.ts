import { createSocket, type RemoteInfo, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer, isIPv6, type Server, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { TurnScheduler } from "@dister/model";
import { isDisterError, type Logger, type Rng, type Scheduler } from "@dister/types";
import { systemClock } from "@dister/types/system";
import { decodeQuery, encodeReply, QUERY_BYTES_MAX, RCODE } from "./message.ts";
import { type DnsBackend, Zone, type ZoneOptions } from "./zone.ts";

export interface DnsComponents {
  readonly backend: DnsBackend;
  readonly rng: Pick<Rng, "next">;
  readonly logger: Logger;
  /** Default: one of its own. */
  readonly scheduler?: Scheduler;
}

export interface DnsOptions extends ZoneOptions {
  /** Listen address; default: 127.0.0.1. */
  readonly host?: string;
  /** For UDP and TCP; 0 selects a free one. */
  readonly port: number;
}

/** A further connection closes the oldest. */
const CONNECTIONS_MAX = 128;
/** RFC 7766 §6.2.3. */
const IDLE_MS = 10_000;
/** Datagrams that wait for the backend or the network; further ones are dropped. */
const PENDING_MAX = 1_000;
const LENGTH_BYTES = 2;

/** An authoritative server for the services of a backend. It answers from the local state, also without a leader. */
export class DnsServer {
  readonly #components: DnsComponents;
  readonly #options: DnsOptions;
  readonly #scheduler: Scheduler;
  readonly #zone: Zone;
  readonly #tcp: Server;
  readonly #connections = new Set<Socket>();
  #udp: UdpSocket | undefined;
  #pending = 0;

  constructor(components: DnsComponents, options: DnsOptions) {
    this.#components = components;
    this.#options = options;
    this.#scheduler = components.scheduler ?? new TurnScheduler(systemClock);
    this.#zone = new Zone(components, options);
    this.#tcp = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.#accept(socket));
  }

  /**
   * @returns the port.
   * @throws Error of Node.js, such as `EADDRINUSE`; call {@link close} then too.
   */
  async listen(): Promise<number> {
    await once(this.#tcp.listen(this.#options.port, this.#options.host ?? "127.0.0.1"), "listening");
    const { address, port } = this.#tcp.address() as AddressInfo;
    const udp = createSocket(isIPv6(address) ? "udp6" : "udp4", (bytes, from) => void this.#receive(bytes, from));
    this.#udp = udp;
    await once(udp.bind(port, address), "listening");
    const report = (error: Error): void => this.#components.logger.warn("DNS socket failed", { error });
    udp.on("error", report);
    this.#tcp.on("error", report);
    return port;
  }

  async close(): Promise<void> {
    this.#zone.stop();
    this.#udp?.close();
    this.#udp = undefined;
    for (const socket of this.#connections) socket.destroy();
    await new Promise((resolve) => this.#tcp.close(resolve));
  }

  /** Answers one message without a socket; undefined for bytes that get no reply. Never rejects. */
  async answer(bytes: Buffer, transport: "udp" | "tcp"): Promise<Buffer | undefined> {
    const query = decodeQuery(bytes);
    if (query === undefined) return undefined;
    const isTcp = transport === "tcp";
    if (query.rcode !== undefined) return encodeReply(query, { rcode: query.rcode }, isTcp);
    try {
      const { backend } = this.#components;
      await backend.sync("local");
      const resolution = this.#zone.resolve(query.question!);
      const { isStale, isBehind } = backend.freshness();
      // Few resolvers heed the mark of a stale answer, but all ask their next server after a failure.
      const isUnreliable = isBehind || (isStale && resolution.rcode === RCODE.nxDomain);
      return encodeReply(query, isUnreliable ? { rcode: RCODE.servFail } : { ...resolution, isStale }, isTcp);
    } catch (error) {
      if (!isDisterError(error)) this.#components.logger.error("request failed", { path: query.question!.name, error });
      return encodeReply(query, { rcode: RCODE.servFail }, isTcp);
    }
  }

  async #receive(bytes: Buffer, { address, port }: RemoteInfo): Promise<void> {
    // Sending to the port 0 of a forged sender would throw.
    if (port === 0 || this.#pending >= PENDING_MAX) return;
    this.#pending++;
    const reply = await this.answer(bytes, "udp");
    const done = (): void => void this.#pending--;
    if (reply === undefined) done();
    else this.#udp?.send(reply, port, address, done);
  }

  #accept(socket: Socket): void {
    const [oldest] = this.#connections;
    if (this.#connections.size >= CONNECTIONS_MAX) this.#connections.delete(oldest!.destroy());
    this.#connections.add(socket);
    socket.setTimeout(IDLE_MS, () => socket.destroy());
    pipeline(this.#replies(socket), socket, () => this.#connections.delete(socket.destroy()));
  }

  /** Replies only while the client reads them. */
  async *#replies(socket: Socket): AsyncGenerator<Buffer> {
    let received = Buffer.alloc(0);
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      received = Buffer.concat([received, chunk as Buffer]);
      while (received.length >= LENGTH_BYTES) {
        const end = LENGTH_BYTES + received.readUInt16BE(0);
        if (end > LENGTH_BYTES + QUERY_BYTES_MAX) return;
        if (received.length < end) break;
        const reply = await this.answer(received.subarray(LENGTH_BYTES, end), "tcp");
        if (reply === undefined) return;
        yield Buffer.concat([Buffer.of(reply.length >> 8, reply.length & 0xff), reply]);
        received = received.subarray(end);
        if (this.#scheduler.isBusy) await this.#scheduler.next();
      }
    }
  }
}

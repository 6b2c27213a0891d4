import type { RemoteInfo } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { TurnBatch, TurnScheduler } from "@dister/model/scheduling";
import { type Clock, isDisterError, LIMITS, type Logger, type Rng, type Scheduler } from "@dister/types";
import { isLoopback, OwnAddresses } from "@dister/types/internal/addresses";
import { systemClock } from "@dister/types/system";
import { decodeQuery, encodeReply, QUERY_BYTES_MAX, RCODE, type Resolution, TCP_BYTES, udpBytesOf } from "./message.ts";
import { NameCache } from "./name-cache.ts";
import { ReplyRates } from "./reply-rates.ts";
import { ownAddresses, type SendReply, UdpSockets } from "./udp-sockets.ts";
import { Zone } from "./zone.ts";
import type { DnsBackend, NameLookup, ZoneOptions } from "./zone-options.ts";

type DnsLimit = "dnsBytesPerSecondMax" | "dnsPendingMax" | "dnsConnectionsMax" | "dnsIdleMs";

export interface DnsComponents {
  readonly backend: DnsBackend;
  readonly rng: Pick<Rng, "next">;
  readonly logger: Logger;
  /** Shares the event loop with other long work. Default: the server creates its own. */
  readonly scheduler?: Scheduler;
  /** Default: the system clock. */
  readonly clock?: Clock;
  /** Resolves the host names of instances. Without it, such a host is answered with a CNAME, and only if no host has an address. */
  readonly lookup?: NameLookup;
  /** Returns the zone in which the answers for this machine's askers stay, while it has enough weight. Default: none. */
  readonly preferredZone?: () => string | undefined;
  /** Returns the addresses of this machine. Default: those of the system. */
  readonly interfaces?: () => readonly { readonly address: string }[];
  /** Called when a limit truncates or drops a query, or closes a connection. */
  readonly onLimit?: (limit: DnsLimit) => void;
  /** Called for each reply, with the name of its response code, such as `NXDOMAIN`. */
  readonly onAnswer?: (transport: "udp" | "tcp", rcode: string, seconds: number) => void;
}

export interface DnsOptions extends ZoneOptions {
  /** Listen address; default: 127.0.0.1. */
  readonly host?: string;
  /** The port for UDP and TCP; 0 selects a free port. */
  readonly port: number;
  /** Largest reply over UDP, from 512. With the default, 0, it is 8,192 over loopback and otherwise `LIMITS.dnsUdpBytesMax`. */
  readonly udpBytesMax?: number;
}

const RCODE_NAMES: Readonly<Record<number, string>> = {
  0: "NOERROR",
  1: "FORMERR",
  2: "SERVFAIL",
  3: "NXDOMAIN",
  4: "NOTIMP",
  5: "REFUSED",
  16: "BADVERS",
};

const LENGTH_BYTES = 2;
/**
 * The default size of a UDP reply over loopback. HAProxy needs large replies, because it never switches to TCP, and over loopback
 * they cannot flood another machine.
 */
const LOOPBACK_UDP_BYTES = 8_192;

/** An authoritative server for the services of a backend. It answers from the local state, also without a leader. */
export class DnsServer {
  readonly #components: DnsComponents;
  readonly #options: DnsOptions;
  readonly #scheduler: Scheduler;
  readonly #zone: Zone;
  readonly #tcp: Server;
  readonly #clock: Clock;
  readonly #rates: ReplyRates;
  readonly #ownAddresses: OwnAddresses;
  /** The open TCP connections with their remote addresses, oldest first. */
  readonly #connections = new Map<Socket, string>();
  readonly #arrived = new TurnBatch();
  #udp: UdpSockets | undefined;
  #pending = 0;

  constructor(components: DnsComponents, options: DnsOptions) {
    this.#components = components;
    this.#options = options;
    this.#clock = components.clock ?? systemClock;
    this.#rates = new ReplyRates(this.#clock);
    this.#scheduler = components.scheduler ?? new TurnScheduler(this.#clock);
    const { backend, rng, lookup, preferredZone = () => undefined, interfaces = systemInterfaces } = components;
    this.#ownAddresses = new OwnAddresses(this.#clock, interfaces);
    this.#zone = new Zone(
      { backend, rng, names: lookup && new NameCache(lookup, this.#clock), preferredZone },
      options,
    );
    this.#tcp = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.#accept(socket));
  }

  /**
   * @returns the port.
   * @throws Error of Node.js, such as `EADDRINUSE`; call {@link close} then too.
   */
  async listen(): Promise<number> {
    await once(this.#tcp.listen(this.#options.port, this.#options.host ?? "127.0.0.1"), "listening");
    const { address, port } = this.#tcp.address() as AddressInfo;
    const onError = (error: Error): void => this.#components.logger.warn("DNS socket failed", { error });
    this.#tcp.on("error", onError);
    const onMessage = (bytes: Buffer, from: RemoteInfo, send: SendReply): void => this.#receive(bytes, from, send);
    this.#udp = new UdpSockets({ clock: this.#clock, onMessage, onError }, address, port);
    await this.#udp.listen();
    return port;
  }

  async close(): Promise<void> {
    this.#zone.stop();
    this.#udp?.close();
    this.#udp = undefined;
    for (const socket of this.#connections.keys()) socket.destroy();
    await new Promise((resolve) => this.#tcp.close(resolve));
  }

  /**
   * Answers one message without a socket; undefined for bytes that get no reply. Never rejects.
   * @param sender - the address of the asker. Over UDP, its rate limits the reply.
   */
  async answer(bytes: Buffer, transport: "udp" | "tcp", sender?: string): Promise<Buffer | undefined> {
    const startMs = this.#clock.nowMs();
    const query = decodeQuery(bytes);
    if (query === undefined) return undefined;
    const isLocal = sender !== undefined && isLoopback(sender);
    const limited = transport === "udp" ? sender : undefined;
    const udpBytesMax = this.#options.udpBytesMax || (isLocal ? LOOPBACK_UDP_BYTES : LIMITS.dnsUdpBytesMax);
    const bytesMax = transport === "tcp" ? TCP_BYTES : udpBytesOf(query, udpBytesMax);
    const replyWith = (content: Resolution, allowed = bytesMax, isStale = false): Buffer => {
      const reply = encodeReply(query, content, { transport, bytesMax: allowed, isStale });
      this.#components.onAnswer?.(transport, RCODE_NAMES[content.rcode]!, (this.#clock.nowMs() - startMs) / 1_000);
      return reply;
    };
    if (query.rcode !== undefined) return replyWith({ rcode: query.rcode });
    try {
      const prefersZone =
        this.#components.preferredZone?.() !== undefined && (isLocal || this.#ownAddresses.has(sender ?? ""));
      const { resolution, freshness } = await this.#zone.resolve(query.question!, { isLocal, prefersZone });
      // Check the rate only now, so that no other reply is counted between this check and the encoding.
      if (limited !== undefined && this.#rates.isExceeded(limited)) {
        this.#components.onLimit?.("dnsBytesPerSecondMax");
        return replyWith({ rcode: RCODE.ok }, 0);
      }
      const { isStale, isBehind } = freshness;
      // Answer SERVFAIL if the state is unreliable. Few resolvers heed the mark of a stale answer, but all ask their next server
      // after a failure.
      const isUnreliable = isBehind || (isStale && resolution.rcode === RCODE.nxDomain);
      const reply = isUnreliable ? replyWith({ rcode: RCODE.servFail }) : replyWith(resolution, bytesMax, isStale);
      if (limited !== undefined) this.#rates.add(limited, reply.length);
      return reply;
    } catch (error) {
      if (!isDisterError(error)) this.#components.logger.error("request failed", { path: query.question!.name, error });
      return replyWith({ rcode: RCODE.servFail });
    }
  }

  #receive(bytes: Buffer, { address, port }: RemoteInfo, send: SendReply): void {
    // Drop a query from port 0, which only a forged sender has. Sending a reply there would throw.
    if (port === 0) return;
    if (this.#pending >= LIMITS.dnsPendingMax) return this.#components.onLimit?.("dnsPendingMax");
    this.#pending++;
    this.#arrived.add(() => void this.#reply(bytes, address, send));
  }

  async #reply(bytes: Buffer, sender: string, send: SendReply): Promise<void> {
    const reply = await this.answer(bytes, "udp", sender);
    const done = (): void => void this.#pending--;
    if (reply === undefined) done();
    else send(reply, done);
  }

  #accept(socket: Socket): void {
    if (this.#connections.size >= LIMITS.dnsConnectionsMax) {
      const byAddress = Map.groupBy(this.#connections.keys(), (one) => this.#connections.get(one));
      const [oldest] = [...byAddress.values()].reduce((most, one) => (one.length > most.length ? one : most));
      this.#closeAt("dnsConnectionsMax", oldest!);
    }
    this.#connections.set(socket, socket.remoteAddress ?? "");
    // Use a separate timer, because the socket's own timeout restarts with every byte.
    const startTimer = () => this.#clock.setTimer(LIMITS.dnsIdleMs, () => this.#closeAt("dnsIdleMs", socket));
    let timer = startTimer();
    const onReplied = (): void => {
      timer.cancel();
      if (!socket.destroyed) timer = startTimer();
    };
    socket.on("close", () => timer.cancel());
    pipeline(this.#replies(socket, onReplied), socket, () => this.#connections.delete(socket.destroy()));
  }

  #closeAt(limit: DnsLimit, socket: Socket): void {
    this.#connections.delete(socket.destroy());
    this.#components.onLimit?.(limit);
  }

  /**
   * Yields the replies to the queries on a TCP connection. It reads no further query until the client has taken the previous
   * reply.
   */
  async *#replies(socket: Socket, onReplied: () => void): AsyncGenerator<Buffer> {
    let received = Buffer.alloc(0);
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      received = Buffer.concat([received, chunk as Buffer]);
      while (received.length >= LENGTH_BYTES) {
        const end = LENGTH_BYTES + received.readUInt16BE(0);
        if (end > LENGTH_BYTES + QUERY_BYTES_MAX) return;
        if (received.length < end) break;
        const reply = await this.answer(received.subarray(LENGTH_BYTES, end), "tcp", socket.remoteAddress);
        if (reply === undefined) return;
        yield Buffer.concat([Buffer.of(reply.length >> 8, reply.length & 0xff), reply]);
        onReplied();
        received = received.subarray(end);
        if (this.#scheduler.isBusy) await this.#scheduler.next();
      }
    }
  }
}

function systemInterfaces(): { readonly address: string }[] {
  return (ownAddresses() ?? []).map((address) => ({ address }));
}

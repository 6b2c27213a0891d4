import { type AddressInfo, createServer, isIP, type Server, type Socket } from "node:net";
import { DisterError, isDisterError, LIMITS, ROLE } from "@dister/types";
import { isLoopback } from "@dister/types/internal/addresses";
import type { Purpose } from "../codec/preface.ts";
import { Connection } from "../connection/connection.ts";
import {
  acceptHandshake,
  type HandshakeResult,
  type HandshakeSide,
  isOrdinary,
  isRefusal,
} from "../connection/handshake.ts";
import { isClientCertificate } from "../tls/peer-certificate.ts";
import { KeyAcceptor } from "../tls/shared-key-tls.ts";
import { TlsAcceptor } from "../tls/tls-acceptor.ts";
import { Admission, sourceOf } from "./admission.ts";
import type { ClientConnections } from "./client-connections.ts";
import type { HandshakeDeadlines } from "./handshake-deadlines.ts";
import type { HandshakeQueue } from "./handshake-queue.ts";
import { Refusals } from "./refusals.ts";

/** The connections that the kernel keeps until this process accepts them. Linux allows no more by default. */
const BACKLOG = 4_096;

/** Configuration of a port for other nodes. */
export interface PeerServerOptions {
  readonly name: "raft" | "repl";
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
  readonly purposes: readonly Purpose[];
  /** Limit of simultaneous connections; `LIMITS.peerConnectionsPerAddressMax` limits those from one address. */
  readonly connectionsMax: number;
  /** The queue, the deadlines, and the client nodes are shared with the node's other port. */
  readonly queue: Pick<HandshakeQueue, "add">;
  readonly deadlines: Pick<HandshakeDeadlines, "watch">;
  readonly clients: Pick<ClientConnections, "refusalOf">;
  /** True for the address of a member, whose handshake begins at once. */
  readonly isPeer: (address: string) => boolean;
  accepted(connection: Connection, handshake: HandshakeResult): void;
}

/** An accepted socket, with its connection after TLS is ready. */
class IncomingConnection {
  readonly socket: Socket;
  readonly address: string;
  connection: Connection | undefined;
  /** Set if this node has closed the connection. */
  closeReason: string | undefined;

  constructor(socket: Socket) {
    this.socket = socket;
    this.address = socket.remoteAddress ?? "";
  }

  close(reason: string): void {
    this.closeReason ??= reason;
    this.connection?.close(reason);
    this.socket.destroy();
  }
}

/** A listening port for other nodes. It hands over only connections with a complete handshake. */
export class PeerServer {
  readonly #side: HandshakeSide;
  readonly #options: PeerServerOptions;
  readonly #server: Server;
  #port = 0;
  readonly #incoming = new Set<IncomingConnection>();
  readonly #admission: Admission<IncomingConnection>;
  readonly #acceptor: TlsAcceptor | undefined;
  readonly #keyAcceptor = new KeyAcceptor();
  readonly #refusals = new Refusals();

  private constructor(side: HandshakeSide, options: PeerServerOptions) {
    const { connectionsMax } = options;
    this.#side = side;
    this.#options = options;
    this.#admission = new Admission({
      connectionsMax,
      perAddressMax: Math.min(connectionsMax, LIMITS.peerConnectionsPerAddressMax),
      pendingMax: Math.min(connectionsMax, LIMITS.peerHandshakesMax),
    });
    this.#acceptor = side.tls === undefined ? undefined : new TlsAcceptor({ tls: side.tls, group: side.group });
    this.#server = createServer((socket) => this.#take(socket));
  }

  /** Binds the port. @throws DisterError `DISTER_ERR_CONFIG` if it cannot be bound, or if a name other than localhost means loopback. */
  static async listen(side: HandshakeSide, options: PeerServerOptions): Promise<PeerServer> {
    const server = new PeerServer(side, options);
    await server.#listen();
    const { host } = options;
    const { address } = server.#server.address() as AddressInfo;
    if (isIP(host) !== 0 || isLoopback(host) || !isLoopback(address)) return server;
    // Debian maps the name of a machine to 127.0.1.1.
    await server.close();
    const message = `on this machine, ${host} resolves to ${address}, which other machines cannot reach. Correct /etc/hosts, or give the IP address to listen on, as host of tcpNetwork or TcpPeers, or as Listen of disterd`;
    throw new DisterError("DISTER_ERR_CONFIG", { key: "host", got: host, allowed: "an IP address" }, { message });
  }

  /** The bound port. */
  get port(): number {
    return this.#port;
  }

  /** Closes the port and all its connections. */
  close(): Promise<void> {
    for (const arrival of this.#incoming) arrival.close("this node is stopping");
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }

  #listen(): Promise<void> {
    const { host, port, name } = this.#options;
    return new Promise((resolve, reject) => {
      this.#server.once("error", (cause: NodeJS.ErrnoException) => {
        const details = {
          key: `Ports.${name}`,
          got: `${host}:${port} (${cause.code ?? cause.message})`,
          allowed: "an address of this machine and a free port",
        };
        const message = `cannot listen on ${details.got}. Check that this machine has that address and that the port is free, or change ${details.key}`;
        reject(new DisterError("DISTER_ERR_CONFIG", details, { cause, message }));
      });
      this.#server.listen({ host, port, backlog: BACKLOG }, () => {
        this.#port = (this.#server.address() as AddressInfo).port;
        // The process may be out of file descriptors: the port stays open, and the next connection can succeed.
        this.#server.on("error", (error) => {
          this.#side.logger.error("port error", { port: name, reason: error.message });
        });
        resolve();
      });
    });
  }

  #take(socket: Socket): void {
    const arrival = new IncomingConnection(socket);
    socket.on("error", () => {});
    this.#incoming.add(arrival);
    socket.once("close", () => {
      this.#incoming.delete(arrival);
      this.#admission.remove(arrival);
    });
    const { queue, isPeer } = this.#options;
    if (isPeer(arrival.address)) void this.#begin(arrival);
    else queue.add(socket, arrival.address, () => this.#begin(arrival));
  }

  async #begin(arrival: IncomingConnection): Promise<void> {
    if (!this.#admit(arrival)) return;
    await this.#handshake(arrival).then(
      (handshake) => {
        // Client nodes have a limit of their own, so they take no room from members.
        if (handshake.info.role === ROLE.client) this.#admission.remove(arrival);
        else this.#admission.complete(arrival);
        this.#options.accepted(arrival.connection!, handshake);
      },
      (error: Error) => {
        const reason = isDisterError(error) ? String(error.details["reason"]) : error.message;
        // A client node that has found another server gives up its handshakes. A wrong secret would be noticed here first.
        const hasGivenUp = isRefusal(error, "closed") && arrival.connection!.hasSent;
        this.#note(arrival, "incoming connection refused", reason, isOrdinary(error) || hasGivenUp);
      },
    );
  }

  /**
   * Returns true if the port has room for a new connection. To make room, it may close a connection whose handshake is not
   * complete. If there is no room, it closes the new connection and returns false.
   */
  #admit(arrival: IncomingConnection): boolean {
    const result = this.#admission.admit(arrival, arrival.address);
    if (result.admitted) result.evicted?.close("its handshake was not complete, and the port is full");
    else {
      arrival.close(result.reason);
      this.#note(arrival, "too many connections", result.reason);
    }
    return result.admitted;
  }

  async #handshake(arrival: IncomingConnection): Promise<HandshakeResult> {
    const { socket, address } = arrival;
    const { purposes, clients, deadlines } = this.#options;
    const unwatch = deadlines.watch({
      isClient: () => this.#hasClientCertificate(arrival),
      isAnswered: () => socket.bytesWritten > 0,
      close: (reason) => arrival.close(reason),
    });
    socket.once("close", unwatch);
    const connection = new Connection(await this.#encrypted(arrival));
    arrival.connection = connection;
    const clientRefusal = () => clients.refusalOf(address, connection.certificateSubject);
    const keyAcceptor = this.#keyAcceptor;
    const result = await acceptHandshake(connection, this.#side, { purposes, clientRefusal, keyAcceptor });
    socket.off("close", unwatch);
    unwatch();
    return result;
  }

  #hasClientCertificate({ connection }: IncomingConnection): boolean {
    const { tls, group } = this.#side;
    return tls !== undefined && connection !== undefined && isClientCertificate(connection.certificateNames, group);
  }

  async #encrypted(arrival: IncomingConnection): Promise<Socket> {
    try {
      return (await this.#acceptor?.accept(arrival.socket)) ?? arrival.socket;
    } catch (error) {
      throw arrival.closeReason === undefined ? error : new Error(arrival.closeReason);
    }
  }

  /** Logs repeated refusals as warnings only once in a while, so that errors and attacks do not fill the log. */
  #note({ address }: IncomingConnection, message: string, reason: string, isHarmless = false): void {
    const { logger, clock } = this.#side;
    const isNew = !isHarmless && this.#refusals.isNew(sourceOf(address), reason, clock.nowMs());
    logger[isNew ? "warn" : "debug"](message, { port: this.#options.name, address, reason });
  }
}

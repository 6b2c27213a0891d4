import { once } from "node:events";
import type {
  IncomingMessage,
  OutgoingHttpHeader,
  OutgoingHttpHeaders,
  RequestListener,
  Server,
  ServerResponse,
} from "node:http";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { pipeline, Readable } from "node:stream";
import type { SecureContext } from "node:tls";
import { type Clock, LIMITS, type Scheduler } from "@dister/types";
import type { Accounts } from "../dispatch/accounts.ts";
import { CALLER_GONE } from "../dispatch/request.ts";
import type { DefaultToken } from "./caller.ts";
import { REPLY_HEADERS, refuseHeaders } from "./http-errors.ts";
import { LargeReplies } from "./large-replies.ts";
import { http } from "./node-http.ts";
import { OpenConnections } from "./open-connections.ts";
import { acceptTls } from "./optional-tls.ts";

/** Time limit for active requests when the node stops. */
const ANSWER_MS = 4_000;
/** Time limit to receive a complete request. */
const REQUEST_MS = 30_000;
const COMMON_HEADERS = Object.entries(REPLY_HEADERS);

export interface ListenerOptions {
  /** Address to listen on. */
  readonly host: string;
  /** Port to listen on; 0 selects a free one. */
  readonly port: number;
  /** Returns the current certificate. With it, the port also accepts TLS. */
  readonly tls?: (() => SecureContext) | undefined;
  /**
   * The token of the programs on this machine that send none.
   * @internal
   */
  readonly defaultToken?: DefaultToken | undefined;
}

export interface ListenerParts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly accounts: Accounts;
}

/** A port for HTTP with optional TLS. */
export class HttpListener {
  readonly server: Server;
  readonly replies: LargeReplies;
  readonly scheduler: Scheduler;
  readonly connections: OpenConnections;
  readonly defaultToken: DefaultToken | undefined;
  readonly #options: ListenerOptions;
  /** Accepts connections at a second address, with the socket options of an HTTP server. */
  readonly #loopback = createServer({ allowHalfOpen: true, noDelay: true });
  readonly #signals = new WeakMap<Socket, AbortSignal>();

  /**
   * @param options.idleMs - time without traffic after which a connection with an active request is closed.
   * @param options.keepAliveMs - the same for a connection between two requests; default: `idleMs`.
   */
  constructor(
    parts: ListenerParts & { readonly handle: RequestListener },
    options: ListenerOptions & { readonly idleMs: number; readonly keepAliveMs?: number },
  ) {
    const connections = new OpenConnections(parts);
    this.#options = options;
    this.connections = connections;
    this.defaultToken = options.defaultToken;
    this.scheduler = parts.scheduler;
    this.replies = new LargeReplies(parts);
    this.server = http.createServer(
      { requireHostHeader: false, shouldUpgradeCallback: asksForWebSocket },
      connections.serialize((request, response) =>
        hasTooManyHeaders(request) ? refuseHeaders(request.socket) : parts.handle(request, response),
      ),
    );
    this.server.requestTimeout = REQUEST_MS;
    // Node.js drops the headers beyond this count, so one more shows that a request has too many.
    this.server.maxHeadersCount = LIMITS.httpHeadersMax + 1;
    // With a time of its own between requests, Node.js replaces the timer of a connection twice for each request.
    this.server.keepAliveTimeout = options.keepAliveMs ?? 0;
    // A client that has closed only its own side, as netcat does, still gets the reply.
    Object.assign(this.server, { httpAllowHalfOpen: true });
    if (options.tls !== undefined) this.#acceptTls(options.tls);
    connections.attach(this.server.setTimeout(options.idleMs));
  }

  /**
   * @returns the bound address.
   * @throws Error of Node.js, such as `EADDRINUSE`.
   */
  async listen(): Promise<AddressInfo> {
    await once(this.server.listen(this.#options.port, this.#options.host), "listening");
    return this.server.address() as AddressInfo;
  }

  /** Also serves a port of 127.0.0.1. @throws Error as {@link listen}. */
  async listenOnLoopback(port: number): Promise<void> {
    this.#loopback.on("connection", (socket) => this.server.emit("connection", socket));
    await once(this.#loopback.listen(port, "127.0.0.1"), "listening");
  }

  /** Stops listening, and resolves when the active requests have completed or their time limit has passed. */
  async close(): Promise<void> {
    const closed = [this.server, this.#loopback].map((server) => new Promise((resolve) => server.close(resolve)));
    this.connections.end(ANSWER_MS);
    await Promise.all(closed);
  }

  /** Returns a signal that aborts when the client has closed its side of a connection. */
  signalOf(socket: Socket): AbortSignal {
    let signal = this.#signals.get(socket);
    if (signal !== undefined) return signal;
    const gone = new AbortController();
    // Not a closure, which would keep the socket and its unsent reply in memory while it waits for its turn.
    const abort = gone.abort.bind(gone, CALLER_GONE);
    const abortInTurn = (): void => this.connections.inTurn(socket, abort);
    if (socket.destroyed || socket.readableEnded) abort();
    else socket.once("end", abortInTurn).once("close", abortInTurn);
    signal = gone.signal;
    this.#signals.set(socket, signal);
    return signal;
  }

  /** Resolves when a response has been sent, or its connection has closed. */
  async whenSent(response: ServerResponse): Promise<void> {
    if (!response.destroyed) await new Promise((resolve) => response.once("close", resolve));
  }

  /** Sends a complete response. */
  send(
    response: ServerResponse,
    status: number,
    headers: OutgoingHttpHeaders,
    payload: string | Uint8Array | Readable,
  ): void {
    const list = headerList(headers);
    if (status === 204) return void response.writeHead(status, list).end();
    if (!(payload instanceof Readable)) {
      list.push("content-length", String(Buffer.byteLength(payload)));
      response.writeHead(status, list).end(payload);
      return;
    }
    // Errors are ignored: a failure closes the connection, which is the only signal that the client can still receive.
    pipeline(payload, response.writeHead(status, list), () => undefined);
  }

  #acceptTls(context: () => SecureContext): void {
    const [serve] = this.server.listeners("connection") as [(this: Server, socket: Socket) => void];
    this.server.off("connection", serve).on("connection", (plain: Socket) =>
      acceptTls(plain, context, (socket) => {
        if (socket !== plain) this.connections.wrapped(plain, socket);
        serve.call(this.server, socket);
      }),
    );
  }
}

/** Returns the names and values of all headers of a reply. Merging objects instead would take as long as a read of a key. */
function headerList(headers: OutgoingHttpHeaders): OutgoingHttpHeader[] {
  const list: OutgoingHttpHeader[] = [];
  for (const [name, value] of COMMON_HEADERS) if (!(name in headers)) list.push(name, value);
  for (const name in headers) list.push(name, headers[name]!);
  return list;
}

/** Java and `curl --http2` offer an upgrade to HTTP/2 with ordinary requests, which must get their ordinary reply. */
function asksForWebSocket(request: IncomingMessage): boolean {
  return request.headers.upgrade?.toLowerCase() === "websocket" && !hasTooManyHeaders(request);
}

/** A dropped header could be a condition, a request id, or the mark of a proxy. */
function hasTooManyHeaders({ rawHeaders }: IncomingMessage): boolean {
  return rawHeaders.length > 2 * LIMITS.httpHeadersMax;
}

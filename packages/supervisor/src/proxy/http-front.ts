/** The side of the HTTP proxy that faces the callers: it reads requests from their connections, and closes idle connections. */
import { createServer, IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Clock, Timer } from "@dister/types";
import { answer, Exchange, type ExchangeContext } from "./exchange.ts";
import { HEADER_BYTES_MAX, hasBody, refusalOf, requestHeaders } from "./headers.ts";
import { destroy } from "./sockets.ts";

export const HEALTH_PATH = "/.dister/health";
/**
 * How long a connection may be without a request, whether it is idle or sends its headers slowly. Balancers give up an idle
 * connection sooner (nginx after 60 s, Caddy after 120 s), so they never send a request just as the proxy closes it.
 */
export const CALLER_IDLE_MS = 130_000;
/** The most pipelined requests that a caller can have open on one connection. */
const PIPELINED_COUNT_MAX = 100;

export interface FrontOptions extends Omit<ExchangeContext, "isClosing"> {
  readonly clock: Clock;
  readonly isHealthy: () => boolean;
  readonly isTrusted: (address: string) => boolean;
}

/** A caller's connection. It always has either open requests, or a timer that will close it. */
interface Caller {
  readonly socket: Socket;
  /** The address that the proxy puts into the forwarding headers. Undefined for a trusted caller, whose own headers are kept. */
  readonly untrustedPeer: string | undefined;
  openCount: number;
  idleTimer: Timer | undefined;
}

export class HttpFront {
  readonly #options: FrontOptions;
  readonly #context: ExchangeContext;
  readonly #callers = new Map<Socket, Caller>();
  /** This server never listens, so it applies none of its own time limits to requests. */
  readonly #server = createServer({
    IncomingMessage: CallerRequest,
    maxHeaderSize: HEADER_BYTES_MAX,
    keepAliveTimeout: 0,
  });
  /** Set while the proxy's port is closed: the milliseconds after which an existing connection without a request is closed too. */
  #graceMs: number | undefined;

  constructor(options: FrontOptions) {
    this.#options = options;
    this.#context = { ...options, isClosing: () => this.#graceMs !== undefined };
    const receive = (_: IncomingMessage, response: ServerResponse): void => this.#receive(response, false);
    const receiveUpgrade = (request: IncomingMessage, _: unknown, head: Buffer): void =>
      this.#receiveUpgrade(request, head);
    this.#server.maxHeadersCount = 0;
    this.#server.on("request", receive).on("checkExpectation", receive);
    this.#server.on("upgrade", receiveUpgrade).on("connect", receiveUpgrade);
  }

  accept(socket: Socket): void {
    // A socket has no address if its caller has already reset it.
    const address = socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, "");
    if (address === undefined) return void socket.destroy();
    const untrustedPeer = this.#options.isTrusted(address) ? undefined : address;
    const caller: Caller = { socket, untrustedPeer, openCount: 0, idleTimer: undefined };
    this.#callers.set(socket, caller);
    socket.on("close", () => {
      caller.idleTimer?.cancel();
      this.#callers.delete(socket);
    });
    this.#resetIdleTimer(caller);
    this.#server.emit("connection", socket);
  }

  /**
   * Starts closing: each later reply is the last on its connection, and connections that are idle for `graceMs` are closed.
   * Undefined returns to normal operation.
   */
  setClosing(graceMs: number | undefined): void {
    if (graceMs === this.#graceMs) return;
    this.#graceMs = graceMs;
    for (const caller of this.#callers.values()) this.#resetIdleTimer(caller);
  }

  #resetIdleTimer(caller: Caller): void {
    caller.idleTimer?.cancel();
    caller.idleTimer = undefined;
    if (caller.openCount > 0 || caller.socket.destroyed) return;
    const timer = this.#options.clock.setTimer(this.#graceMs ?? CALLER_IDLE_MS, () => {
      // Wait one more turn, because timers run before sockets are read, and a request may already have arrived.
      setImmediate(() => caller.idleTimer === timer && caller.socket.destroy());
    });
    caller.idleTimer = timer;
  }

  #receive(response: ServerResponse, isUpgrade: boolean): void {
    const request = response.req;
    const { socket } = request;
    const caller = this.#callers.get(socket);
    if (caller === undefined || !socket.writable) return;
    if (++caller.openCount > PIPELINED_COUNT_MAX) return void socket.destroy();
    this.#resetIdleTimer(caller);
    response.prependListener("finish", () => {
      if (hasBody(request) && !request.readableEnded) discardUpload(request);
      caller.openCount--;
      this.#resetIdleTimer(caller);
    });
    // A pipelined request gets the socket when the reply before it is complete, and is not started earlier.
    if (response.socket === null) response.once("socket", () => this.#serve(caller, response, isUpgrade));
    else this.#serve(caller, response, isUpgrade);
  }

  /**
   * Handles an upgrade request, for which Node.js hands over the bare socket. A response is created for it, because the program
   * may decline the upgrade.
   */
  #receiveUpgrade(request: IncomingMessage, head: Buffer): void {
    const { socket } = request;
    const response = new ServerResponse(request);
    try {
      response.assignSocket(socket);
    } catch {
      // The upgrade was pipelined behind a request whose reply still needs the socket.
      return void socket.destroy();
    }
    response.shouldKeepAlive = false;
    response.on("finish", () => socket.destroySoon());
    socket.unshift(head);
    // Until the tunnel is open, a half-close means that the caller has left, as it does for any other request.
    socket.on("end", destroy).on("drain", () => response.emit("drain"));
    this.#receive(response, true);
  }

  #serve({ untrustedPeer }: Caller, response: ServerResponse, isUpgrade: boolean): void {
    const request = response.req;
    const refusal = refusalOf(request);
    if (refusal !== undefined) return answer(response, refusal, true);
    if (request.url === HEALTH_PATH || request.url!.startsWith(`${HEALTH_PATH}?`)) {
      return answer(response, this.#options.isHealthy() ? 200 : 503, this.#context.isClosing());
    }
    const headers = requestHeaders(request, untrustedPeer);
    this.#options.router.submit(new Exchange(this.#context, response, { headers, isUpgrade }));
  }
}

/**
 * Reads and drops the rest of an upload whose reply is complete. Closing a socket with unread bytes would reset the connection, and
 * the caller could lose the reply. So after a last reply only the sending side is closed, and the caller or the idle timer does the rest.
 */
function discardUpload(request: IncomingMessage): void {
  request.unpipe().resume();
  request.socket.destroySoon = () => request.socket.end();
}

/**
 * A request that counts as an upgrade only if the proxy is willing to open a tunnel for it. Node.js reads other upgrades as
 * ordinary requests. A tunnel to HTTP/2 (h2c) would carry requests whose headers the proxy never sees, and the body of an upgrade
 * could hide a request. The option `shouldUpgradeCallback` does the same, but Node.js 20 lacks it.
 */
class CallerRequest extends IncomingMessage {
  declare asksForUpgrade: boolean;

  get upgrade(): boolean {
    if (!this.asksForUpgrade) return false;
    return (
      this.method === "CONNECT" ||
      (this.httpVersion === "1.1" && !hasBody(this) && !/h2/i.test(this.headers.upgrade ?? "h2"))
    );
  }

  set upgrade(asksForUpgrade: boolean) {
    this.asksForUpgrade = asksForUpgrade;
  }
}

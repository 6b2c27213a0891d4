import type { IncomingMessage, RequestListener, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { TurnBatch } from "@dister/model/scheduling";
import { type Clock, LIMITS, type Scheduler } from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import { type Accounts, Holding, UNKNOWN_CALLER } from "../dispatch/accounts.ts";
import { CallAccount, type Connection } from "../dispatch/call-account.ts";

/** Time to receive the rest of a rejected request. */
const DISCARD_MS = 5_000;
const DISCARD_CHECK_MS = 50;
/** Estimated memory of a pipelined request that is waiting. Node.js has already read its head and the start of its body. */
const PIPELINED_BYTES = 96 * 1024;
/** A request for this path does not wait for its turn, because it costs nothing, and a busy node must not look dead. */
const LIVENESS_PATH = "/health/live";
/**
 * The account of the connections whose request waits for its turn, and whose caller is not known yet. Among the unknown callers,
 * a flood of silent connections would displace them before that turn. No token can have this name.
 */
const WAITING_CALLERS = "(waiting)";

interface OpenConnection extends Connection {
  readonly socket: Socket;
  readonly place: Holding;
  /** The active request, or null between requests. For a WebSocket, it is the upgrade request, which never ends. */
  current: IncomingMessage | null;
  /** The handlers of the pipelined requests that are waiting. `waitingBytes` accounts for their memory. */
  readonly waiting: (() => void)[];
  readonly waitingBytes: Holding;
}

/**
 * Tracks the connections of a port. A new connection is always accepted: at the limit, it displaces the least recently used
 * connection of the caller that has the most. The requests of one connection are handled one after the other.
 */
export class OpenConnections {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #accounts: Accounts;
  readonly #scheduler: Scheduler;
  readonly #connections = new WeakMap<Socket, OpenConnection>();
  readonly #open = new Set<OpenConnection>();
  readonly #arrived = new TurnBatch();
  #ending = false;

  constructor({ accounts, scheduler }: { readonly accounts: Accounts; readonly scheduler: Scheduler }) {
    this.#scheduler = scheduler;
    this.#clock = accounts.clock;
    this.#accounts = accounts;
  }

  /** Starts tracking and limiting the connections that an HTTP server accepts. Returns that server. */
  attach(server: Server): Server {
    return server.on("connection", (socket: Socket) => this.#accept(socket));
  }

  /** Wraps a request listener so that each connection has one active request. */
  serialize(listener: RequestListener): RequestListener {
    return (request, response) => {
      const connection = this.#connections.get(request.socket);
      if (connection === undefined || request.socket.destroyed) return;
      const answer = (): void => this.#answer(connection, { request, response, listener });
      if (connection.current === null) answer();
      else if (connection.waiting.push(answer) > LIMITS.httpPipelinedMax) connection.close();
      else countWaiting(connection);
    };
  }

  /**
   * Runs work for a connection now or, if the node is busy, when its caller's turn comes. Thousands of connections can send or
   * close at once.
   */
  inTurn(socket: Socket, work: () => void): void {
    if (this.#scheduler.isBusy) void this.#scheduler.next(this.#connections.get(socket)?.place.caller).then(work);
    else work();
  }

  /** Creates the object that charges a request's memory to its caller. It has not reserved any memory yet. */
  accountOf({ socket, url = "", rawHeaders }: IncomingMessage): CallAccount {
    const headBytes = rawHeaders.reduce((sum, text) => sum + text.length, url.length);
    return new CallAccount(this.#accounts, this.#connections.get(socket)!, headBytes);
  }

  /** Marks the connection of a WebSocket upgrade request as permanently busy with that request, and returns the connection. */
  upgrade(request: IncomingMessage): Required<Connection> {
    const connection = this.#connections.get(request.socket)!;
    connection.current = request;
    return connection;
  }

  /** Tracks a connection by its TLS socket from now on, instead of its plain socket. */
  wrapped(plain: Socket, secure: Socket): void {
    this.#forget(plain);
    this.#accept(secure);
  }

  #accept(socket: Socket): void {
    const close = (): void => void socket.destroy();
    const place = new Holding(this.#accounts, close);
    const waitingBytes = new Holding(this.#accounts, close);
    const key = { name: writtenAddress(socket.remoteAddress ?? "", socket.remotePort ?? 0) };
    const connection: OpenConnection = { socket, key, place, close, current: null, waiting: [], waitingBytes };
    place.set("connections", UNKNOWN_CALLER, 1, 0);
    this.#connections.set(socket, connection);
    this.#open.add(connection);
    socket.once("close", () => this.#forget(socket));
    // Node.js destroys a connection after its last reply. A client that is still sending would lose the reply, so only half-close
    // then.
    const destroySoon = socket.destroySoon.bind(socket);
    socket.destroySoon = () => {
      if (connection.current?.complete === false) socket.end();
      else destroySoon();
    };
  }

  #forget(socket: Socket): void {
    const connection = this.#connections.get(socket)!;
    this.#open.delete(connection);
    connection.place.release();
    connection.waitingBytes.release();
  }

  #answer(
    connection: OpenConnection,
    { request, response, listener }: { request: IncomingMessage; response: ServerResponse; listener: RequestListener },
  ): void {
    const { socket } = connection;
    connection.current = request;
    response.once("close", () => {
      if (socket.destroyed) return;
      if (request.complete) this.#next(connection);
      else this.#discardRest(connection, request);
    });
    if (request.url === LIVENESS_PATH) listener(request, response);
    else this.#arrived.add(() => this.#start(connection, () => listener(request, response)));
  }

  /** Handles a request now or, if the node is busy, in the turn of its caller. */
  #start(connection: OpenConnection, handle: () => void): void {
    const { socket } = connection;
    if (socket.destroyed) return;
    if (!this.#scheduler.isBusy) return handle();
    moveAccount(connection, UNKNOWN_CALLER, WAITING_CALLERS);
    this.inTurn(socket, () => {
      moveAccount(connection, WAITING_CALLERS, UNKNOWN_CALLER);
      if (!socket.destroyed) handle();
    });
  }

  #next(connection: OpenConnection): void {
    const { socket, waiting } = connection;
    connection.current = null;
    if (socket.destroyed) return;
    const next = socket.writableEnded ? undefined : waiting.shift();
    if (next !== undefined) {
      countWaiting(connection);
      next();
    } else if (this.#ending || socket.writableEnded) socket.destroySoon();
  }

  /** Receives the rest of a rejected request up to a limit, because many clients read the reply only after sending. */
  #discardRest(connection: OpenConnection, request: IncomingMessage): void {
    const { socket } = connection;
    const bytes = socket.bytesRead;
    const sinceMs = this.#clock.nowMs();
    const timer = setInterval(() => {
      const isTooMuch =
        socket.bytesRead - bytes > LIMITS.httpDiscardedBytesMax || this.#clock.nowMs() - sinceMs > DISCARD_MS;
      if (!request.complete && !isTooMuch && !socket.destroyed) return;
      clearInterval(timer);
      if (request.complete) this.#next(connection);
      else socket.destroy();
    }, DISCARD_CHECK_MS);
    timer.unref();
    request.resume();
  }

  /** Closes idle connections now, and active ones after their reply or after `withinMs`. */
  end(withinMs: number): void {
    this.#ending = true;
    for (const { socket, current } of this.#open) if (current === null) socket.destroy();
    const timer = setTimeout(() => {
      for (const { socket } of this.#open) socket.destroy();
    }, withinMs);
    timer.unref();
  }
}

function countWaiting({ waiting, waitingBytes, place }: OpenConnection): void {
  waitingBytes.setOrEnd("callBytes", place.caller, waiting.length * PIPELINED_BYTES);
}

function moveAccount({ place }: OpenConnection, from: string, to: string): void {
  if (place.resource === "connections" && place.caller === from) place.set("connections", to, 1, 0);
}

import { EventEmitter } from "node:events";
import { CallAccount, Holding, type HttpApiParts, Router, SocketSession } from "@dister/server/internal";
import { DisterError } from "@dister/types";
import { SOCKET_PROTOCOL } from "@dister/types/internal";
import type { Connection, Listener } from "./connection.ts";
import type { Host } from "./host.ts";
import { httpResponse } from "./http-response.ts";

type WebSocket = ConstructorParameters<typeof SocketSession>[1];
type ApiRequest = Parameters<HttpApiParts["dispatcher"]["dispatch"]>[0];

/** A request as `fetch` sends it. */
export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly requestId: string | undefined;
  readonly numberedId: string | undefined;
  readonly secret: string | undefined;
  readonly body: string | undefined;
}

const ROUTER = new Router();
const CALLER = { secret: undefined, address: "127.0.0.1", channel: "loopback" } as const;
/** Time limit for active requests when the node stops. */
const ANSWER_MS = 4_000;

/** The port of a node's API. It passes simulated connections to the real sessions of sockets, and to the dispatcher. */
export class Transport {
  readonly host: Host;
  isListening = false;
  readonly #parts: HttpApiParts;
  readonly #port: number;
  readonly #connections = new Set<Connection>();
  readonly #requests = new Set<ApiRequest>();
  readonly #sockets = new Set<Connection>();

  constructor(parts: HttpApiParts, host: Host, port: number) {
    this.host = host;
    this.#parts = parts;
    this.#port = port;
    const { dispatcher } = parts;
    const dispatch = dispatcher.dispatch.bind(dispatcher);
    dispatcher.dispatch = async (request) => {
      this.#requests.add(request);
      await dispatch(request);
      this.#requests.delete(request);
    };
  }

  /** The operations of the open calls. */
  get operations(): string[] {
    return Array.from(this.#requests, ({ operation }) => operation);
  }

  /** True while the drains of a service can reach a client. */
  hasAcknowledgment(name: string): boolean {
    return [...this.#requests].some(
      ({ operation, query }) => operation === "subscriber.acknowledge" && (query as { name: string }).name === name,
    );
  }

  listen(): Promise<{ url: string; port: number }> {
    this.isListening = true;
    return Promise.resolve({ url: "", port: this.#port });
  }

  /** Closes the sockets, and completes the active requests. */
  async close(): Promise<void> {
    this.isListening = false;
    this.#parts.dispatcher.stop();
    for (const connection of this.#sockets) connection.node.close();
    for (let waitedMs = 0; this.#connections.size > 0 && waitedMs < ANSWER_MS; waitedMs += 50)
      await this.host.sleep(50);
  }

  /** The process has ended. */
  destroy(hasPower: boolean): void {
    for (const connection of this.#connections) {
      if (!hasPower) connection.lose("both");
      connection.node.close();
    }
  }

  acceptSocket(connection: Connection): void {
    const socket = new ServerSocket(connection);
    const session = new SocketSession(
      { ...this.#parts, router: ROUTER },
      socket as EventEmitter as WebSocket,
      CALLER,
      this.#placeOf(connection),
    );
    this.#sockets.add(connection);
    this.#accept(connection, {
      received: (frame) => session.receive(frame),
      closed: () => {
        socket.emit("close");
        void session.end();
      },
    });
  }

  /** Each request has a connection of its own. */
  acceptHttp(connection: Connection): void {
    const gone = new AbortController();
    this.#accept(connection, {
      received: (text) => this.#answer(JSON.parse(text) as HttpRequest, connection, gone.signal),
      closed: () => gone.abort(new DisterError("DISTER_ERR_CANCELED")),
    });
  }

  #accept(connection: Connection, { received, closed }: Listener): void {
    this.#connections.add(connection);
    connection.node.listen(this.host, {
      received,
      closed: () => {
        this.#connections.delete(connection);
        this.#sockets.delete(connection);
        closed();
      },
    });
  }

  #answer(
    { method, path, requestId, numberedId, secret, body }: HttpRequest,
    connection: Connection,
    signal: AbortSignal,
  ): void {
    const { dispatcher, accounts } = this.#parts;
    const match = ROUTER.find(method, path)!;
    void dispatcher.dispatch({
      ...match,
      caller: { ...CALLER, secret },
      requestId,
      numberedId,
      signal,
      withoutStreams: { events: "not simulated", bytes: "not simulated" },
      account: new CallAccount(accounts, this.#placeOf(connection), 0),
      body: () => (body === undefined ? undefined : Buffer.from(body)),
      send: (reply) => {
        connection.node.send(JSON.stringify(httpResponse(match.operation, reply)));
        connection.node.close();
      },
    });
  }

  #placeOf(connection: Connection) {
    const close = (): void => connection.node.close();
    return { key: { name: connection.name }, place: new Holding(this.#parts.accounts, close), close };
  }
}

/** What a session uses of a socket of `ws`. */
class ServerSocket extends EventEmitter {
  readonly OPEN = 1;
  readonly protocol = SOCKET_PROTOCOL;
  readonly bufferedAmount = 0;
  readonly isPaused = false;
  readonly #connection: Connection;
  #fragments: Buffer[] = [];

  constructor(connection: Connection) {
    super();
    this.#connection = connection;
  }

  get readyState(): number {
    return this.#connection.node.isClosed ? 3 : this.OPEN;
  }

  send(data: string | Uint8Array, { fin = true }, sent: () => void): void {
    this.#fragments.push(Buffer.from(data));
    if (fin) this.#connection.node.send(Buffer.concat(this.#fragments.splice(0)).toString());
    queueMicrotask(sent);
  }

  close(): void {
    this.#connection.node.close();
  }

  terminate(): void {
    this.close();
  }

  pause(): void {
    // A session queues the frames that still arrive.
  }
}

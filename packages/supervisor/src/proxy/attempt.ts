/** One attempt to have one process answer an HTTP request. What follows from its outcome is decided in exchange.ts. */
import {
  type ClientRequest,
  type IncomingMessage,
  type InformationEvent,
  type OutgoingMessage,
  request,
} from "node:http";
import { Socket } from "node:net";
import { HEADER_BYTES_MAX, hasBody, hasUnknownCoding, trailersOf } from "./headers.ts";
import type { IdlePool } from "./idle-pool.ts";
import { connectToProcess, UploadSocket } from "./sockets.ts";

export type Outcome =
  /** The headers of the reply have arrived. Its body is still unread. */
  | { readonly kind: "reply"; readonly reply: IncomingMessage }
  /** The process has accepted an upgrade, and the socket now carries the other protocol. */
  | { readonly kind: "upgraded"; readonly reply: IncomingMessage; readonly socket: Socket }
  /** No connection could be opened. Nothing was sent, and the body of the request is still unread. */
  | { readonly kind: "refused" }
  /** The connection ended without a valid reply. The process may have acted on the request. */
  | { readonly kind: "broken"; readonly isSilent: boolean; readonly reason: string };

export interface AttemptOptions {
  readonly port: number;
  readonly request: IncomingMessage;
  /** The headers for the process, without `Connection`. */
  readonly headers: readonly string[];
  /** `pooled` may use a kept-alive connection. `fresh` and `upgrade` open a connection that carries only this request. */
  readonly connection: "pooled" | "fresh" | "upgrade";
  readonly pool: IdlePool;
  /** Gets each reply with a status below 200, except 101. */
  readonly inform: (information: InformationEvent) => void;
  /** Called once, and never before the constructor returns or after `cancel`. */
  readonly settle: (outcome: Outcome) => void;
}

const CONNECTION_HEADER = { pooled: "keep-alive", fresh: "close", upgrade: "Upgrade" };

/** Sends one request to one process. It settles exactly once, unless it is canceled first. */
export class Attempt {
  readonly #options: AttemptOptions;
  /**
   * The connection to the process. Undefined once it has been returned to the pool of idle connections, or handed over after an
   * upgrade such as a WebSocket.
   */
  #socket: Socket | undefined;
  #isSettled = false;

  constructor(options: AttemptOptions) {
    this.#options = options;
    const { port, pool, connection } = options;
    this.#socket = connection === "pooled" ? pool.take(port) : undefined;
    if (this.#socket !== undefined) {
      this.#send(this.#socket);
      return;
    }
    const connected = (isOpen: boolean): void =>
      isOpen ? this.#send(this.#socket!) : this.#settle({ kind: "refused" });
    this.#socket = connectToProcess(port, connected, connection === "fresh" ? UploadSocket : Socket);
  }

  /** Closes the connection if the attempt still uses it, so that the process sees that its caller has left. */
  cancel(): void {
    this.#isSettled = true;
    this.#socket?.destroy();
  }

  #settle(outcome: Outcome): void {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.#options.settle(outcome);
  }

  #send(socket: Socket): void {
    const { request: incoming, connection } = this.#options;
    const headers = [...this.#options.headers, "Connection", CONNECTION_HEADER[connection]];
    if (connection === "upgrade") headers.push("Upgrade", incoming.headers.upgrade!);
    const { method, url: path } = incoming;
    try {
      const outgoing = request({
        method,
        path,
        headers,
        maxHeaderSize: HEADER_BYTES_MAX,
        createConnection: () => socket,
      });
      outgoing.maxHeadersCount = 0;
      outgoing.shouldKeepAlive = connection === "pooled";
      this.#awaitReply(outgoing, socket);
      if (hasBody(incoming)) relayBody(incoming, outgoing);
      else outgoing.end();
    } catch (error) {
      // Sending can throw, because Node.js validates what it sends more strictly than what it receives, above all under
      // --insecure-http-parser.
      process.nextTick(() => this.#settle({ kind: "broken", isSilent: false, reason: (error as Error).message }));
    }
  }

  #awaitReply(outgoing: ClientRequest, socket: Socket): void {
    const { port, pool, connection, inform } = this.#options;
    const bytesBefore = socket.bytesRead;
    let reason = "the reply is not valid";
    outgoing.on("error", (error) => {
      reason = error.message;
    });
    outgoing.on("information", inform);
    outgoing.on("response", (reply) => {
      if (reply.statusCode! < 200 || hasUnknownCoding(reply)) socket.destroy();
      // After this tick the parser has read all that arrived with the headers, so a short reply can be passed on in one write.
      else process.nextTick(() => this.#settle({ kind: "reply", reply }));
    });
    outgoing.on("close", () => {
      this.#settle({ kind: "broken", isSilent: socket.bytesRead === bytesBefore, reason });
      if (connection !== "pooled" || !socket.writable) return;
      this.#socket = undefined;
      pool.put(port, socket);
    });
    if (connection !== "upgrade") return;
    outgoing.on("upgrade", (reply, _, head) => {
      this.#socket = undefined;
      socket.unshift(head);
      this.#settle({ kind: "upgraded", reply, socket });
    });
  }
}

/** Passes on the body and the trailers of a request or a reply, with backpressure. The headers are sent at once. */
export function relayBody(from: IncomingMessage, to: OutgoingMessage): void {
  const end = (): void => {
    if (from.rawTrailers.length > 0) to.addTrailers(trailersOf(from));
    to.end();
  };
  if (from.complete) {
    for (let chunk = from.read(); chunk !== null; chunk = from.read()) to.write(chunk);
    return end();
  }
  // Send the headers with an empty write. `flushHeaders` would change header bytes above 127.
  to.write("", "latin1");
  from.on("end", end).pipe(to, { end: false });
}

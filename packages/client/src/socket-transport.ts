import { DisterError, LIMITS, SOCKET_PROTOCOL } from "@dister/types";
import { type Attempt, type Cancel, decodeReply, type EncodedCall, parseJson, type Transport } from "./transport.ts";

/** A UTF-16 code unit has at most three bytes in UTF-8. */
const FRAME_CHARS_MAX = Math.floor(LIMITS.socketMessageBytesMax / 3);

/** Browsers have no `setImmediate`, and delay the timers of hidden pages. */
const afterTurn: (run: () => void) => void = globalThis.setImmediate ?? queueMicrotask;

/** Sends calls by the name of their operation over one WebSocket per node, any number at the same time. */
export class SocketTransport implements Transport {
  readonly #http: Transport;
  readonly #connections = new Map<string, Connection>();
  #lastId = 0;
  #isClosed = false;

  /** @param http - for calls that exceed a frame, or whose reply is a stream. */
  constructor(http: Transport) {
    this.#http = http;
  }

  send(attempt: Attempt): Cancel {
    const { url, call } = attempt;
    const id = ++this.#lastId;
    const line = encodeCall(id, call);
    if (line.length > FRAME_CHARS_MAX || call.name === "cluster.snapshot") return this.#http.send(attempt);
    if (this.#isClosed) {
      queueMicrotask(() => attempt.onOutcome(unreachable(url, "the client is closed", false)));
      return () => false;
    }
    let connection = this.#connections.get(url);
    if (connection === undefined || !connection.isUsable) {
      connection = new Connection(url);
      this.#connections.set(url, connection);
    }
    return connection.send({ id, line, attempt });
  }

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#connections.values()) connection.close("the client is closed");
  }
}

interface SocketCall {
  readonly id: number;
  readonly line: string;
  readonly attempt: Attempt;
}

/** One WebSocket. The messages of a turn of the event loop share a frame, one per line. */
class Connection {
  readonly #url: string;
  readonly #socket: WebSocket;
  readonly #unsent = new Set<SocketCall>();
  /** Calls that wait for their reply, by id. */
  readonly #sent = new Map<number, Attempt>();
  /** Lines of the next frame. */
  #frame = "";
  /** The token that the node has for this connection. */
  #token = "";
  #isFlushDue = false;
  #isClosed = false;

  constructor(url: string) {
    this.#url = url;
    this.#socket = new WebSocket(`${url.replace(/^http/, "ws")}/ws`, SOCKET_PROTOCOL);
    this.#socket.addEventListener("open", () => this.#flush());
    this.#socket.addEventListener("message", ({ data }) => this.#receive(String(data)));
    this.#socket.addEventListener("error", () => this.close("connection failed"));
    this.#socket.addEventListener("close", () => this.close("connection closed"));
  }

  get isUsable(): boolean {
    return !this.#isClosed;
  }

  send(call: SocketCall): Cancel {
    this.#unsent.add(call);
    this.#scheduleFlush();
    return () => this.#cancel(call);
  }

  /** Fails all open calls. */
  close(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#socket.close();
    for (const { attempt } of this.#unsent) attempt.onOutcome(unreachable(this.#url, reason, false));
    for (const attempt of this.#sent.values()) attempt.onOutcome(unreachable(this.#url, reason, true));
    this.#unsent.clear();
    this.#sent.clear();
  }

  #cancel(call: SocketCall): boolean {
    if (this.#unsent.delete(call)) return false;
    if (this.#sent.delete(call.id)) {
      this.#append(`{"id":${call.id},"method":"CANCEL"}`);
      this.#scheduleFlush();
    }
    return true;
  }

  #scheduleFlush(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    afterTurn(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushDue = false;
    if (this.#socket.readyState !== WebSocket.OPEN) return;
    for (const { id, line, attempt } of this.#unsent) {
      // The calls report an invalid token, so the reply to this message is ignored.
      if (attempt.token !== this.#token) this.#append(JSON.stringify({ id: 0, method: "AUTH", token: attempt.token }));
      this.#token = attempt.token;
      this.#append(line);
      this.#sent.set(id, attempt);
    }
    this.#unsent.clear();
    this.#sendFrame();
  }

  #append(line: string): void {
    if (this.#frame.length + 1 + line.length > FRAME_CHARS_MAX) this.#sendFrame();
    this.#frame = this.#frame === "" ? line : `${this.#frame}\n${line}`;
  }

  #sendFrame(): void {
    if (this.#frame !== "") this.#socket.send(this.#frame);
    this.#frame = "";
  }

  #receive(frame: string): void {
    for (const line of frame.split("\n")) {
      const message = parseJson(line) as { readonly id?: number } | null | undefined;
      const id = message?.id ?? 0;
      const attempt = this.#sent.get(id);
      if (attempt === undefined) continue;
      this.#sent.delete(id);
      attempt.onOutcome(
        decodeReply(message) ?? new DisterError("DISTER_ERR_MESSAGE", { reason: "not a reply of dister" }),
      );
    }
  }
}

/** The id comes first, so that a node can reply to a message that it does not parse. */
function encodeCall(id: number, { name, query, body, requestId }: EncodedCall): string {
  const head = JSON.stringify({ id, op: name, query, requestId });
  return body === undefined ? head : `${head.slice(0, -1)},"body":${body}}`;
}

function unreachable(peer: string, reason: string, sent: boolean): DisterError {
  return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason, sent });
}

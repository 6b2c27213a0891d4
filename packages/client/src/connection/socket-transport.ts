import { DisterError, isDisterError, LIMITS, type Timer } from "@dister/types";
import { type ApiSuccess, SOCKET_PATH, SOCKET_PROTOCOL } from "@dister/types/internal";
import { HttpTransport } from "./http-transport.ts";
import type { Platform, Socket, SocketListener } from "./platform.ts";
import type { Settings } from "./settings.ts";
import {
  type Attempt,
  type Cancel,
  decodeError,
  type EncodedCall,
  idFieldsOf,
  type Outcome,
  parseJson,
  type Transport,
} from "./transport.ts";

/**
 * The longest frame in characters. It is a third of the limit in bytes, because a UTF-16 code unit takes at most three bytes in
 * UTF-8.
 */
const FRAME_CHARS_MAX = Math.floor(LIMITS.socketMessageBytesMax / 3);

/** Silence is counted in ticks and not by the clock, so that a pause of this process does not count as a pause of the node. */
const TICK_MS = 500;
/** Ticks of silence before a ping: the first number while a reply is due, the second while only long polls and watches are open. */
const PING_TICKS = 2;
const IDLE_PING_TICKS = 6;
/** Ticks of silence after a ping until the connection counts as failed. */
const PONG_TICKS = 4;
/** Time after which a refused WebSocket is tried again, in milliseconds. */
const REFUSED_MS = 30_000;

/** Returns the transport that `settings.transport` selects: plain HTTP, or WebSockets with HTTP as a fallback. */
export function openTransport(platform: Platform, settings: Settings): Transport {
  const http = new HttpTransport(settings.fetches);
  return settings.transport === "http" ? http : new SocketTransport(platform, http, settings);
}

/**
 * Sends calls over a WebSocket, on which any number of calls can be open at once. Each call names its API operation instead of an
 * HTTP route.
 */
class SocketTransport implements Transport {
  readonly #platform: Platform;
  readonly #http: Transport;
  readonly #openingTicks: number;
  readonly #trustFiles: Settings["trustFiles"];
  /** The connections by URL: the current connection, and earlier ones that still have open calls. */
  readonly #connections = new Map<string, Connection>();
  /** For each URL that has refused a WebSocket, the time until which HTTP is used instead. */
  readonly #refusedUntilMs = new Map<string, number>();
  #current: Connection | undefined;
  #lastId = 0;

  /** @param http - for calls that exceed a frame or return a file, and where WebSockets are refused. */
  constructor(platform: Platform, http: Transport, { urls, timeoutMs, trustFiles }: Settings) {
    // With only one node, allow the whole time limit for opening. A new connection would queue behind the same backlog, and would
    // never open while the node is busy.
    this.#openingTicks = Math.max(PING_TICKS + PONG_TICKS, urls.length === 1 ? Math.ceil(timeoutMs / TICK_MS) : 0);
    this.#platform = platform;
    this.#http = http;
    this.#trustFiles = trustFiles;
  }

  send(attempt: Attempt): Cancel {
    const { url, call } = attempt;
    const id = ++this.#lastId;
    const line = encodeCall(id, call);
    if (line.length > FRAME_CHARS_MAX || call.name === "cluster.snapshot") return this.#http.send(attempt);
    if (!this.canPush(url)) return this.#sendWithoutSocket(attempt);
    let connection = this.#connections.get(url);
    if (connection === undefined || connection.isClosed) {
      const node = { url, trustFile: this.#trustFiles.get(url) };
      connection = new Connection(this.#platform, node, this.#openingTicks, (unsent) => this.#refused(url, unsent));
      this.#connections.set(url, connection);
    }
    if (connection !== this.#current) this.#current?.retire();
    this.#current = connection;
    return connection.send({ id, line, attempt });
  }

  canPush(url: string): boolean {
    const untilMs = this.#refusedUntilMs.get(url);
    return untilMs === undefined || this.#platform.clock.nowMs() >= untilMs;
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close("the client is closed");
  }

  #refused(url: string, unsent: readonly SocketCall[]): void {
    this.#refusedUntilMs.set(url, this.#platform.clock.nowMs() + REFUSED_MS);
    for (const call of unsent) {
      if (call.attempt.onPush === undefined) call.cancelOverHttp = this.#sendWithoutSocket(call.attempt);
      else call.attempt.onOutcome(unreachable(url, "WebSocket refused", false));
    }
  }

  #sendWithoutSocket(attempt: Attempt): Cancel {
    return this.#http.send({
      ...attempt,
      onOutcome: (outcome) => {
        // HTTP fails too, so the node is down and did not refuse WebSockets. Try a WebSocket again next time.
        if (isDisterError(outcome, "DISTER_ERR_PEER_UNREACHABLE")) this.#refusedUntilMs.delete(attempt.url);
        attempt.onOutcome(outcome);
      },
    });
  }
}

interface SocketCall {
  readonly id: number;
  readonly line: string;
  readonly attempt: Attempt;
  /** Set when the call has moved to HTTP. */
  cancelOverHttp?: Cancel;
}

/**
 * One WebSocket. The messages of one turn of the event loop share a frame, one per line.
 *
 * The state only moves forward: `opening`, `open`, `closed`. A call is in `#unsent` until it is written, and then in `#sent`
 * until its reply arrives. If the node stays silent after a ping, the connection closes and fails all its calls.
 */
class Connection {
  readonly #platform: Platform;
  readonly #url: string;
  readonly #socket: Socket;
  readonly #unsent = new Set<SocketCall>();
  /** Calls that wait for their reply, by id. */
  readonly #sent = new Map<number, Attempt>();
  #state: "opening" | "open" | "closed" = "opening";
  /** Lines of the next frame. */
  #frame = "";
  /** The token that was last sent to the node on this connection. */
  #token = "";
  #isFlushDue = false;
  /** The client has moved to another node, so this connection closes as soon as only streams are left. */
  #isRetired = false;
  #tick: Timer | undefined;
  #silentTicks = 0;
  /**
   * The connection counts as broken if `#silentTicks`, the number of timer ticks without a message from the node, reaches this
   * value. Set only while a ping or the handshake awaits its reply.
   */
  #failsAtTick: number | undefined;

  /** @param onRefused - takes over the unsent calls if the address does not accept WebSockets. */
  constructor(
    platform: Platform,
    { url, trustFile }: { url: string; trustFile: string | undefined },
    openingTicks: number,
    onRefused: (unsent: readonly SocketCall[]) => void,
  ) {
    this.#failsAtTick = openingTicks;
    this.#platform = platform;
    this.#url = url;
    const listener: SocketListener = {
      opened: () => {
        if (this.isClosed) return;
        this.#state = "open";
        this.#progressed();
        this.#flush();
      },
      received: (frame) => this.#receive(frame),
      progressed: () => this.#progressed(),
      closed: (reason, isRefused, cause) => {
        if (isRefused && !this.isClosed) {
          onRefused([...this.#unsent]);
          this.#unsent.clear();
        }
        this.close(reason, cause);
      },
    };
    this.#socket = platform.openSocket(
      `${url.replace(/^http/, "ws")}${SOCKET_PATH}`,
      SOCKET_PROTOCOL,
      listener,
      trustFile,
    );
  }

  get isClosed(): boolean {
    return this.#state === "closed";
  }

  send(call: SocketCall): Cancel {
    this.#isRetired = false;
    this.#unsent.add(call);
    this.#scheduleFlush();
    this.#supervise();
    return () => this.#cancel(call);
  }

  /**
   * Closes this connection once its open calls have ended, because the client has moved to another node. Streams on this
   * connection then reconnect to that node.
   */
  retire(): void {
    this.#isRetired = true;
    this.#supervise();
  }

  /** Fails all open calls. */
  close(reason: string, cause?: Error): void {
    if (this.isClosed) return;
    this.#state = "closed";
    this.#tick?.cancel();
    this.#socket.close();
    for (const { attempt } of this.#unsent) attempt.onOutcome(unreachable(this.#url, reason, false, cause));
    for (const attempt of this.#sent.values()) attempt.onOutcome(unreachable(this.#url, reason, true));
    this.#unsent.clear();
    this.#sent.clear();
  }

  #supervise(): void {
    if (!this.isClosed) this.#tick ??= this.#platform.clock.setTimer(TICK_MS, () => this.#check());
  }

  #check(): void {
    this.#tick = undefined;
    const attempts = [...this.#sent.values(), ...Array.from(this.#unsent, ({ attempt }) => attempt)];
    if (this.#isRetired && attempts.every(({ onPush }) => onPush)) return this.close("moved to another node");
    // Stop ticking while no call is open. The next call starts the timer again.
    if (attempts.length === 0 && this.#failsAtTick === undefined) return;
    this.#silentTicks++;
    if (this.#silentTicks === this.#failsAtTick) return this.close(`no reply for ${this.#silentTicks * TICK_MS} ms`);
    const pingTicks = attempts.every(({ isWaiting }) => isWaiting) ? IDLE_PING_TICKS : PING_TICKS;
    if (this.#failsAtTick === undefined && this.#silentTicks >= pingTicks) {
      this.#failsAtTick = this.#silentTicks + PONG_TICKS;
      this.#append('{"id":0,"method":"PING"}');
      this.#flush();
    }
    this.#supervise();
  }

  #progressed(): void {
    this.#silentTicks = 0;
    this.#failsAtTick = undefined;
  }

  #cancel(call: SocketCall): boolean {
    if (call.cancelOverHttp !== undefined) return call.cancelOverHttp();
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
    this.#platform.afterTurn(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushDue = false;
    if (this.#state !== "open") return;
    for (const { id, line, attempt } of this.#unsent) {
      // The reply to AUTH is ignored (id 0), because the calls themselves fail if the token is invalid.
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
    this.#progressed();
    for (const line of frame.split("\n")) {
      const message = parseJson(line) as { readonly id?: number; readonly events?: unknown } | null | undefined;
      const id = message?.id ?? 0;
      const attempt = this.#sent.get(id);
      if (attempt?.onPush !== undefined && Array.isArray(message?.events)) attempt.onPush(message);
      else if (attempt !== undefined) {
        this.#sent.delete(id);
        attempt.onOutcome(decodeReply(message));
      }
    }
  }
}

/** Encodes a call as one line of JSON. The id comes first, so that a node can reply to a message without parsing all of it. */
function encodeCall(id: number, call: EncodedCall): string {
  const { name, query, body } = call;
  const { requestId, numberedId } = idFieldsOf(call);
  const head = JSON.stringify({ id, op: name, query, requestId, numberedId });
  return body === undefined ? head : `${head.slice(0, -1)},"body":${body}}`;
}

function decodeReply(message: unknown): Outcome {
  if ((message as { readonly status?: unknown }).status === 200) return message as ApiSuccess;
  return decodeError(message) ?? new DisterError("DISTER_ERR_MESSAGE", { reason: "the reply is not from dister" });
}

function unreachable(peer: string, reason: string, sent: boolean, cause?: Error): DisterError {
  return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason, sent }, cause && { cause });
}

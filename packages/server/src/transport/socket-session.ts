import { DisterError, isDisterError, LIMITS, type Scheduler } from "@dister/types";
import {
  type Caller,
  isOperationName,
  type NodeResource,
  ROUTES,
  SOCKET_PATH,
  SOCKET_PROTOCOL,
} from "@dister/types/internal";
import { KEYS_BODY, type SocketMessage, SocketMessageSchema } from "@dister/types/internal/api";
import { parseOrThrow } from "@dister/types/internal/schemas";
import type { WebSocket } from "ws";
import { type AccountKey, type Accounts, Holding, UNKNOWN_CALLER } from "../dispatch/accounts.ts";
import { isPending } from "../dispatch/and-then.ts";
import { CallAccount, type Connection, STALLED_MS } from "../dispatch/call-account.ts";
import { compiled } from "../dispatch/compiled.ts";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import { countValues, parseJson } from "../dispatch/json-text.ts";
import type { DefaultToken } from "./caller.ts";
import type { Match, Router } from "./router.ts";
import { type CallMessage, SocketCall } from "./socket-call.ts";
import { SocketOutput } from "./socket-output.ts";

/** Up to this many received bytes are not accounted. They count as part of the connection's memory. */
const FREE_INPUT_BYTES = 16 * 1024;
/** Extracts the id from a message that cannot be parsed, if the id is its first field. */
const FIRST_ID = /^\{"id":(0|[1-9]\d{0,14}|"[\w .:-]{1,64}")[,}]/;
/** The route under which metrics and the audit trail record messages that have no valid operation. */
export const SOCKET_ROUTE = `GET ${SOCKET_PATH}`;

type CallId = SocketMessage["id"];

export interface SocketSessionParts {
  readonly dispatcher: Dispatcher;
  readonly router: Router;
  readonly scheduler: Scheduler;
  readonly accounts: Accounts;
  /** Present if the calls of this socket get the default token while its caller has sent none. */
  readonly defaultToken?: DefaultToken | undefined;
}

/**
 * Runs the API calls of one WebSocket. The calls start in the order in which their messages arrive, and then run concurrently. A
 * call is *working* while it neither waits nor streams.
 *
 * The caller is *unknown* until a call has verified its token, and again after each `AUTH` message, which sets a new token. An
 * unknown caller gets one working call at a time. Reading from the socket is paused while a call cannot start, for example
 * because too many calls are working or the output buffer is full. After {@link end}, no call starts.
 */
export class SocketSession {
  readonly #parts: SocketSessionParts;
  readonly #socket: WebSocket;
  readonly #output: SocketOutput;
  /**
   * Unanswered calls and watches. An entry is emptied when its call ends, because the discarded tables of a busy map keep their
   * entries alive until the next full garbage collection.
   */
  readonly #open = new Map<CallId, { call: SocketCall | undefined }>();
  /** The received frames, which are kept until all of their messages have started. */
  #frames: string[] = [];
  #frameChars = 0;
  /**
   * The calls that neither wait nor stream: their number, the length of their messages, and a callback for when one of them ends.
   */
  readonly #working = { count: 0, chars: 0, ended: undefined as (() => void) | undefined };
  /** Accounts for received bytes whose calls have not started. `#unsent` does the same for small replies that are not sent yet. */
  readonly #input: Holding;
  readonly #unsent: Holding;
  readonly #connection: Required<Connection>;
  #partialBytes = 0;
  #isEnded = false;
  #caller: Caller;
  /** The account of the caller. It is that of unknown callers until a call has identified the caller. */
  #account: AccountKey = UNKNOWN_CALLER;

  constructor(parts: SocketSessionParts, socket: WebSocket, caller: Caller, connection: Required<Connection>) {
    this.#parts = parts;
    this.#socket = socket;
    this.#connection = connection;
    this.#input = new Holding(parts.accounts, connection.close);
    this.#unsent = new Holding(parts.accounts, connection.close);
    this.#output = new SocketOutput(socket, parts.scheduler, (bytes) => this.#hold(this.#unsent, "replyBytes", bytes));
    this.#caller = caller;
  }

  receive(frame: string): void {
    this.#frameChars += frame.length;
    if (this.#frames.push(frame) === 1) this.#startAll().catch((error: unknown) => this.#fail(error));
  }

  /**
   * Updates the memory that is reserved for received messages that have not been processed. Call this after each read from the
   * connection.
   * @param partialBytes - the bytes received so far of a message that is still arriving.
   */
  countInput(partialBytes = this.#partialBytes): void {
    this.#partialBytes = partialBytes;
    const bytes = this.#isEnded ? 0 : partialBytes + 2 * this.#frameChars;
    this.#hold(this.#input, "callBytes", bytes > FREE_INPUT_BYTES ? bytes : 0);
  }

  /** Closes the socket unless its caller has authenticated, or needs no token. Called when the time limit for `AUTH` has passed. */
  async expectCaller(): Promise<void> {
    try {
      if (this.#account === UNKNOWN_CALLER) await this.#parts.dispatcher.identify(this.#nextCaller());
    } catch {
      this.#socket.close(1008, "expected AUTH with a valid token");
    }
  }

  /** Cancels all calls, in slices. */
  async end(): Promise<void> {
    const { scheduler } = this.#parts;
    this.#isEnded = true;
    this.countInput(0);
    for (const { call } of this.#open.values()) {
      call?.cancel();
      // Yield after each call. Most of the work happens in promise callbacks, which must run before the scheduler is asked again.
      await (scheduler.isBusy ? scheduler.next(this.#account) : Promise.resolve());
    }
  }

  /**
   * Reserves memory for this socket's buffers. Until the caller has authenticated, the reservation can be evicted at any time.
   * The reason is that all unauthenticated callers share one budget, in which a new socket must always find room for its `AUTH`
   * message.
   */
  #hold(holding: Holding, resource: NodeResource, bytes: number): void {
    holding.setOrEnd(resource, this.#account, bytes, this.#account === UNKNOWN_CALLER ? 0 : STALLED_MS);
  }

  /** Starts the received messages in order. The socket is paused while a message has to wait. */
  async #startAll(): Promise<void> {
    const { dispatcher, scheduler } = this.#parts;
    for (const text of this.#messages()) {
      try {
        if (this.#output.isFull) await this.#paused(this.#output.whenWritable());
        while (this.#isWindowFull) await this.#paused(new Promise<void>((resolve) => (this.#working.ended = resolve)));
        if (scheduler.isBusy) await this.#paused(scheduler.next(this.#account));
        const identifying =
          text.length > LIMITS.socketAuthBytesMax ? dispatcher.identify(this.#nextCaller()) : undefined;
        if (isPending(identifying)) await this.#paused(identifying);
        if (!this.#isEnded) this.#start(parseJson(text, KEYS_BODY), text);
      } catch (error) {
        this.#refuse(JSON.parse(FIRST_ID.exec(text)?.[1] ?? "null"), error);
      }
    }
    this.#frames = [];
    this.#frameChars = 0;
    if (!this.#socket.isPaused) return;
    this.countInput();
    this.#socket.resume();
  }

  /** Splits the frames into messages lazily, because a frame can contain thousands of empty lines. */
  *#messages(): Generator<string, void> {
    const hasLines = this.#socket.protocol === SOCKET_PROTOCOL;
    for (const frame of this.#frames) {
      for (let from = 0; from <= frame.length && !this.#isEnded;) {
        const end = hasLines ? frame.indexOf("\n", from) : -1;
        const text = frame.slice(from, end < 0 ? undefined : end);
        from += text.length + 1;
        yield text;
      }
    }
  }

  /**
   * True if this socket has reached its limit of calls in progress, so that the next call must wait. Calls that wait or stream do
   * not count. The limit is one call until the caller has authenticated.
   */
  get #isWindowFull(): boolean {
    const { count, chars } = this.#working;
    return (
      count >= (this.#account === UNKNOWN_CALLER ? 1 : LIMITS.socketCallsMax) || chars > LIMITS.socketCallsBytesMax
    );
  }

  /** Closes the socket after an unexpected error, so that a bug ends only one connection, and not the process. */
  #fail(error: unknown): void {
    this.#parts.dispatcher.refuse(this.#caller, SOCKET_ROUTE, error);
    this.#socket.terminate();
  }

  /** Returns the caller of the next call. The default token can change while the socket is open. */
  #nextCaller(): Caller {
    const secret = this.#caller.secret === undefined ? this.#parts.defaultToken?.() : undefined;
    return secret === undefined ? this.#caller : { ...this.#caller, secret };
  }

  #paused(waiting: Promise<unknown>): Promise<unknown> {
    this.#socket.pause();
    return waiting;
  }

  #start(json: unknown, text: string): void {
    try {
      const message = parseOrThrow(compiled(SocketMessageSchema), json, "message");
      const { id } = message;
      if (message.method === "CANCEL") {
        this.#open.get(id)?.call?.cancel();
        this.#open.delete(id);
      } else if (message.method === "PING") this.#output.sendSmall({ id });
      else if (message.method === "AUTH") {
        this.#caller = { ...this.#caller, secret: message.token || undefined };
        this.#account = UNKNOWN_CALLER;
        this.#call({ id, op: "token.self" }, text);
      } else this.#call(message, text);
    } catch (error) {
      const id = (json as { id?: unknown } | null)?.id;
      this.#refuse(typeof id === "number" || typeof id === "string" ? id : null, error);
    }
  }

  #call(message: CallMessage, text: string): void {
    const chars = text.length;
    const values = countValues(text, KEYS_BODY);
    const { id } = message;
    const { dispatcher, accounts } = this.#parts;
    if (this.#open.has(id)) {
      throw new DisterError(
        "DISTER_ERR_INVALID",
        { field: "id", got: String(id), allowed: "an unused id" },
        { message: `the id ${id} belongs to a call that is still open on this connection. Use another id` },
      );
    }
    const match = this.#match(message);
    const account = new CallAccount(accounts, this.#connection, message.body === undefined ? chars : 0);
    const claimed = this.#caller;
    const caller = this.#nextCaller();
    const working = this.#working;
    let isWorking = true;
    const leaveWindow = (): void => {
      if (claimed === this.#caller) this.#identified(account.caller);
      if (!isWorking) return;
      isWorking = false;
      working.count--;
      working.chars -= chars;
      working.ended?.();
    };
    const call = new SocketCall(this.#output, { message, chars, values, caller, account, hold: leaveWindow }, match);
    const entry: { call: SocketCall | undefined } = { call };
    this.#open.set(id, entry);
    working.count++;
    working.chars += chars;
    void dispatcher.dispatch(call).then(() => {
      leaveWindow();
      entry.call = undefined;
      if (this.#open.get(id) === entry) this.#open.delete(id);
    });
    this.#identified(account.caller);
  }

  /**
   * Called when the socket's caller has authenticated. Counts the socket against that caller's limit of long-lived connections.
   * If the limit is reached, the socket can still make calls that return at once, but none that wait, and it can be closed to
   * make room for new connections.
   */
  #identified(account: AccountKey): void {
    if (account === UNKNOWN_CALLER || account === this.#account || this.#isEnded) return;
    this.#account = account;
    try {
      this.#connection.place.set("lastingConnections", account, 1);
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_ACCOUNT")) throw error;
    }
  }

  #match(message: CallMessage): Match {
    const { router } = this.#parts;
    if (message.method !== undefined) {
      const match = router.find(message.method, message.path);
      if (match === undefined) throw router.notFound(message.method, message.path);
      return match;
    }
    const { op: operation, query = {} } = message;
    if (!isOperationName(operation))
      throw new DisterError("DISTER_ERR_ROUTE", { method: "operation", path: operation.slice(0, 200) });
    return { operation, route: ROUTES[operation].route, query: withTexts(query) };
  }

  #refuse(id: CallId | null, error: unknown): void {
    const { status, body } = this.#parts.dispatcher.refuse(this.#caller, SOCKET_ROUTE, error);
    this.#output.sendSmall({ id, status, ...body });
  }
}

/** Converts the numbers and booleans in a query to strings, in place, because parameters are validated like those of a URL. */
function withTexts(query: unknown): unknown {
  if (typeof query !== "object" || query === null) return query;
  const fields = query as Record<string, unknown>;
  for (const name in fields) {
    const value = fields[name];
    if (typeof value !== "string") fields[name] = Array.isArray(value) ? value.map(asText) : asText(value);
  }
  return fields;
}

function asText(value: unknown): unknown {
  return typeof value === "number" || typeof value === "boolean" ? String(value) : value;
}

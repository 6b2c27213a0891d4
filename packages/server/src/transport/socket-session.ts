import {
  type Caller,
  DisterError,
  isOperationName,
  LIMITS,
  type OperationName,
  ROUTES,
  type Route,
  type Scheduler,
  SOCKET_PROTOCOL,
} from "@dister/types";
import { KEYS_BODY, type SocketMessage, SocketMessageSchema } from "@dister/types/api";
import { parseOrThrow } from "@dister/types/schemas";
import type { WebSocket } from "ws";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import { parseJson } from "../dispatch/json-text.ts";
import type { ApiRequest, Reply } from "../dispatch/request.ts";
import type { Match, Router } from "./router.ts";
import { SocketOutput } from "./socket-output.ts";

/** Longest message that is parsed before its caller is known: enough for `AUTH`. */
const UNKNOWN_CALLER_CHARS_MAX = 2_048;
/** The id of a message that is not parsed, if it is the first field. */
const FIRST_ID = /^\{"id":(0|[1-9]\d{0,14}|"[\w .:-]{1,64}")[,}]/;
/** In metrics and the audit trail, for messages without an operation. */
export const SOCKET_ROUTE = "GET /ws";

type CallId = SocketMessage["id"];
type CallMessage = Exclude<SocketMessage, { method: "AUTH" | "CANCEL" }>;

export interface SocketSessionParts {
  readonly dispatcher: Dispatcher;
  readonly router: Router;
  readonly scheduler: Scheduler;
  /** Number of open calls of all sockets. */
  readonly count: { open: number };
}

/** The calls of one WebSocket. */
export class SocketSession {
  readonly #parts: SocketSessionParts;
  readonly #socket: WebSocket;
  readonly #output: SocketOutput;
  /** Unanswered calls and watches. */
  readonly #open = new Map<CallId, SocketCall>();
  /** Received messages, until all of them have started. */
  #messages: string[] = [];
  #caller: Caller;

  constructor(parts: SocketSessionParts, socket: WebSocket, caller: Caller) {
    this.#parts = parts;
    this.#socket = socket;
    this.#output = new SocketOutput(socket, parts.scheduler);
    this.#caller = caller;
  }

  receive(frame: string): void {
    const isIdle = this.#messages.length === 0;
    if (this.#socket.protocol !== SOCKET_PROTOCOL) this.#messages.push(frame);
    else for (const line of frame.split("\n")) this.#messages.push(line);
    if (isIdle) this.#startAll().catch((error: unknown) => this.#fail(error));
  }

  /** Cancels all calls. */
  end(): void {
    this.#messages.length = 0;
    for (const call of this.#open.values()) call.cancel();
  }

  /** Starts the messages in order. The socket is not read while one waits. */
  async #startAll(): Promise<void> {
    const { dispatcher, scheduler } = this.#parts;
    for (const text of this.#messages) {
      try {
        if (this.#output.isFull) await this.#paused(this.#output.whenWritable());
        if (scheduler.isBusy) await this.#paused(scheduler.next());
        const identifying = text.length > UNKNOWN_CALLER_CHARS_MAX ? dispatcher.identify(this.#caller) : undefined;
        if (identifying !== undefined) await this.#paused(identifying);
        if (this.#messages.length > 0) this.#start(parseJson(text, KEYS_BODY));
      } catch (error) {
        this.#refuse(JSON.parse(FIRST_ID.exec(text)?.[1] ?? "null"), error);
      }
    }
    this.#messages = [];
    if (this.#socket.isPaused) this.#socket.resume();
  }

  /** A bug costs one connection, not the process. */
  #fail(error: unknown): void {
    this.#parts.dispatcher.refuse(this.#caller, SOCKET_ROUTE, error);
    this.#socket.terminate();
  }

  #paused(waiting: Promise<void>): Promise<void> {
    this.#socket.pause();
    return waiting;
  }

  #start(json: unknown): void {
    try {
      const message = parseOrThrow(SocketMessageSchema, json, "message");
      const { id } = message;
      if (message.method === "CANCEL") {
        this.#open.get(id)?.cancel();
        this.#open.delete(id);
      } else if (message.method === "AUTH") {
        this.#caller = { ...this.#caller, secret: message.token || undefined };
        this.#call({ id, method: "GET", path: "/token/self" });
      } else this.#call(message);
    } catch (error) {
      const id = (json as { id?: unknown } | null)?.id;
      this.#refuse(typeof id === "number" || typeof id === "string" ? id : null, error);
    }
  }

  #call(message: CallMessage): void {
    const { id } = message;
    const { dispatcher, count } = this.#parts;
    if (this.#open.has(id)) {
      throw new DisterError("DISTER_ERR_INVALID", { field: "id", got: String(id), allowed: "an unused id" });
    }
    if (this.#open.size >= LIMITS.socketCallsMax || count.open >= LIMITS.allSocketCallsMax) {
      throw new DisterError("DISTER_ERR_BUSY", { what: "the number of calls", limit: LIMITS.socketCallsMax });
    }
    const call = new SocketCall(this.#output, message, this.#match(message), this.#caller);
    this.#open.set(id, call);
    count.open++;
    void dispatcher.dispatch(call).then(() => {
      count.open--;
      if (this.#open.get(id) === call) this.#open.delete(id);
    });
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
    return { operation, route: ROUTES[operation].routes[0], query: withNumbersAsText(query) };
  }

  #refuse(id: CallId | null, error: unknown): void {
    const { status, body } = this.#parts.dispatcher.refuse(this.#caller, SOCKET_ROUTE, error);
    void this.#output.send({ id, status, ...body })?.catch(() => undefined);
  }
}

/** One call on a WebSocket. Nothing is sent for a canceled one. */
class SocketCall implements ApiRequest {
  readonly operation: OperationName;
  readonly route: Route;
  readonly query: unknown;
  readonly caller: Caller;
  readonly #output: SocketOutput;
  readonly #message: CallMessage;
  #controller: AbortController | undefined;

  constructor(output: SocketOutput, message: CallMessage, { operation, route, query }: Match, caller: Caller) {
    this.operation = operation;
    this.route = route;
    this.query = query;
    this.caller = caller;
    this.#output = output;
    this.#message = message;
  }

  get requestId(): unknown {
    return this.#message.requestId;
  }

  get withoutStreams(): ApiRequest["withoutStreams"] {
    return { bytes: "a backup needs HTTP" };
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  get isFull(): boolean {
    return this.#output.isFull;
  }

  cancel(): void {
    this.#controller ??= new AbortController();
    this.#controller.abort();
  }

  whenWritable(): Promise<void> {
    return this.#output.whenWritable();
  }

  body(): unknown {
    return this.#message.body;
  }

  async push(value: unknown): Promise<void> {
    await this.#output.send({ id: this.#message.id, ...(value as object) });
    // A slow client gets later changes when it has received these.
    await this.#output.whenWritable();
  }

  send({ status, logId: logid, cluster, body }: Reply): Promise<void> | undefined {
    return this.#controller?.signal.aborted
      ? undefined
      : this.#output.send({
          id: this.#message.id,
          status,
          logid,
          cluster: logid === undefined ? undefined : cluster,
          ...body,
        });
  }
}

/** Parameters are validated as those of a URL. Converts in place. */
function withNumbersAsText(query: unknown): unknown {
  if (typeof query !== "object" || query === null) return query;
  const fields = query as Record<string, unknown>;
  for (const name in fields) if (typeof fields[name] === "number") fields[name] = String(fields[name]);
  return fields;
}

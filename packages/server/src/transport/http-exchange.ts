import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http";
import type { Readable } from "node:stream";
import { DisterError, type LogId } from "@dister/types";
import {
  type ApiSuccess,
  type BodyKey,
  type Caller,
  NUMBERED_ID_HEADER,
  type OperationName,
  type Route,
  type WatchEvent,
} from "@dister/types/internal";
import { type BodyLimits, operationNamed } from "@dister/types/internal/api";
import type { CallAccount } from "../dispatch/call-account.ts";
import { chunksOf, isSmall, jsonChunks } from "../dispatch/json-chunks.ts";
import type { ApiRequest, ErrorReply, Reply, ReplySource } from "../dispatch/request.ts";
import { type Chunk, Shared } from "../dispatch/shared.ts";
import { identifyCaller } from "./caller.ts";
import { errorEvent, isEventSource, isTemporary } from "./event-source.ts";
import { errorHeaders, JSON_REPLY_TYPE, problemText, REPLY_HEADERS } from "./http-errors.ts";
import type { HttpListener } from "./http-listener.ts";
import { reservePayload } from "./large-replies.ts";
import { readBody } from "./request-bodies.ts";
import type { Match } from "./router.ts";

/** How long the connection of a long poll can stay idle beyond the requested wait, in milliseconds. */
const HELD_IDLE_MS = 30_000;
const BYTES_TYPE = "application/octet-stream";
const CONDITION_HEADERS = ["if-match", "if-none-match", "if-unmodified-since"];
const JSON_TYPE = /^application\/json\s*(?:;|$)/i;
/** The headers of an event stream. `x-accel-buffering` makes nginx pass on every event at once. */
const EVENT_HEADERS = { "content-type": "text/event-stream", "x-accel-buffering": "no" };

/** A `WatchBatch`, whose events can be shared. */
interface PushedBatch {
  readonly events: readonly WatchEvent[] | Shared<readonly WatchEvent[]>;
  readonly logId?: LogId;
}

/** An HTTP request for an operation, and its response. */
export class HttpExchange implements ApiRequest {
  readonly operation: OperationName;
  readonly route: Route;
  query: unknown;
  readonly caller: Caller;
  readonly account: CallAccount;
  sentStatus: number | undefined;
  protected readonly listener: HttpListener;
  readonly #request: IncomingMessage;
  protected readonly response: ServerResponse;
  #bodyKey: BodyKey | undefined;
  #cachedBody: Uint8Array | undefined;

  constructor(listener: HttpListener, response: ServerResponse, { operation, route, query }: Match) {
    this.operation = operation;
    this.route = route;
    this.query = query;
    this.caller = identifyCaller(response.req, listener.defaultToken);
    this.account = listener.connections.accountOf(response.req);
    this.listener = listener;
    this.#request = response.req;
    this.response = response;
  }

  get requestId(): unknown {
    return this.#request.headers["idempotency-key"];
  }

  get numberedId(): unknown {
    return this.#request.headers[NUMBERED_ID_HEADER];
  }

  /** The log id in the header `Last-Event-ID`, which a browser sends when it reconnects to an event stream. */
  get resumeFrom(): LogId | undefined {
    const last = this.#request.headers["last-event-id"];
    return typeof last === "string" && /^\d{1,16}$/.test(last) ? Number(last) : undefined;
  }

  get withoutStreams(): ApiRequest["withoutStreams"] {
    return this.#request.method === "HEAD" ? { events: "a stream of events must be requested with GET" } : {};
  }

  get signal(): AbortSignal {
    return this.listener.signalOf(this.#request.socket);
  }

  body(limits: BodyLimits): Promise<Buffer | undefined> | undefined {
    assertUnconditional(this.#request);
    const type = this.#request.headers["content-type"];
    if (!hasBody(this.#request)) return undefined;
    // Require the JSON content type, because a form on a web page can send other types without a preflight request.
    if (limits.valuesMax !== undefined && !JSON_TYPE.test(type ?? "")) {
      const got = JSON.stringify((type ?? "nothing").slice(0, 200));
      throw new DisterError("DISTER_ERR_MEDIA_TYPE", { got, allowed: "application/json" });
    }
    return readBody(this.#request, limits, this.account);
  }

  reuseBody(key: BodyKey): boolean {
    this.#bodyKey = key;
    this.#cachedBody = this.listener.replies.cache.get(key);
    return this.#cachedBody !== undefined;
  }

  hold(waitMs: number): void {
    this.#request.setTimeout(waitMs + HELD_IDLE_MS);
    // Discard the body, because Node.js does not notice a closed connection while a body is unread.
    this.#request.resume();
  }

  async push(value: unknown, source: ReplySource): Promise<void> {
    const response = this.response;
    const isBytes = value instanceof Uint8Array;
    if (!response.headersSent) {
      const headers = isBytes ? { "content-type": BYTES_TYPE } : { ...EVENT_HEADERS };
      response.writeHead(200, { ...REPLY_HEADERS, ...withSource(headers, source) });
      this.#request.resume();
    }
    const { scheduler } = this.listener;
    for (const chunk of isBytes ? [value] : eventChunks(value as PushedBatch)) {
      if (response.destroyed) return;
      if (!response.write(chunk)) await this.#drained();
      this.account.progressed();
      if (scheduler.isBusy) await scheduler.next(this.account.caller);
    }
  }

  async #drained(): Promise<void> {
    const response = this.response;
    if (response.destroyed) return;
    await new Promise<void>((resolve) => {
      const resume = (): void => resolve(void response.off("drain", resume).off("close", resume));
      response.on("drain", resume).on("close", resume);
    });
  }

  send(reply: Reply): Promise<void> | undefined {
    this.#write(reply);
    return this.account.isSending ? this.listener.whenSent(this.response) : undefined;
  }

  #write(reply: Reply): void {
    const { status, body } = reply;
    if (this.response.headersSent) return this.#endStream(reply);
    if (body.code !== undefined) return this.sendError({ ...reply, body });
    const headers = withSource({}, reply);
    // This header also tells a client that the reply is from dister.
    headers["x-dister-cluster"] ??= "none";
    if (body.stale) headers["x-dister-stale"] = body.ageMs ?? "unknown";
    if (body.cached) headers["x-dister-cached"] = body.ageMs;
    const { content, mediaType } = this.#cachedBody === undefined ? this.contentOf(body) : {};
    if (content === null) {
      this.sentStatus = 204;
      return this.listener.send(this.response, this.sentStatus, headers, "");
    }
    headers["content-type"] = mediaType ?? JSON_REPLY_TYPE;
    const payload = mediaType === undefined ? this.#json(content) : bareBytes(content, body.encoding);
    this.listener.send(this.response, status, headers, payload);
  }

  /** Returns what the body of a successful reply contains, with its media type unless that is JSON. */
  protected contentOf({ data, encoding }: ApiSuccess): { content: unknown; mediaType?: string | undefined } {
    return { content: data, mediaType: encoding === undefined ? operationNamed(this.operation).mediaType : BYTES_TYPE };
  }

  protected sendError(reply: ErrorReply): void {
    const isStream = operationNamed(this.operation).stream === "events" && this.#request.method === "GET";
    if (isStream && isTemporary(reply.status) && isEventSource(this.#request.headers))
      sendErrorEvent(this.listener, this.response, reply);
    else sendError(this.listener, this.response, reply);
  }

  #json(content: unknown): Chunk | Readable {
    if (this.#cachedBody === undefined) return this.listener.replies.encode(content, this.account, this.#bodyKey);
    reservePayload(this.#cachedBody, this.account);
    return this.#cachedBody;
  }

  #endStream({ status, body }: Reply): void {
    if (body.code === undefined) this.response.end();
    // A byte stream cannot carry an error, so close the connection. The client detects that the end is missing.
    else if (operationNamed(this.operation).stream === "bytes") this.response.destroy();
    else this.response.end(errorEvent(status, body));
  }
}

/** @param json - a body that is sent as plain JSON, in place of the problem details. */
export function sendError(listener: HttpListener, response: ServerResponse, reply: ErrorReply, json?: object): void {
  const { status, body } = reply;
  const headers = withSource(errorHeaders(status, body), reply);
  if ((!response.req.complete && hasBody(response.req)) || body.code === "DISTER_ERR_STOPPED")
    headers["connection"] = "close";
  if (json !== undefined) headers["content-type"] = JSON_REPLY_TYPE;
  listener.send(response, status, headers, json === undefined ? problemText(status, body) : JSON.stringify(json));
}

/** Sends an error as the only event of a stream with the status 200, after which an `EventSource` connects again. */
function sendErrorEvent(listener: HttpListener, response: ServerResponse, reply: ErrorReply): void {
  const headers = withSource({ ...EVENT_HEADERS, connection: "close" }, reply);
  listener.send(response, 200, headers, errorEvent(reply.status, reply.body));
}

/** Adds the log id and the cluster id of a reply to its headers, in place. */
function withSource(headers: OutgoingHttpHeaders, { logId, cluster }: ReplySource): OutgoingHttpHeaders {
  if (logId !== undefined) headers["x-dister-logid"] = logId;
  if (cluster) headers["x-dister-cluster"] = cluster;
  return headers;
}

/** A write must not succeed while a condition of its caller is ignored (RFC 9110 §13.1). */
function assertUnconditional({ headers }: IncomingMessage): void {
  const field = CONDITION_HEADERS.find((name) => name in headers);
  if (field === undefined) return;
  const allowed = "a condition in the query, such as ifModifyIndex or ifAbsent for a key";
  throw new DisterError("DISTER_ERR_INVALID", { field, got: "a header", allowed });
}

function hasBody({ headers }: IncomingMessage): boolean {
  return headers["transfer-encoding"] !== undefined || (headers["content-length"] ?? "0") !== "0";
}

/** Returns the bytes of a text, without JSON around it. */
function bareBytes(text: unknown, encoding: ApiSuccess["encoding"]): Chunk {
  // Node.js sends a string together with the headers, which is faster than a buffer after them.
  if (typeof text === "string" && encoding === undefined && isSmall(text)) return text;
  const [bytes = ""] =
    text instanceof Shared ? text.chunks("bare", bareChunks(text.value, encoding)) : bareChunks(String(text), encoding);
  return bytes;
}

function* bareChunks(value: string, encoding: ApiSuccess["encoding"]): Generator<Chunk, void> {
  yield Buffer.from(value, encoding);
}

function eventChunks({ events, logId }: PushedBatch): Iterable<Chunk> {
  if (!(events instanceof Shared)) return chunksOf(eventTexts(events, logId));
  return events.chunks("events", chunksOf(eventTexts(events.value, logId)));
}

/**
 * Yields server-sent events. Only the last event of a log entry gets an id, because clients resume after the last id that they
 * saw.
 */
function* eventTexts(events: readonly WatchEvent[], logId: LogId | undefined): Generator<Chunk, void> {
  for (const [at, event] of events.entries()) {
    const isEnd = logId !== undefined && events[at + 1]?.logId !== event.logId;
    yield `${isEnd ? `id: ${event.logId}\n` : ""}data: `;
    yield* jsonChunks(event);
    yield "\n\n";
  }
}

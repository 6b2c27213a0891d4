import { type Clock, type ClusterId, DisterError, isDisterError, type Logger, type Scheduler } from "@dister/types";
import { type AccountName, type Caller, ROUTES } from "@dister/types/internal";
import { type BodyLimits, operationNamed, SMALL_BODY } from "@dister/types/internal/api";
import { parseOrThrow, ValueSchema } from "@dister/types/internal/schemas";
import type { Metrics } from "../metrics/metrics.ts";
import { Call, type Handlers, type Writes } from "./call.ts";
import { GENERATED_BYTES } from "./call-account.ts";
import { compiled } from "./compiled.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { Gathering } from "./gathering.ts";
import { charsOf, isSmall } from "./json-chunks.ts";
import { decodeUtf8, parseJson } from "./json-text.ts";
import { type ApiRequest, CALLER_GONE, type ErrorReply, errorBody, type Reply } from "./request.ts";
import { type AccessControl, RequestAuth } from "./request-auth.ts";
import { callersIdOf, requestIdOf, withCallersId } from "./request-id.ts";

interface SharedParts {
  readonly control: AccessControl;
  /** The cluster whose log ids this node returns. */
  readonly cluster: () => ClusterId;
  readonly metrics: Pick<Metrics, "request">;
  readonly scheduler: Scheduler;
  readonly clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly logger: Logger;
}

/**
 * A member has a handler for every operation. A client node forwards the operations that have none, and leaves validation to a server.
 */
export type DispatcherParts = SharedParts &
  (
    | { readonly handlers: Handlers; readonly writes: Writes; readonly forward?: undefined }
    | { readonly handlers: Partial<Handlers>; readonly forward: (call: Call, body: unknown) => Promise<unknown> }
  );

/** Larger bodies are parsed, validated, and handled in separate slices. */
const SMALL_BODY_BYTES = 64 * 1024;
/**
 * Lease renewals within this many milliseconds are batched, and share one read barrier and one call to the leader. A renewal on
 * its own costs two round trips.
 */
const RENEWALS_MS = 100;
/** Estimated fixed memory of a large reply, in addition to its data. */
const REPLY_BYTES = 16 * 1024;

/**
 * Processes every API request, whatever its transport. It identifies the caller and reserves resources for the request, reads and
 * validates the request, checks the caller's rights, runs the handler, and checks the rights again. It then writes the audit
 * record, replies, and updates the metrics. It is the only place that turns an error into a reply.
 */
export class Dispatcher {
  readonly #parts: DispatcherParts;
  readonly #renewals: Gathering;
  #isStopped = false;
  #openCount = 0;

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
    this.#renewals = new Gathering(parts.clock, RENEWALS_MS);
  }

  /** Number of requests that wait, run, or stream. */
  get openCount(): number {
    return this.#openCount;
  }

  /** Handles a request, and resolves when its reply has been passed to the transport. Never rejects. */
  async dispatch(request: ApiRequest): Promise<void> {
    const call = new Call(this.#parts, request);
    const startMs = this.#parts.clock.nowMs();
    let reply: Reply;
    this.#openCount++;
    try {
      const data = await this.#run(call);
      if (operationNamed(request.operation).stream !== undefined) {
        await this.#stream(call, data as AsyncIterable<unknown>, startMs);
        return this.#end(request);
      }
      if (call.auth.isReading) call.auth.confirm();
      reserve(request, data);
      const body = { data, ...call.metadata };
      reply = { status: 200, logId: call.logId, cluster: this.#parts.cluster(), body };
    } catch (error) {
      reply = this.#failure(call, error);
    }
    call.auth.end(reply.body.code ?? "ok", reply.logId);
    try {
      const sending = request.send(reply);
      if (sending !== undefined) await sending;
    } catch (error) {
      reply = await this.#sendFailure(call, error);
    }
    this.#count(call, request.sentStatus ?? reply.status, startMs);
    this.#end(request);
  }

  /**
   * Verifies the caller before the operation is known, and returns the name of its account. This is for transports that must
   * parse a message to find its operation. The result is usually not a promise.
   * @throws DisterError as {@link RequestAuth.identify}.
   */
  identify(caller: Caller): AccountName | Promise<AccountName> {
    return new RequestAuth(this.#parts.control, caller, "").identify();
  }

  /**
   * Returns the reply to a request that a transport has rejected, and records the rejection in the audit trail and the metrics.
   * @param route - method and route, from a fixed set.
   */
  refuse(caller: Caller, route: string, error: unknown): ErrorReply {
    const known = this.#known(error, route);
    new RequestAuth(this.#parts.control, caller, route).end(known.code);
    this.#parts.metrics.request({ via: "api", route, status: known.httpStatus, isBlocking: false }, 0);
    return { status: known.httpStatus, logId: undefined, body: errorBody(known) };
  }

  /** Rejects all further requests. */
  stop(): void {
    this.#isStopped = true;
  }

  async #run(call: Call): Promise<unknown> {
    const { request, auth } = call;
    const { control, handlers, forward, scheduler } = this.#parts;
    const operation = operationNamed(request.operation);
    const { effect, route } = ROUTES[request.operation];
    if (this.#isStopped) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });

    // The usual path avoids `await`, because each one adds a tenth to the cost of a small read.
    const identifying = operation.needs === "public" ? undefined : request.account.open(auth.identify(), effect);
    if (identifying !== undefined) await identifying;

    let sent = effect === "read" ? undefined : request.body(operation.body?.limits ?? SMALL_BODY);
    if (sent instanceof Promise) sent = await sent;
    // A body that was ignored could hold a condition, such as `dryRun`, without which the caller does not want the deletion.
    if (sent !== undefined && route.startsWith("DELETE"))
      throw new DisterError("DISTER_ERR_BODY", { reason: "DELETE takes none. Put the parameters into the query" });
    const query = parseOrThrow(compiled(operation.query), request.query, "query");
    if (effect !== "read") {
      for (const value of Object.values(query as object))
        if (Array.isArray(value) && value.length > 1) request.account.addNames(value.length);
    }
    if (effect === "command") call.requestId = requestIdOf(request);
    call.waitMs = Math.min(operation.waitMs?.(query) ?? 0, request.waitMsMax ?? Number.POSITIVE_INFINITY);
    if (call.waitMs > 0 || operation.stream !== undefined) request.account.wait();
    if (call.waitMs > 0 || operation.stream === "events") request.hold?.(call.waitMs);

    const handler = handlers[request.operation] as ((input: object, call: Call) => unknown) | undefined;
    const isCompared = call.requestId !== undefined && callersIdOf(request) !== undefined;
    if (handler === undefined) return forward?.(call, sent);
    const isLarge = sent instanceof Uint8Array && sent.length > SMALL_BODY_BYTES;
    if (isLarge) await scheduler.next(request.account.caller);
    const decoded = operation.body && decodeBody(sent, operation.body.limits);
    if (isLarge) await scheduler.next(request.account.caller);
    const input = { query, body: operation.body?.parse(decoded, query) };
    if (isLarge) await scheduler.next(request.account.caller);

    if (operation.needs !== "public") {
      const needs = operation.needs(input);
      // These calls are not commands, so the state machine does not check their rights again. They need the current rules now.
      const needsBarrier =
        (effect === "renewal" || effect === "once") && (!operation.worksAlone || control.authorizer.isOn);
      if (request.operation.startsWith("lease.renew")) await this.#renewals.join();
      if (needsBarrier) await control.authorizer.refresh();
      const authorizing = auth.require(needs);
      if (authorizing !== undefined) await authorizing;
      auth.isAudited = effect === "read" ? needs[0]?.right === "admin" : effect !== "renewal";
      auth.isReading = effect === "read";
    }
    // The hash comes last, so that a refused request does not cost one.
    if (isCompared) call.fingerprint = request.fingerprint ?? fingerprintOf(request.operation, query, decoded);
    if (isCompared && isLarge) await scheduler.next(request.account.caller);
    const message = operation.stream && request.withoutStreams[operation.stream];
    if (message !== undefined) throw new DisterError("DISTER_ERR_ROUTE", {}, { message });
    return await handler(input, call);
  }

  /** Sends the values of a stream. An error before the first value is thrown, so that it sets the status of the reply. */
  async #stream(call: Call, values: AsyncIterable<unknown>, startMs: number): Promise<void> {
    const { request, auth } = call;
    let isStarted = false;
    let last: Reply = { status: 200, logId: undefined, body: { data: null } };
    try {
      for await (const value of values) {
        call.signal.throwIfAborted();
        auth.confirm();
        reserve(request, value);
        if (!isStarted) {
          auth.end("ok", call.logId);
          this.#count(call, 200, startMs);
          isStarted = true;
        }
        await request.push?.(value, { logId: call.logId, cluster: this.#parts.cluster() });
        request.account.sent();
      }
    } catch (error) {
      if (!isStarted) throw error;
      last = this.#failure(call, error);
      auth.end(last.body.code!);
    }
    await request.send(last);
  }

  /** Sends an error to the caller after sending the actual reply has failed, for example because that reply was too large. */
  async #sendFailure(call: Call, error: unknown): Promise<Reply> {
    const reply = this.#failure(call, error);
    try {
      await call.request.send(reply);
    } catch (again) {
      this.#known(again, call.request.route);
    }
    return reply;
  }

  #end({ account }: ApiRequest): void {
    account.end();
    this.#openCount--;
  }

  #count({ request, waitMs }: Call, status: number, startMs: number): void {
    const { metrics, clock } = this.#parts;
    const via = request.caller.channel === "peer" ? "client_node" : "api";
    const isBlocking = waitMs > 0 || operationNamed(request.operation).stream === "events";
    metrics.request({ via, route: request.route, status, isBlocking }, (clock.nowMs() - startMs) / 1_000);
  }

  #failure({ request, auth, logId, metadata, requestId }: Call, error: unknown): Reply {
    request.account.sent();
    const isGone = (!isDisterError(error) || error.code === "DISTER_ERR_STOPPED") && request.signal.aborted;
    let known = isGone ? abortError(request.signal) : this.#known(error, request.route);
    known = withCallersId(known, requestId === undefined ? {} : request);
    // An error reply cannot be marked as stale, and the missing item may have been created since. So report "behind", not "not
    // found".
    if (metadata?.stale && known.httpStatus === 404) {
      known = new DisterError("DISTER_ERR_BEHIND", { reason: `it answered "${known.message}", but its data is stale` });
    }
    try {
      // Check the rights again, because an error also reveals something, such as that a key is missing.
      if (auth.isReading) auth.confirm();
    } catch (revoked) {
      const denial = this.#known(revoked, request.route);
      return { status: denial.httpStatus, logId: undefined, body: errorBody(denial) };
    }
    // The cluster id is sent only with a log id. Without one, the caller may not have been authenticated.
    const source = logId === undefined ? {} : { cluster: this.#parts.cluster() };
    return { status: known.httpStatus, logId, ...source, body: errorBody(known) };
  }

  /** Returns a `DisterError` unchanged. Any other error is logged, and replaced by an internal error that hides its message. */
  #known(error: unknown, route: string): DisterError {
    if (isDisterError(error)) return error;
    this.#parts.logger.error("request failed", { route, error });
    return new DisterError("DISTER_ERR_INTERNAL");
  }
}

/** Reserves the memory of a large reply value in the caller's account. @throws DisterError `DISTER_ERR_ACCOUNT`. */
function reserve({ account }: ApiRequest, value: unknown): void {
  if (!isSmall(value)) account.sending(REPLY_BYTES + charsOf(value, Number.POSITIVE_INFINITY, GENERATED_BYTES));
}

function abortError({ reason }: AbortSignal): DisterError {
  return isDisterError(reason) ? reason : CALLER_GONE;
}

/** Parses a JSON body. For an operation that takes raw bytes, returns the bytes. */
export function decodeBody(sent: unknown, limits: BodyLimits): unknown {
  if (limits.valuesMax === undefined) return bodyBytes(sent, limits);
  return sent instanceof Uint8Array ? parseJson(decodeUtf8(sent), limits) : sent;
}

/** Returns a body as the bytes that an HTTP request would have carried, even if it arrived as a parsed value. */
export function bodyBytes(sent: unknown, { valuesMax }: BodyLimits): Uint8Array {
  if (sent === undefined) return new Uint8Array(0);
  if (sent instanceof Uint8Array) return sent;
  if (valuesMax !== undefined) return Buffer.from(JSON.stringify(sent));
  return Buffer.from(parseOrThrow(ValueSchema, sent, "value"));
}

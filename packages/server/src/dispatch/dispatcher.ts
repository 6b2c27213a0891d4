import { type Clock, type ClusterId, DisterError, isDisterError, type Logger, type Scheduler } from "@dister/types";
import type { AccountName, Caller } from "@dister/types/internal";
import type { Metrics } from "../metrics/metrics.ts";
import { andThen, isPending, type Soon } from "./and-then.ts";
import { Call, type Handlers } from "./call.ts";
import { GENERATED_BYTES } from "./call-account.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { Gathering } from "./gathering.ts";
import { type Input, readInput, receive } from "./input.ts";
import { charsOf, isSmall } from "./json-chunks.ts";
import { type ApiRequest, CALLER_GONE, type ErrorReply, errorBody, type Reply } from "./request.ts";
import { type AccessControl, RequestAuth } from "./request-auth.ts";
import { callersIdOf, withCallersId } from "./request-id.ts";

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
    | { readonly handlers: Handlers; readonly forward?: undefined }
    | { readonly handlers: Partial<Handlers>; readonly forward: (call: Call, body: unknown) => Promise<unknown> }
  );

type AnyHandler = (input: object, call: Call) => unknown;

/**
 * The calls of batched routes that arrive within this many milliseconds share one read barrier, and reach their handlers together.
 * A call on its own costs two round trips to the leader.
 */
const BATCH_MS = 100;
/** Estimated fixed memory of a large reply, in addition to its data. */
const REPLY_BYTES = 16 * 1024;

/**
 * Processes every API request, whatever its transport, in four stages: admit, read the input, authorize, and handle. It then checks
 * the rights of a read again, writes the audit record, replies, and updates the metrics. What differs between operations is stated
 * in `ROUTES` and `OPERATIONS`. This is the only place that turns an error into a reply.
 */
export class Dispatcher {
  readonly #parts: DispatcherParts;
  readonly #batch: Gathering;
  #isStopped = false;
  #openCount = 0;

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
    this.#batch = new Gathering(parts.clock, BATCH_MS);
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
      if (call.operation.stream !== undefined) {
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

  /** A stage returns a promise only if it has to wait, and only then is it awaited. See {@link andThen}. */
  async #run(call: Call): Promise<unknown> {
    const admitting = this.#admit(call);
    if (admitting !== undefined) await admitting;

    const { handlers, forward, scheduler } = this.#parts;
    const handler = handlers[call.request.operation] as AnyHandler | undefined;
    if (handler === undefined) return andThen(receive(call), ({ sent }) => forward?.(call, sent));

    const reading = readInput(call, scheduler);
    const input = isPending(reading) ? await reading : reading;

    const authorizing = this.#authorize(call, input);
    if (authorizing !== undefined) await authorizing;

    return await this.#handle(call, input, handler);
  }

  /** Identifies the caller, and reserves resources for the request in its account. */
  #admit({ request, operation, route, auth }: Call): Soon<void> {
    if (this.#isStopped) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
    if (operation.needs === "public") return;
    return request.account.open(auth.identify(), route.effect);
  }

  /** Checks the rights of the caller, and decides whether the request is audited. */
  #authorize({ operation, route, auth }: Call, input: Input): Soon<void> {
    if (operation.needs === "public") return;
    const { effect, isBatched } = route;
    const needs = operation.needs(input);
    // These calls are not commands, so the state machine does not check their rights again. They need the current rules now.
    const needsBarrier =
      (effect === "renewal" || effect === "once") && (!operation.worksAlone || this.#parts.control.authorizer.isOn);
    const checking = needsBarrier ? this.#catchUp(isBatched).then(() => auth.require(needs)) : auth.require(needs);
    return andThen(checking, () => {
      auth.isAudited = effect === "read" ? needs[0]?.right === "admin" : effect !== "renewal";
      auth.isReading = effect === "read";
    });
  }

  /** Resolves when this node knows the current access rules. */
  async #catchUp(isBatched: boolean): Promise<void> {
    if (isBatched) await this.#batch.join();
    await this.#parts.control.authorizer.refresh();
  }

  /** Runs the handler. A write with the caller's own request id gets its fingerprint only now, so that a refused one costs no hash. */
  #handle(call: Call, { query, body, decoded, isLarge }: Input, handler: AnyHandler): unknown {
    const { request } = call;
    const { stream } = call.operation;
    const message = stream && request.withoutStreams[stream];
    if (message !== undefined) throw new DisterError("DISTER_ERR_ROUTE", {}, { message });
    if (call.requestId === undefined || callersIdOf(request) === undefined) return handler({ query, body }, call);
    call.fingerprint = request.fingerprint ?? fingerprintOf(request.operation, query, decoded);
    const turn = isLarge ? this.#parts.scheduler.next(request.account.caller) : undefined;
    return andThen(turn, () => handler({ query, body }, call));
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

  #count({ request, operation, waitMs }: Call, status: number, startMs: number): void {
    const { metrics, clock } = this.#parts;
    const via = request.caller.channel === "peer" ? "client_node" : "api";
    const isBlocking = waitMs > 0 || operation.stream === "events";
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

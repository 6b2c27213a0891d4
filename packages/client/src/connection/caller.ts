import { RequestNumbers } from "@dister/model/access";
import { backoffMs } from "@dister/model/scheduling";
import { DisterError, type ErrorCode, LIMITS } from "@dister/types";
import {
  type ApiSuccess,
  type OperationBody,
  type OperationName,
  type OperationQuery,
  type OperationReply,
  type ReplyMetadata,
  ROUTES,
} from "@dister/types/internal";
import type { Download } from "./http-transport.ts";
import { Listeners } from "./listeners.ts";
import type { Platform } from "./platform.ts";
import { assertOptions, checkedTimeout, invalid, type OptionNames, type Settings } from "./settings.ts";
import { closedError, type Tasks } from "./tasks.ts";
import { type EncodedCall, NUMBERED_ID_PREFIX, type Outcome, ReplyError, type Transport } from "./transport.ts";
import { invalidValue } from "./values.ts";

/** Options of every call. */
export interface CallOptions {
  /** Cancels the call: the promise rejects with the reason of the signal. A canceled write may still be applied. */
  readonly signal?: AbortSignal | undefined;
  /** Overrides the client's `timeoutMs` for this call. */
  readonly timeoutMs?: number | undefined;
}

/** Options of reads of keys and services. */
export interface MetadataOptions extends CallOptions {
  /**
   * Receives the metadata of the reply, before the call resolves. If the value does not come from a connected member, the
   * metadata contains `cached` or `stale`, with `ageMs` and `logId`.
   */
  readonly onMetadata?: (metadata: ReplyMetadata) => void;
}

/** Options of every write. */
export interface WriteOptions extends CallOptions {
  /**
   * Id of the request, 1 to 128 visible ASCII characters; default: generated. To repeat a write of keys or
   * services with an unknown outcome, use its id: it is applied only once within 15 minutes, or within a minute if the token is
   * at its quota. Repeat it with the same arguments: another write with the same id gets `DISTER_ERR_IDEMPOTENCY_KEY_REUSED`.
   * Generated ids start with `dister~`; do not start your own with that.
   */
  readonly requestId?: string | undefined;
}

export const CALL_OPTIONS = ["signal", "timeoutMs"] as const;
export const METADATA_OPTIONS = ["onMetadata", ...CALL_OPTIONS] as const;
export const WRITE_OPTIONS = ["requestId", ...CALL_OPTIONS] as const;

/** Query and body of an operation, as in the table of operations; each is optional if the operation allows it. */
export type Input<Name extends OperationName> = Schedule &
  (Record<string, never> extends OperationQuery<Name> ? Partial<WithQuery<Name>> : WithQuery<Name>) &
  (undefined extends OperationBody<Name> ? Partial<WithBody<Name>> : WithBody<Name>);
type WithQuery<Name extends OperationName> = { readonly query: OperationQuery<Name> };
type WithBody<Name extends OperationName> = { readonly body: OperationBody<Name> };

export interface Schedule {
  /**
   * Milliseconds for which the node may delay its reply, on top of the time limit. Each attempt sends the remaining time as
   * `waitMs`.
   */
  readonly waitMs?: number | undefined;
  /** Overrides the client's `retries` for this call. */
  readonly retries?: number;
  /** The call does not keep the process alive. */
  readonly isBackground?: boolean;
  /** The outcome says nothing about the cluster, so it neither changes the connection state nor moves calls to another node. */
  readonly isAside?: boolean;
  /** The command changes nothing, like a transaction that only reads, so its outcome is never reported as unknown. */
  readonly onlyReads?: boolean;
}

/** The state of a client's connection to the cluster, judged by its last attempt to call a node. */
export interface ConnectionState {
  /** `connecting`: no attempt has ended yet. `disconnected`: the node was unreachable, or had no leader. */
  readonly status: "connecting" | "connected" | "disconnected" | "closed";
  /** The URL of the node that will get the next call. */
  readonly url: string;
  /** The error that caused the status `disconnected`; otherwise undefined. */
  readonly error: DisterError | undefined;
}

export interface Stream {
  /** Returns the query parameters of the stream. It is called again for each reconnection. */
  readonly query: () => EncodedCall["query"];
  readonly onPush: (message: object) => void;
  /** Time without a message after which an attempt has failed. */
  readonly silenceMs: number;
  readonly signal: AbortSignal;
}

interface AttemptLimits {
  readonly limitMs: number;
  readonly isWaiting: boolean;
  readonly isAside?: boolean;
  readonly signal: AbortSignal | undefined;
  readonly onPush?: Stream["onPush"];
}

/** Counts the failed attempts of a call. */
interface Failures {
  count: number;
  /** The number of backoff delays so far. */
  rounds: number;
}

/** The type of the reply to an operation. A reply of bytes is a stream that is still unread. */
export type Result<Name extends OperationName> =
  OperationReply<Name> extends Uint8Array ? Download : OperationReply<Name>;

/** The input with which a list is read as a whole, at one moment. */
export const WHOLE_LIST = { query: { limit: 0 } } as const;

export function itemsOf<Item>({ items }: { readonly items: readonly Item[] }): Item[] {
  return [...items];
}

/**
 * The `typeof` of `data` for the operations that do not return an object. The client checks only this type, and trusts the node
 * for the fields.
 */
const SCALAR_REPLIES: Partial<Record<OperationName, string>> = {
  "kv.value": "string",
  "node.metrics": "string",
  "machine.leave": "null",
  "check.report": "null",
  "member.add": "null",
  "member.remove": "null",
  "invitation.use": "null",
} satisfies { [Name in OperationName as OperationReply<Name> extends object ? never : Name]: string };

/** Errors that are marked retryable but last until an operator acts. The client throws them at once instead of retrying. */
const LASTING: ReadonlySet<ErrorCode> = new Set(["DISTER_ERR_STATE_FULL"]);
/**
 * Retryable errors from a healthy node, which are retried at the same node. Other retryable errors move the client to the next
 * node.
 */
const TEMPORARY: ReadonlySet<ErrorCode> = new Set([
  "DISTER_ERR_BUSY",
  "DISTER_ERR_ACCOUNT",
  "DISTER_ERR_RULES_CHANGED",
  "DISTER_ERR_MEMBERSHIP_PENDING",
]);
/**
 * The last fraction of the time limit, in which no attempt starts. Such a late attempt would only turn a definite error into an
 * unknown outcome.
 */
const LAST_SHARE = 0.02;
/**
 * The number of backoff delays before a stream reports its errors. They take about two seconds, which is longer than an election.
 */
const UNREPORTED_ROUNDS = 6;

interface Parts {
  readonly settings: Settings;
  readonly platform: Platform;
  readonly tasks: Tasks;
}

/** The parts of a client that a feature needs to call the cluster and to run background tasks. */
export interface CallParts extends Parts {
  readonly caller: Caller;
}

/**
 * Executes calls, with retries, failover, backoff, and time limits.
 *
 * All calls go to the same node, and move to the next URL together when that node fails. The status starts as `connecting`, then
 * switches between `connected` and `disconnected` with the result of each attempt, and ends as `closed`.
 */
export class Caller {
  readonly stateListeners: Listeners<ConnectionState>;
  readonly #parts: Parts;
  readonly #transport: Transport;
  readonly #requests: RequestNumbers;
  /** One function for each open attempt or delay, which ends it early. */
  readonly #interrupts = new Set<() => void>();
  /** The index in `settings.urls` of the node that all calls use. */
  #position = 0;
  #status: ConnectionState["status"] = "connecting";
  #error: DisterError | undefined;
  /**
   * The connection state that was last passed to the `onStateChange` listeners: the node's URL if the client was connected, and
   * otherwise the status.
   */
  #announced = "connecting";

  constructor(parts: Parts, transport: Transport) {
    this.stateListeners = new Listeners(parts.tasks);
    this.#parts = parts;
    this.#transport = transport;
    this.#requests = new RequestNumbers(NUMBERED_ID_PREFIX + parts.platform.uniqueId());
  }

  get state(): ConnectionState {
    const url = this.#transport.fallbackUrl ?? this.#parts.settings.urls[this.#position]!;
    return { status: this.#status, url, error: this.#error };
  }

  /** Whether calls go to a server, because the local node is down. */
  get isFallingBack(): boolean {
    return this.#transport.fallbackUrl !== undefined;
  }

  /**
   * Calls an operation and returns the data of its reply. The operation's `effect` decides how it is retried: a `read` or
   * `renewal` is repeated freely, a `command` always with the same request id, and `once` only if the failed attempt certainly
   * had no effect.
   * @param optionNames - the options that the method accepts; others are refused. Default: the common options of reads, or of
   * writes.
   */
  call<Name extends OperationName, Options extends CallOptions = CallOptions>(
    name: Name,
    input: Input<Name>,
    options?: Options & NoInfer<Record<Exclude<keyof Options, keyof WriteOptions>, never>>,
  ): Promise<Result<Name>>;
  call<Name extends OperationName, Options extends CallOptions, const Names extends readonly string[]>(
    name: Name,
    input: Input<Name>,
    options: Options | undefined,
    optionNames: OptionNames<Options, Names>,
  ): Promise<Result<Name>>;
  async call<Name extends OperationName>(
    name: Name,
    input: Input<Name>,
    options: MetadataOptions & WriteOptions = {},
    optionNames: readonly string[] = ROUTES[name].effect === "read" ? METADATA_OPTIONS : WRITE_OPTIONS,
  ): Promise<Result<Name>> {
    assertOptions(options, optionNames as readonly (keyof typeof options)[]);
    const { query, body } = input as Pick<EncodedCall, "query"> & { readonly body?: unknown };
    const text = body === undefined ? undefined : JSON.stringify(body);
    const run = (requestId?: string) =>
      this.#run({ name, query, body: text, requestId }, input, options) as Promise<Result<Name>>;
    if (ROUTES[name].effect !== "command") return await run();
    return await (options.requestId === undefined ? this.#requests.run(run) : run(checkedId(options.requestId)));
  }

  /**
   * Opens a stream on which a node pushes messages, and reconnects after outages until the signal aborts. Resolves if the
   * connection cannot carry pushed messages, as with plain HTTP.
   * @throws DisterError that is not retryable.
   */
  async stream(name: OperationName, { query, onPush, silenceMs, signal }: Stream): Promise<void> {
    let failures: Failures = { count: 0, rounds: 0 };
    const receive = (message: object): void => {
      if (failures.count > 0) failures = { count: 0, rounds: 0 };
      onPush(message);
    };
    while (this.#transport.canPush(this.state.url)) {
      const call = { name, query: query(), body: undefined, requestId: undefined };
      const outcome = await this.#attempt(call, { limitMs: silenceMs, isWaiting: true, signal, onPush: receive });
      if (!(outcome instanceof DisterError)) return;
      if (!outcome.retryable) throw outcome;
      if (failures.rounds >= UNREPORTED_ROUNDS) this.#parts.tasks.report(outcome);
      await this.#pause(this.#pauseAfter(outcome, failures), signal);
    }
  }

  /** Fails all open and later calls. */
  close(): void {
    this.#status = "closed";
    this.#error = undefined;
    for (const interrupt of this.#interrupts) interrupt();
    this.#transport.close();
    this.#announce();
  }

  async #run(call: EncodedCall, schedule: Schedule, options: MetadataOptions): Promise<unknown> {
    const { settings, platform, tasks } = this.#parts;
    const { waitMs, isAside = false, retries = settings.retries } = schedule;
    const { signal } = options;
    const isOnce = ROUTES[call.name].effect === "once";
    const timeoutMs = checkedTimeout(options.timeoutMs ?? settings.timeoutMs);
    // Split the time limit among the nodes. A call that is never repeated after a timeout gets all of it.
    const shareMs = timeoutMs / (isOnce ? 1 : Math.min(settings.urls.length, retries + 1));
    const startMs = platform.clock.nowMs();
    const lastStartMs = (waitMs ?? 0) + timeoutMs * (1 - LAST_SHARE);
    const failures: Failures = { count: 0, rounds: 0 };
    const release = schedule.isBackground ? undefined : tasks.hold();
    let maybeApplied = false;
    let earlier: DisterError | undefined;
    try {
      for (let elapsedMs = 0; ;) {
        const wait = Math.max(0, Math.ceil((waitMs ?? 0) - elapsedMs));
        const limitMs = Math.min(wait + shareMs, (waitMs ?? 0) + timeoutMs - elapsedMs);
        const sent = waitMs === undefined ? call : { ...call, query: { ...call.query, waitMs: wait } };
        const outcome = await this.#attempt(sent, { limitMs, isWaiting: wait > 0, isAside, signal });
        if (!(outcome instanceof DisterError)) {
          options.onMetadata?.(replyMetadata(outcome));
          return checkedData(call, outcome);
        }
        // The cluster has decided this request id, so the error is also the outcome of all earlier attempts.
        if (outcome.effect === "decided") throw outcome;
        const isFinal = !outcome.retryable || LASTING.has(outcome.code);
        maybeApplied ||= outcome.effect === "unknown" && (outcome.retryable || this.#status === "closed");
        const pauseMs = this.#pauseAfter(outcome, failures);
        const isLate = platform.clock.nowMs() - startMs + pauseMs >= lastStartMs;
        const isLast = isFinal || isLate || (isOnce && maybeApplied) || failures.count > retries;
        if (!isLast) await this.#pause(pauseMs, signal);
        elapsedMs = platform.clock.nowMs() - startMs;
        // Check the time again, because the process may have been paused during the delay.
        if (isLast || elapsedMs >= lastStartMs) {
          const error = limitMs < wait + shareMs ? moreTelling(outcome, earlier) : outcome;
          throw maybeApplied && !schedule.onlyReads ? unknownOutcome(call, error) : error;
        }
        earlier = outcome;
      }
    } finally {
      release?.();
    }
  }

  /**
   * Counts a failed attempt of a call, and returns the delay before the next attempt. The delay is 0 until each node's URL has
   * been tried, unless the error code is in `TEMPORARY`.
   */
  #pauseAfter({ code }: DisterError, failures: Failures): number {
    const isRoundOver = ++failures.count % this.#parts.settings.urls.length === 0 || TEMPORARY.has(code);
    return isRoundOver ? backoffMs(failures.rounds++, this.#parts.platform.rng) : 0;
  }

  /** Waits before a retry. The wait ends early if the signal aborts or the client closes, and the next attempt then fails. */
  #pause(pauseMs: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      if (pauseMs <= 0 || signal?.aborted || this.#status === "closed") return resolve();
      const end = (): void => {
        timer.cancel();
        this.#interrupts.delete(end);
        signal?.removeEventListener("abort", end);
        resolve();
      };
      const timer = this.#parts.platform.clock.setTimer(pauseMs, end);
      this.#interrupts.add(end);
      signal?.addEventListener("abort", end);
    });
  }

  /**
   * Makes one attempt, and resolves with its reply or its error. Rejects only if the signal aborts, or the token cannot be sent.
   */
  #attempt(call: EncodedCall, { limitMs, isWaiting, isAside, signal, onPush }: AttemptLimits): Promise<Outcome> {
    const { settings, platform } = this.#parts;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.#status === "closed") return resolve(closedError());
      const position = this.#position;
      const end = (): void => {
        timer.cancel();
        this.#interrupts.delete(interrupt);
        signal?.removeEventListener("abort", interrupt);
      };
      const onOutcome = (outcome: Outcome): void => {
        end();
        if (!isAside) this.#observe(position, outcome instanceof DisterError ? outcome : undefined);
        resolve(outcome);
      };
      const interrupt = (): void => {
        end();
        const sent = cancel();
        if (signal?.aborted) reject(signal.reason);
        else resolve(closedError(sent));
      };
      const expire = (): void => {
        const details = { what: ROUTES[call.name].route, timeoutMs: Math.round(limitMs), sent: cancel() };
        onOutcome(new DisterError("DISTER_ERR_TIMEOUT", details));
      };
      const push =
        onPush &&
        ((message: object): void => {
          timer.cancel();
          timer = platform.clock.setTimer(limitMs, expire);
          this.#observe(position, undefined);
          onPush(message);
        });
      const url = settings.urls[position]!;
      const cancel = this.#transport.send({ call, url, token: settings.token(), isWaiting, onPush: push, onOutcome });
      let timer = platform.clock.setTimer(limitMs, expire);
      this.#interrupts.add(interrupt);
      signal?.addEventListener("abort", interrupt);
    });
  }

  /**
   * Updates the status after an attempt. If the current node has failed, moves to the next node: only once, however many calls
   * failed.
   */
  #observe(position: number, error: DisterError | undefined): void {
    if (position !== this.#position) return;
    const hasFailed = error !== undefined && isNodeFailure(error);
    this.#status = hasFailed ? "disconnected" : "connected";
    this.#error = hasFailed ? error : undefined;
    if (hasFailed) this.#position = (position + 1) % this.#parts.settings.urls.length;
    this.#announce();
  }

  /**
   * Tells the listeners about a changed state. They run in a microtask, so that they can call the client. An outage is one event,
   * however many nodes the client tries.
   */
  #announce(): void {
    const { state } = this;
    const news = state.status === "connected" ? state.url : state.status;
    if (news === this.#announced) return;
    this.#announced = news;
    void Promise.resolve().then(() => this.stateListeners.emit(state));
  }
}

/** Whether another node may succeed where this error occurred. */
export function isNodeFailure({ retryable, code }: DisterError): boolean {
  return retryable && !TEMPORARY.has(code) && !LASTING.has(code);
}

/**
 * Chooses the error of a call whose last attempt had only the rest of the time. A node without a leader holds each attempt for
 * seconds, and the timeout of the last one would hide the reason that the node has given before.
 */
function moreTelling(last: DisterError, earlier: DisterError | undefined): DisterError {
  return last.code === "DISTER_ERR_TIMEOUT" && earlier instanceof ReplyError ? earlier : last;
}

/** Returns the error of a call after an attempt that may have been applied. */
function unknownOutcome({ name, requestId }: EncodedCall, cause: DisterError): DisterError {
  if (requestId !== undefined) return new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId }, { cause });
  const { effect, route } = ROUTES[name];
  if (effect !== "once") return cause;
  const message = `${route} may or may not have been applied: ${cause.message}`;
  return new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", {}, { cause, message });
}

function replyMetadata(reply: ApiSuccess & Partial<Record<"id" | "status" | "cluster", unknown>>): ReplyMetadata {
  const { id: _id, status: _status, cluster: _cluster, data: _data, logId, ...metadata } = reply;
  return (reply.cached || reply.stale) && logId !== undefined ? { ...metadata, logId } : metadata;
}

function checkedData({ name, query }: EncodedCall, { data, encoding }: ApiSuccess): unknown {
  // Only a reply with a bare value sets `encoding` at the top level. In other replies, each record carries its own.
  if (encoding !== undefined) throw invalidValue(String(query?.["key"]), "bytes", "text; use getBytes or record");
  const got = data === null ? "null" : typeof data;
  const expected = SCALAR_REPLIES[name] ?? "object";
  if (got === expected) return data;
  const reason = `invalid reply of ${ROUTES[name].route}: got ${got}, expected ${expected}`;
  throw new DisterError("DISTER_ERR_MESSAGE", { reason });
}

function checkedId(requestId: string): string {
  if (/^[\x21-\x7e]+$/.test(requestId) && requestId.length <= LIMITS.requestIdCharsMax) return requestId;
  const allowed = `1 to ${LIMITS.requestIdCharsMax} visible ASCII characters`;
  throw invalid("requestId", JSON.stringify(requestId.slice(0, 80)), allowed);
}

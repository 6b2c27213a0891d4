import { RequestNumbers, sleep } from "@dister/model";
import {
  type ApiReply,
  DisterError,
  LIMITS,
  type OperationBody,
  type OperationName,
  type OperationQuery,
  type OperationReply,
  type ReplyMetadata,
  ROUTES,
} from "@dister/types";
import type { Download } from "./http-transport.ts";
import { checkedTimeout, invalid, type Settings } from "./settings.ts";
import type { EncodedCall, Outcome, Transport } from "./transport.ts";

/** Options of every call. */
export interface CallOptions {
  /** Cancels the call: the promise rejects with the reason of the signal. A write can still be applied. */
  readonly signal?: AbortSignal;
  /** Overrides the limit of the client. */
  readonly timeoutMs?: number;
}

/** Options of reads of keys and services. */
export interface MetadataOptions extends CallOptions {
  /**
   * Called before the call resolves, with the metadata of the reply: `cached` or `stale` with `ageMs` and `logid` if
   * the value is not from the state of a connected member, and `protected` if protection retains instances.
   */
  readonly onMetadata?: (metadata: ReplyMetadata) => void;
}

/** Options of every write. */
export interface WriteOptions extends CallOptions {
  /**
   * Id of the request, 1 to 128 visible ASCII characters; default: generated. To repeat a write of keys or
   * services with an unknown outcome, use its id: it is applied only once within about 15 minutes.
   */
  readonly requestId?: string;
}

/** Query and body of an operation, as in the table of operations; each is optional if the operation allows it. */
export type Input<Name extends OperationName> = Schedule &
  (Record<string, never> extends OperationQuery<Name> ? Partial<WithQuery<Name>> : WithQuery<Name>) &
  (undefined extends OperationBody<Name> ? Partial<WithBody<Name>> : WithBody<Name>);
type WithQuery<Name extends OperationName> = { readonly query: OperationQuery<Name> };
type WithBody<Name extends OperationName> = { readonly body: OperationBody<Name> };

interface Schedule {
  /** Milliseconds for which the node may delay its reply; added to every limit. */
  readonly holdMs?: number;
  /** Overrides the number of the client. */
  readonly retries?: number;
}

/** `data` of the reply to an operation. A list belongs to the caller, and a stream of bytes is still unread. */
export type Result<Name extends OperationName> =
  OperationReply<Name> extends Uint8Array
    ? Download
    : OperationReply<Name> extends readonly (infer Item)[]
      ? Item[]
      : OperationReply<Name>;

/** Type of `data` if it is not an object. Only this is checked: the fields come from a node of the cluster. */
const SCALAR_REPLIES: Partial<Record<OperationName, string>> = {
  "kv.get": "string",
  "key.raw": "string",
  "key.get": "string",
  "node.metrics": "string",
  "member.add": "null",
  "member.remove": "null",
} satisfies { [Name in OperationName as OperationReply<Name> extends object ? never : Name]: string };

/** First and longest delay; the delay doubles after each round, in which every URL is tried once. */
const PAUSE_MS_FIRST = 50;
const PAUSE_MS_MAX = 1_000;

/** Executes calls, with retries, failover, backoff, and time limits. */
export class Caller {
  readonly #settings: Settings;
  readonly #transport: Transport;
  readonly #requests = new RequestNumbers(newSession());
  /** Position of the URL that replied last. */
  #preferred = 0;

  constructor(settings: Settings, transport: Transport) {
    this.#settings = settings;
    this.#transport = transport;
  }

  /**
   * Calls an operation and returns the data of its reply. Retries follow from its effect: a `read` or `renewal` is repeated
   * freely, a `command` with one request id, and `once` only after errors without an effect.
   */
  async call<Name extends OperationName>(
    name: Name,
    input: Input<Name>,
    options: MetadataOptions & WriteOptions = {},
  ): Promise<Result<Name>> {
    const { query, body } = input as Pick<EncodedCall, "query"> & { readonly body?: unknown };
    const text = body === undefined ? undefined : JSON.stringify(body);
    const run = (requestId?: string) =>
      this.#run({ name, query, body: text, requestId }, input, options) as Promise<Result<Name>>;
    if (ROUTES[name].effect !== "command") return await run();
    return await (options.requestId === undefined ? this.#requests.run(run) : run(checkedId(options.requestId)));
  }

  async #run(call: EncodedCall, schedule: Schedule, options: MetadataOptions): Promise<unknown> {
    const { urls, clock } = this.#settings;
    const { holdMs = 0, retries = this.#settings.retries } = schedule;
    const isOnce = ROUTES[call.name].effect === "once";
    const timeoutMs = checkedTimeout(options.timeoutMs ?? this.#settings.timeoutMs);
    const deadlineMs = clock.nowMs() + timeoutMs + holdMs;
    // A call that is not repeated after a timeout needs no time for other nodes.
    const shareMs = timeoutMs / (isOnce ? 1 : Math.min(urls.length, retries + 1)) + holdMs;
    const first = this.#preferred;
    let maybeApplied = false;
    for (let attempt = 0; ; attempt++) {
      const position = (first + attempt) % urls.length;
      // A late process can have passed the deadline.
      const limitMs = attempt === 0 ? shareMs : Math.max(1, Math.min(shareMs, deadlineMs - clock.nowMs()));
      const outcome = await this.#attempt(call, urls[position]!, { limitMs, signal: options.signal });
      if (!(outcome instanceof DisterError)) {
        this.#preferred = position;
        options.onMetadata?.(replyMetadata(outcome));
        return checkedData(call.name, outcome.data);
      }
      if (!outcome.retryable) {
        this.#preferred = position;
        throw maybeApplied ? unknownOutcome(call, outcome) : outcome;
      }
      maybeApplied ||= outcome.effect === "unknown";

      const pauseMs = this.#pauseAfter(attempt);
      const isLast = (isOnce && maybeApplied) || attempt >= retries || clock.nowMs() + pauseMs >= deadlineMs;
      if (isLast) throw maybeApplied ? unknownOutcome(call, outcome) : outcome;
      // The next attempt throws if the signal was aborted.
      if (pauseMs > 0) await sleep(clock, pauseMs, options.signal);
    }
  }

  /** Retries at the next URL are immediate; a delay follows when all URLs have been tried. */
  #pauseAfter(attempt: number): number {
    const { urls, rng } = this.#settings;
    if ((attempt + 1) % urls.length !== 0) return 0;
    const round = Math.floor(attempt / urls.length);
    // Half fixed, half random, so that many clients do not retry at the same time.
    return Math.min(PAUSE_MS_FIRST * 2 ** round, PAUSE_MS_MAX) * (0.5 + rng.next() * 0.5);
  }

  /** Rejects only with the reason of the signal, or if the token cannot be sent. */
  #attempt(
    call: EncodedCall,
    url: string,
    { limitMs, signal }: { readonly limitMs: number; readonly signal: AbortSignal | undefined },
  ): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const onOutcome = (outcome: Outcome): void => {
        timer.cancel();
        signal?.removeEventListener("abort", abort);
        resolve(outcome);
      };
      const abort = (): void => {
        timer.cancel();
        cancel();
        reject(signal!.reason);
      };
      const cancel = this.#transport.send({ call, url, token: this.#settings.token(), onOutcome });
      const timer = this.#settings.clock.setTimer(limitMs, () => {
        const details = { what: ROUTES[call.name].routes[0], timeoutMs: Math.round(limitMs), sent: cancel() };
        onOutcome(new DisterError("DISTER_ERR_TIMEOUT", details));
      });
      signal?.addEventListener("abort", abort, { once: true });
    });
  }
}

/** Returns the error of a call after an attempt that may have been applied. */
function unknownOutcome({ name, requestId }: EncodedCall, cause: DisterError): DisterError {
  if (requestId !== undefined) return new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId }, { cause });
  const { effect, routes } = ROUTES[name];
  if (effect !== "once") return cause;
  const message = `the outcome of ${routes[0]} is unknown: ${cause.message}`;
  return new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", {}, { cause, message });
}

function replyMetadata(reply: ApiReply & Partial<Record<"id" | "status" | "cluster", unknown>>): ReplyMetadata {
  const {
    id: _id,
    status: _status,
    cluster: _cluster,
    result: _result,
    message: _message,
    data: _data,
    logid,
    ...metadata
  } = reply;
  // Over a WebSocket, every reply has the log id that HTTP has in a header.
  return (reply.cached || reply.stale) && logid !== undefined ? { ...metadata, logid } : metadata;
}

function checkedData(name: OperationName, data: unknown): unknown {
  const got = data === null ? "null" : typeof data;
  const expected = SCALAR_REPLIES[name] ?? "object";
  if (got === expected) return data;
  const reason = `invalid reply of ${ROUTES[name].routes[0]}: got ${got}, expected ${expected}`;
  throw new DisterError("DISTER_ERR_MESSAGE", { reason });
}

/** Returns a unique name with 122 random bits. */
function newSession(): string {
  // Browsers support randomUUID only in secure contexts.
  if (typeof crypto.randomUUID === "function") return crypto.randomUUID();
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

function checkedId(requestId: string): string {
  if (/^[\x21-\x7e]+$/.test(requestId) && requestId.length <= LIMITS.requestIdCharsMax) return requestId;
  const allowed = `1 to ${LIMITS.requestIdCharsMax} visible ASCII characters`;
  throw invalid("requestId", JSON.stringify(requestId.slice(0, 80)), allowed);
}

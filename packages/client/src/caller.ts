import { RequestNumbers, sleep } from "@dister/model";
import { DisterError, LIMITS, type ReplyMetadata } from "@dister/types";
import { networkOutcome, type Outcome, outcomeOf } from "./reply.ts";
import { checkedTimeout, invalid, type Settings } from "./settings.ts";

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

/** A call of the API. */
export interface Call {
  readonly method: "GET" | "POST" | "DELETE";
  /** Starts with a slash. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | undefined>>;
  /** JSON text. */
  readonly body?: string;
  /** Milliseconds for which the node may delay its reply; added to every limit. */
  readonly holdMs?: number;
}

/** First and longest delay; the delay doubles after each round, in which every URL is tried once. */
const PAUSE_MS_FIRST = 50;
const PAUSE_MS_MAX = 1_000;

/** Abort reason for the time limit of an attempt; compared by identity. */
const TIME_OVER = Object.freeze(new Error("time over"));

/** Executes calls, with retries, failover, backoff, and time limits. */
export class Caller {
  readonly #settings: Settings;
  readonly #requests = new RequestNumbers(newSession());
  /** Position of the URL that replied last. */
  #preferred = 0;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Sends a read and returns the data of the reply. */
  read(call: Call, options: MetadataOptions = {}): Promise<unknown> {
    return this.#run(call, options, undefined);
  }

  /** Sends a write and returns the data of the reply. All attempts have the same request id. */
  write(call: Call, options: WriteOptions = {}): Promise<unknown> {
    const { requestId } = options;
    if (requestId !== undefined) return this.#run(call, options, checkedId(requestId));
    return this.#requests.run((id) => this.#run(call, options, id));
  }

  /** Sends a call to one node, without retries, and returns the outcome. */
  async sendOnce(call: Call, options: CallOptions = {}): Promise<Outcome> {
    const timeoutMs = checkedTimeout(options.timeoutMs ?? this.#settings.timeoutMs);
    return this.#attempt(this.#settings.urls[this.#preferred]!, call, { ...options, timeoutMs });
  }

  /**
   * Sends a call whose reply is a stream, and returns the unread response. Limits and retries end when the stream
   * starts.
   * @throws DisterError as {@link Caller.read}.
   */
  async open(call: Call, options: CallOptions = {}): Promise<{ readonly url: string; readonly response: Response }> {
    const readResponse: ReadResponse = async (url, response) =>
      isStream(response) ? { kind: "data", data: { url, response }, metadata: {} } : textOutcome(url, response);
    return (await this.#run(call, options, undefined, readResponse)) as { url: string; response: Response };
  }

  async #run(
    call: Call,
    options: MetadataOptions,
    requestId: string | undefined,
    readResponse: ReadResponse = textOutcome,
  ): Promise<unknown> {
    const { urls, retries, clock } = this.#settings;
    const timeoutMs = checkedTimeout(options.timeoutMs ?? this.#settings.timeoutMs);
    const holdMs = call.holdMs ?? 0;
    const deadlineMs = clock.nowMs() + timeoutMs + holdMs;
    const shareMs = timeoutMs / Math.min(urls.length, retries + 1) + holdMs;
    const first = this.#preferred;
    let maybeApplied = false;
    for (let attempt = 0; ; attempt++) {
      const position = (first + attempt) % urls.length;
      // A late process can have passed the deadline.
      const limitMs = Math.max(1, Math.min(shareMs, deadlineMs - clock.nowMs()));
      const limits = { ...options, timeoutMs: limitMs, requestId, readResponse };
      const outcome = await this.#attempt(urls[position]!, call, limits);
      if (outcome.kind === "data" || !outcome.error.retryable) this.#preferred = position;
      if (outcome.kind === "data") {
        options.onMetadata?.(outcome.metadata);
        return outcome.data;
      }
      if (!outcome.error.retryable) throw callError(outcome.error, maybeApplied, requestId);
      maybeApplied ||= outcome.error.effect === "unknown";

      const pauseMs = this.#pauseAfter(attempt);
      const isLast = attempt >= retries || clock.nowMs() + pauseMs >= deadlineMs;
      if (isLast) throw callError(outcome.error, maybeApplied, requestId);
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

  async #attempt(
    url: string,
    call: Call,
    limits: CallOptions & {
      readonly timeoutMs: number;
      readonly requestId?: string | undefined;
      readonly readResponse?: ReadResponse;
    },
  ): Promise<Outcome> {
    const { signal, timeoutMs, requestId, readResponse = textOutcome } = limits;
    signal?.throwIfAborted();
    const authorization = this.#settings.authorization();
    const controller = new AbortController();
    const timer = this.#settings.clock.setTimer(timeoutMs, () => controller.abort(TIME_OVER));
    const abort = (): void => controller.abort(signal?.reason);
    signal?.addEventListener("abort", abort);
    try {
      const response = await this.#settings.fetch(addressOf(url, call), {
        method: call.method,
        headers: {
          accept: "application/json",
          ...authorization,
          ...(call.body === undefined ? {} : { "content-type": "application/json" }),
          ...(requestId === undefined ? {} : { "x-request-id": requestId }),
        },
        ...(call.body === undefined ? {} : { body: call.body }),
        signal: controller.signal,
        redirect: "error",
        cache: "no-store",
        credentials: "omit",
      });
      return await readResponse(url, response);
    } catch (thrown) {
      signal?.throwIfAborted();
      if (controller.signal.reason !== TIME_OVER) return networkOutcome(url, thrown);
      const what = `${call.method} ${call.path}`;
      const error = new DisterError("DISTER_ERR_TIMEOUT", { what, timeoutMs: Math.round(timeoutMs) });
      return { kind: "error", error, data: undefined };
    } finally {
      timer.cancel();
      signal?.removeEventListener("abort", abort);
    }
  }
}

/** Converts a response to an outcome, after its headers have arrived. */
type ReadResponse = (url: string, response: Response) => Promise<Outcome>;

const textOutcome: ReadResponse = async (url, response) => outcomeOf(url, response.status, await response.text());

function isStream({ ok, headers, body }: Response): boolean {
  return ok && body !== null && headers.get("content-type") === "application/octet-stream";
}

/** Returns the error of a call. After an attempt that may have been applied, the outcome of a write is unknown. */
function callError(error: DisterError, maybeApplied: boolean, requestId: string | undefined): DisterError {
  if (requestId === undefined || !maybeApplied) return error;
  return new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId }, { cause: error });
}

function addressOf(url: string, { path, query = {} }: Call): string {
  const pairs = Object.entries(query).filter(([, value]) => value !== undefined);
  const search = pairs.map(([name, value]) => `${name}=${encodeURIComponent(value!)}`).join("&");
  return url + path + (search === "" ? "" : `?${search}`);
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

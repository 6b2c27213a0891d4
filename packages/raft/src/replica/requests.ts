// The time limit, the cancellation, and the retries that all calls of a replica share.

import { type Clock, DisterError, isDisterError, type Logger } from "@dister/types";
import { accepts, invalidArgument, TIMER_MS_MAX } from "@dister/types/internal/arguments";
import { sleep } from "@dister/types/internal/timers";

const TIMEOUT_MS = 10_000;
const RETRY_MS = 20;

/** How long a call of a replica waits. */
export interface WaitOptions {
  /** The time limit in milliseconds, or `Infinity`. Default: 10,000, and no limit for `waitForLeader`. */
  readonly timeoutMs?: number | undefined;
  /** Ends the wait. It does not take back a change that has been sent. The reason of the signal is the `cause` of the error. */
  readonly signal?: AbortSignal | undefined;
}

const checkOptions = accepts.fields<WaitOptions>({
  timeoutMs: accepts.optional(accepts.number(0, Number.POSITIVE_INFINITY)),
  signal: accepts.optional((field, value) => {
    if (!(value instanceof AbortSignal)) throw invalidArgument(field, value, "an AbortSignal");
  }),
});

/** One call of the user, which may take several attempts. */
export class Request {
  /** True while an attempt may have changed the cluster, or may still do so. */
  isInDoubt = false;
  /** Why the last attempt has failed. */
  obstacle: DisterError | undefined;
  /** True once the caller has its result. No attempt starts after that. */
  hasEnded = false;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Repeats an attempt until it succeeds, or fails with an error that waiting cannot cure. */
  async retry<T>(attempt: () => T | Promise<T>): Promise<T> {
    while (!this.hasEnded) {
      try {
        return await attempt();
      } catch (error) {
        if (!isDisterError(error) || !error.retryable) throw error;
        this.obstacle = error;
      }
      await sleep(this.#clock, RETRY_MS);
    }
    throw new DisterError("DISTER_ERR_CANCELED");
  }
}

type Ending = "DISTER_ERR_TIMEOUT" | "DISTER_ERR_CANCELED" | "DISTER_ERR_STOPPED";

/** The open calls of a replica. After `stop`, all open and new calls are rejected. */
export class Requests {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #open = new Set<() => void>();
  readonly #whyWaiting: () => DisterError;
  #stopped: { readonly cause: unknown } | undefined;

  /** @param whyWaiting - explains the timeout of a call that has had no failed attempt. */
  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }, whyWaiting: () => DisterError) {
    this.#whyWaiting = whyWaiting;
    this.#logger = logger;
    this.#clock = clock;
  }

  /**
   * Runs work until it settles, the time is up, the signal aborts, or the replica stops. A call that outlasts the default time
   * limit logs once why it waits.
   * @param call - the name of the method for messages, and its default time limit.
   */
  async run<T>(
    call: { readonly name: string; readonly timeoutMs?: number },
    options: WaitOptions | undefined,
    work: (request: Request) => Promise<T>,
  ): Promise<T> {
    if (options !== undefined) checkOptions("options", options);
    const { signal, timeoutMs = call.timeoutMs ?? TIMEOUT_MS } = options ?? {};
    const request = new Request(this.#clock);
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const end = (code: Ending, what: string, cause: unknown): void => {
      request.hasEnded = true;
      reject(errorOf(request, { code, summary: `${call.name} ${what}`, cause }));
    };
    const stop = () => end("DISTER_ERR_STOPPED", "has ended because the replica has stopped", this.#stopped?.cause);
    const cancel = () => end("DISTER_ERR_CANCELED", "was canceled", signal?.reason);
    const expire = (): void => {
      request.obstacle ??= this.#whyWaiting();
      end("DISTER_ERR_TIMEOUT", `took longer than ${timeoutMs} ms`, request.obstacle);
    };

    const explain = (): void => {
      const reason = (request.obstacle ?? this.#whyWaiting()).message;
      this.#logger.warn("a call is still waiting", { call: call.name, reason });
    };

    const explaining = timeoutMs > TIMEOUT_MS ? this.#clock.setTimer(TIMEOUT_MS, explain) : undefined;
    const timer = timeoutMs > TIMER_MS_MAX ? undefined : this.#clock.setTimer(timeoutMs, expire);
    signal?.addEventListener("abort", cancel);
    this.#open.add(stop);
    if (this.#stopped !== undefined) stop();
    else if (signal?.aborted) cancel();
    else work(request).then(resolve, reject);
    try {
      return await promise;
    } finally {
      timer?.cancel();
      explaining?.cancel();
      signal?.removeEventListener("abort", cancel);
      this.#open.delete(stop);
    }
  }

  stop(cause: unknown): void {
    this.#stopped ??= { cause };
    for (const stop of this.#open) stop();
  }
}

function errorOf(
  { isInDoubt, obstacle }: Request,
  ending: { code: Ending; summary: string; cause: unknown },
): DisterError {
  const { code, summary, cause } = ending;
  const reason = obstacle === undefined ? "" : `: ${obstacle.message}`;
  if (!isInDoubt) return new DisterError(code, { sent: false }, { message: summary + reason, cause });
  return new DisterError(
    "DISTER_ERR_UNKNOWN_OUTCOME",
    {},
    { message: `${summary}, and may still take effect${reason}`, cause },
  );
}

import { retry } from "@dister/model/scheduling";
import { DisterError, isDisterError } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import type { Platform } from "./platform.ts";
import type { Settings } from "./settings.ts";

/** Work in the background. */
export interface Task {
  /** Aborts the task's signal, and resolves when the task has ended. */
  stop(): Promise<void>;
}

/** An abort signal for one activity of the client, such as a watch or a registration, with the function that ends the activity. */
export interface Scope {
  readonly signal: AbortSignal;
  /**
   * Ends the activity by aborting `signal`. Whoever created this object must call it, or the client keeps the object until it
   * closes.
   */
  readonly end: (reason?: unknown) => void;
}

/** An error causes another warning only after it has not occurred for this long. */
const WARNING_QUIET_MS = 60_000;
const WARNINGS_MAX = 100;

/**
 * Owns all background work of a client. The work ends when the client closes, and its errors are reported instead of crashing the
 * process.
 */
export class Tasks {
  readonly #settings: Settings;
  readonly #platform: Platform;
  readonly #scopes = new Set<Scope>();
  readonly #running = new Set<Promise<unknown>>();
  /** When each kind of error occurred last. */
  readonly #warnedMs = new Map<string, number>();
  /** The number of open `hold` calls. The process is kept alive while it is above 0. */
  #holdCount = 0;
  #endKeepAlive: (() => void) | undefined;
  #isClosed = false;

  constructor(settings: Settings, platform: Platform) {
    this.#settings = settings;
    this.#platform = platform;
  }

  /** Returns a new scope, which also ends when the client closes or the given signal aborts. */
  scope(signal?: AbortSignal): Scope {
    const controller = new AbortController();
    const abort = (): void => end(signal!.reason);
    const end = (reason: unknown = ENDED): void => {
      this.#scopes.delete(scope);
      signal?.removeEventListener("abort", abort);
      controller.abort(reason);
    };
    const scope = { signal: controller.signal, end };
    this.#scopes.add(scope);
    signal?.addEventListener("abort", abort);
    if (signal?.aborted) abort();
    else if (this.#isClosed) end(closedError());
    return scope;
  }

  /** Starts work in the background. Its error is reported, unless its signal has aborted. */
  run(work: (signal: AbortSignal) => Promise<void>): Task {
    const scope = this.scope();
    const ended = this.#track(scope, (signal) =>
      work(signal).catch((error: unknown) => {
        if (!signal.aborted) this.report(error);
      }),
    );
    return {
      stop: async () => {
        const release = this.hold();
        scope.end();
        await ended.finally(release);
      },
    };
  }

  /** Runs work and returns its result. The work keeps the process alive; `close` aborts it and waits for it. */
  runFor<T>(signal: AbortSignal | undefined, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return this.#track(this.scope(signal), work).finally(this.hold());
  }

  /**
   * Repeats an attempt until it succeeds, and reports its errors.
   * @param isRepeated - default: only retryable errors.
   * @throws the reason of the signal, or an error that is not repeated.
   */
  retry<T>(attempt: () => Promise<T>, signal: AbortSignal, isRepeated = isRetryable): Promise<T> {
    const { clock, rng } = this.#platform;
    const reportIfRepeated = (error: unknown): boolean => {
      if (!isRepeated(error)) return false;
      this.report(error);
      return true;
    };
    return retry(attempt, { clock, rng, signal, isRepeated: reportIfRepeated });
  }

  /** Passes an error to the application. Never throws. */
  report(thrown: unknown): void {
    const error = thrown instanceof Error ? thrown : new Error(textOf(thrown), { cause: thrown });
    const { onError } = this.#settings;
    if (onError === undefined) return this.#warn(error);
    new Promise((resolve) => resolve(this.outsideLocks(() => onError(error)))).catch((again: unknown) => {
      this.#warn(new Error(`the onError callback threw an error: ${textOf(again)}`));
    });
  }

  /**
   * Calls a listener of the application. The listener is not nested in any lock, even if its event comes from a connection or a
   * watch that was first used under a lock.
   */
  outsideLocks<T>(listener: () => T): T {
    const { enclosingLocks } = this.#platform;
    return enclosingLocks ? enclosingLocks.run(undefined, listener) : listener();
  }

  /** Keeps the process alive until the returned function is called, which must happen once. */
  hold(): () => void {
    if (this.#holdCount++ === 0) this.#endKeepAlive = this.#platform.keepAlive();
    return this.#release;
  }

  /** Aborts all background work, and waits up to the client's `timeoutMs` for that work to end. Reports work that outlasts the wait. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const reason = closedError();
    for (const scope of this.#scopes) scope.end(reason);
    const ended = new AbortController();
    void Promise.allSettled(this.#running).then(() => ended.abort());
    const { timeoutMs } = this.#settings;
    await sleep(this.#platform.clock, timeoutMs, ended.signal);
    if (ended.signal.aborted) return;
    const message = `close() has waited ${timeoutMs} ms for work that still runs, such as a function under a lock, and now releases all locks`;
    this.report(new DisterError("DISTER_ERR_CLOSED", { sent: false }, { message }));
  }

  readonly #release = (): void => {
    if (--this.#holdCount === 0) this.#endKeepAlive!();
  };

  async #track<T>(scope: Scope, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const running = new Promise<T>((resolve) => resolve(work(scope.signal)));
    this.#running.add(running);
    try {
      return await running;
    } finally {
      this.#running.delete(running);
      scope.end();
    }
  }

  #warn(error: Error): void {
    // A failed verification and a fallback get their own warnings, so that an earlier warning about the outage does not suppress them.
    const outage = isUnverified(error) ? "stranger" : "outage";
    const kind = isRetryable(error) && !(error as DisterError).details["fallback"] ? outage : error.message;
    const lastMs = this.#warnedMs.get(kind);
    const nowMs = this.#platform.clock.nowMs();
    if (this.#warnedMs.size >= WARNINGS_MAX) this.#warnedMs.clear();
    this.#warnedMs.set(kind, nowMs);
    if (lastMs === undefined || nowMs - lastMs > WARNING_QUIET_MS) this.#platform.warn(error.message);
  }
}

const ENDED = new DisterError("DISTER_ERR_CANCELED");

/**
 * Returns the error for a call on a closed client.
 * @param sent - whether the call may have reached a node.
 */
export function closedError(sent = false): DisterError {
  return new DisterError("DISTER_ERR_CLOSED", { sent });
}

export function isRetryable(error: unknown): boolean {
  return isDisterError(error) && error.retryable;
}

export function whenAborted(signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => (signal.aborted ? resolve(undefined) : signal.addEventListener("abort", resolve)));
}

/** Returns the message of a thrown value. An application can throw anything, even an object without `toString`. */
export function textOf(thrown: unknown): string {
  const text = (thrown as { message?: unknown } | null | undefined)?.message ?? thrown;
  return typeof text === "string" ? text : `a value of type ${typeof thrown} was thrown`;
}

/** Whether an error, or one of its causes, says that the program at a node's address could not be verified. */
function isUnverified(error: unknown): boolean {
  return isDisterError(error) && ("trustFile" in error.details || isUnverified(error.cause));
}

import { CALLER_GONE } from "../dispatch/request.ts";

/** One request to a server whose reply several callers share. The request is aborted when the last caller has left. */
export class SharedRequest<T> {
  readonly #callers = new Set<PromiseWithResolvers<T>>();
  readonly #abandoned = new AbortController();
  #isOpen = true;

  /** @param onEnd - called once when the request ends or is aborted, before the callers get the result. */
  constructor(send: (signal: AbortSignal) => Promise<T>, onEnd: () => void) {
    const end = (): void => {
      if (this.#isOpen) onEnd();
      this.#isOpen = false;
    };
    const reply = send(this.#abandoned.signal);
    const settle = (): void => {
      end();
      for (const { resolve } of this.#callers) resolve(reply);
    };
    reply.then(settle, settle);
    this.#abandoned.signal.addEventListener("abort", end);
  }

  /**
   * Adds a caller, and returns the shared reply.
   * @throws DisterError `DISTER_ERR_CANCELED` after the signal, or the error of the request.
   */
  join(signal: AbortSignal): Promise<T> {
    const caller = Promise.withResolvers<T>();
    const leave = (): void => {
      caller.reject(CALLER_GONE);
      this.#callers.delete(caller);
      if (this.#callers.size === 0) this.#abandoned.abort();
    };
    this.#callers.add(caller);
    if (signal.aborted) leave();
    signal.addEventListener("abort", leave);
    return caller.promise.finally(() => signal.removeEventListener("abort", leave));
  }
}

/**
 * Merges equal reads, so that only one of them is open at a server at a time. Otherwise, the server would send a large reply once
 * for each reader.
 */
export class SharedReads<T> {
  readonly #open = new Map<string, SharedRequest<T>>();

  /** Returns the reply to a request that starts after this call, so the reply includes every acknowledged write. */
  async read(name: string, signal: AbortSignal, send: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const earlier = this.#open.get(name);
    if (earlier !== undefined) await earlier.join(signal);
    const request = this.#open.getOrInsertComputed(name, () => new SharedRequest(send, () => this.#open.delete(name)));
    return request.join(signal);
  }
}

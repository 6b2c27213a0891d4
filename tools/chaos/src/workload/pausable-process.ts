import type { Platform } from "@dister/client";

/**
 * The clock and the network of a client whose process can be paused: its time goes on, but no timer fires, no request leaves, and no
 * reply arrives.
 */
export class PausableProcess {
  #running: Promise<void> = Promise.resolve();
  #resume: () => void = () => {};
  #isPaused = false;

  readonly clock: Platform["clock"] = {
    nowMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimer: (delayMs, fire) => {
      let isCanceled = false;
      const run = (): void => {
        if (!isCanceled) fire();
      };
      const timer = setTimeout(() => (this.#isPaused ? void this.#running.then(run) : run()), delayMs);
      const cancel = (): void => {
        isCanceled = true;
        clearTimeout(timer);
      };
      return { cancel };
    },
  };

  readonly fetch: typeof globalThis.fetch = async (input, init) => {
    await this.#running;
    const response = await globalThis.fetch(input, init);
    await this.#running;
    return response;
  };

  pause(): void {
    this.#isPaused = true;
    this.#running = new Promise((resolve) => {
      this.#resume = resolve;
    });
  }

  resume(): void {
    this.#isPaused = false;
    this.#resume();
  }
}

// The clock for the client library. A browser delays the timers of a hidden tab by up to a minute, so a rollout in that tab would
// lose its lease. The timers of a worker are not delayed. During a rollout, a worker therefore sends regular messages, which fire
// any timers that are due.

import type { Platform } from "@dister/client";

/** Maps the callback of each pending timer to the time at which it is due. */
const pending = new Map<() => void, number>();

export const clock: Platform["clock"] = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  setTimer(delayMs, fire) {
    const cancel = (): void => {
      clearTimeout(timer);
      pending.delete(run);
    };
    const run = (): void => {
      cancel();
      fire();
    };
    const timer = setTimeout(run, delayMs);
    pending.set(run, performance.now() + delayMs);
    return { cancel };
  },
};

/** Keeps the timers of {@link clock} on time in a hidden tab, until `ended` resolves. */
export function stayAwakeUntil(ended: Promise<void>): void {
  const ticker = new Worker("ticker.js");
  ticker.onmessage = () => {
    const nowMs = performance.now();
    for (const [run, dueMs] of pending) if (dueMs < nowMs) run();
  };
  void ended.then(() => ticker.terminate());
  // Hold a Web Lock, which keeps Chromium from freezing the tab. Web Locks are available only with HTTPS and on localhost.
  void navigator.locks?.request("rollout", { mode: "shared" }, () => ended);
}

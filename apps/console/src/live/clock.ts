// The clock of the client. A browser delays the timers of a hidden tab by up to a minute, and a rollout in that tab would lose its
// lease. The timers of a worker are not delayed, so during a rollout the messages of a worker also fire the timers that are due.

import type { Platform } from "@dister/client";

/** The time at which each pending timer is due, by the function that fires it. */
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
  // Chromium does not freeze a tab that holds a Web Lock. These locks exist only with HTTPS and on localhost.
  void navigator.locks?.request("rollout", { mode: "shared" }, () => ended);
}

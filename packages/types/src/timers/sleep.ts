import type { Clock } from "../contracts/clock.ts";

/** Resolves after `ms` milliseconds or when the signal aborts; never rejects. */
export function sleep(clock: Pick<Clock, "setTimer">, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = clock.setTimer(signal?.aborted === true ? 0 : ms, end);
    signal?.addEventListener("abort", end, { once: true });
  });
}

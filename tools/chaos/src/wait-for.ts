import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";

/** Waits for a condition; returns false on a timeout or when the signal is aborted. */
export async function waitFor(
  condition: () => boolean | Promise<boolean>,
  withinMs: number,
  signal?: AbortSignal,
): Promise<boolean> {
  const endMs = performance.now() + withinMs;
  while (!(await condition())) {
    if (performance.now() > endMs || signal?.aborted === true) return false;
    await sleep(systemClock, 50, signal);
  }
  return true;
}

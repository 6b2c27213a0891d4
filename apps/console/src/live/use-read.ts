import { signal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";

export const REFRESH_MS = 2_000;
/** For what has no watch, and rarely changes without an event of another one. */
export const RARE_REFRESH_MS = 10_000;

export interface Reading<T> {
  /** The last result, also after an error. */
  readonly data?: T | undefined;
  readonly error?: Error | undefined;
}

/** Counts completed actions; each repeats all reads. */
export const actionCount = signal(0);

/**
 * Reads while the page is visible, one call at a time: at once, on `refresh`, and every `everyMs` if given.
 * @param inputs - all that `read` depends on. A change discards the result.
 */
export function useRead<T>(read: () => Promise<T> | undefined, inputs: readonly unknown[], everyMs?: number) {
  const { reading, refresh } = useMemo(() => readerOf(read), inputs);
  useEffect(() => {
    refresh();
    const timer = everyMs && setInterval(refresh, everyMs);
    document.addEventListener("visibilitychange", refresh);
    return () => {
      clearInterval(timer);
      document.removeEventListener("visibilitychange", refresh);
    };
  }, [refresh, everyMs, actionCount.value]);
  return { ...reading.value, refresh };
}

function readerOf<T>(read: () => Promise<T> | undefined) {
  const reading = signal<Reading<T>>({});
  let [isReading, isOutdated] = [false, false];
  const run = async (): Promise<void> => {
    for (isReading = true; isOutdated; ) {
      isOutdated = false;
      try {
        reading.value = { data: await read() };
      } catch (error) {
        reading.value = { data: reading.peek().data, error: error as Error };
      }
    }
    isReading = false;
  };
  const refresh = (): void => {
    isOutdated = !document.hidden;
    if (!isReading) void run();
  };
  return { reading, refresh };
}

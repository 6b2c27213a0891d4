import { signal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";

export const REFRESH_MS = 2_000;
/** The refresh interval for data that cannot be watched, but that rarely changes unless some other watch reports an event. */
export const RARE_REFRESH_MS = 10_000;

export interface Reading<T> {
  /** The last successful result. It is kept when a later read fails. */
  readonly data?: T | undefined;
  /** When `data` was read, in ISO 8601. */
  readonly time?: string | undefined;
  readonly error?: Error | undefined;
}

/** Counts the actions that the user has completed. Each increase makes all reads run again. */
export const actionCount = signal(0);

/**
 * Runs `read` at once, on each call of `refresh`, and every `everyMs` if given. It reads only while the page is visible, and one
 * call at a time.
 * @param inputs - all values that `read` depends on. When one changes, the previous result is discarded.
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
  let isReading = false;
  let isOutdated = false;
  const run = async (): Promise<void> => {
    for (isReading = true; isOutdated;) {
      isOutdated = false;
      try {
        reading.value = { data: await read(), time: new Date().toISOString() };
      } catch (error) {
        reading.value = { ...reading.peek(), error: error as Error };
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

// These functions use no global timer or clock, because tests replace those with fakes.
import { setTimeout } from "node:timers/promises";

const PAUSE_MS_MAX = 50;
const REPORT_AFTER_MS = 30_000;
const REPORT_CHARS_MAX = 10_000;

/**
 * Calls `find` until it returns a truthy value, and returns that value. Rejects if `find` throws.
 *
 * The wait has no time limit, because a slow machine could miss any limit: the test runner ends a test that hangs. To explain
 * such a test, a wait that has lasted 30 s prints `what` to standard error, once.
 * @param what - describes what is awaited. A function can add the present state, such as the output of a process.
 */
export async function until<T>(
  find: () => T | Promise<T>,
  what: string | (() => string) = String(find),
): Promise<Exclude<T, false | null | undefined>> {
  const startMs = process.uptime() * 1_000;
  let isReported = false;
  for (;;) {
    const found = await find();
    if (found) return found as Exclude<T, false | null | undefined>;
    const waitedMs = process.uptime() * 1_000 - startMs;
    if (waitedMs > REPORT_AFTER_MS && !isReported) {
      isReported = true;
      const text = typeof what === "string" ? what : what();
      process.stderr.write(`Still waiting after ${REPORT_AFTER_MS / 1_000} s: ${text.slice(-REPORT_CHARS_MAX)}\n`);
    }
    // A short wait is noticed quickly, and a long wait costs little CPU time.
    await setTimeout(Math.min(waitedMs / 10, PAUSE_MS_MAX));
  }
}

/** Calls `attempt` until it no longer throws, and returns its result. Waits as {@link until} does, and reports the last error. */
export async function eventually<T>(attempt: () => T | Promise<T>): Promise<T> {
  let lastError: unknown;
  const succeeds = async (): Promise<{ result: T } | undefined> => {
    try {
      return { result: await attempt() };
    } catch (error) {
      lastError = error;
      return undefined;
    }
  };
  return (await until(succeeds, () => String(lastError))).result;
}

// Every wait of the benchmark has a time limit.

import { setTimeout as delay } from "node:timers/promises";

/** Returns the result of a promise, or undefined if it takes longer than the limit. */
export async function within<T>(limitMs: number, promise: Promise<T>): Promise<T | undefined> {
  const over = new AbortController();
  try {
    return await Promise.race([promise, delay(limitMs, undefined, { signal: over.signal })]);
  } finally {
    over.abort();
  }
}

/** Repeats `find` until it returns something else than false or undefined. @throws Error with its last error at the limit. */
export async function poll<T>(
  what: string,
  find: () => Promise<T | false | undefined>,
  { limitMs = 120_000, pauseMs = 250 } = {},
): Promise<T> {
  let cause: unknown;
  for (const endMs = Date.now() + limitMs; Date.now() < endMs; await delay(pauseMs)) {
    try {
      const found = await find();
      if (found !== false && found !== undefined) return found;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`waited ${limitMs / 1_000} s for ${what}`, { cause });
}

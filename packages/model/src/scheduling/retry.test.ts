import { expect, test } from "vitest";
import { backoffMs, retry } from "./retry.ts";

/** Options whose clock records each delay, and ends it at once. */
function recorded(signal = new AbortController().signal) {
  const delaysMs: number[] = [];
  const setTimer = (delayMs: number, fire: () => void) => {
    delaysMs.push(delayMs);
    queueMicrotask(fire);
    return { cancel: () => undefined };
  };
  return { delaysMs, clock: { setTimer }, rng: { next: () => 0 }, signal };
}

test("retry doubles its delay up to a limit, and returns the first result", async () => {
  const options = recorded();
  const attempt = () => (options.delaysMs.length < 7 ? Promise.reject(new Error("not yet")) : Promise.resolve("done"));
  expect(await retry(attempt, options)).toBe("done");
  expect(options.delaysMs).toEqual([25, 50, 100, 200, 400, 500, 500]);
});

test("retry ends with an error that is not repeated, or with the reason of its signal", async () => {
  const fail = () => Promise.reject(new Error("final"));
  await expect(retry(fail, { ...recorded(), isRepeated: () => false })).rejects.toThrow("final");
  await expect(retry(fail, recorded(AbortSignal.abort(new Error("stopped"))))).rejects.toThrow("stopped");
});

test("the random half of a delay stays within the limit, also after thousands of failures", () => {
  const delaysMs = [0, 0.5, 1].map((random) => backoffMs(5_000, { next: () => random }, { firstMs: 1, maxMs: 400 }));
  expect(delaysMs).toEqual([200, 300, 400]);
});

import { expect, onTestFinished, test, vi } from "vitest";
import { FetchOutputs } from "./fetch-outputs.ts";

test("the output of a fetch stays for a moment after its end, and a later attempt replaces it", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const outputs = new FetchOutputs();
  const ended = { exited: Promise.resolve(1), lastLines: () => ["no such tag"], lineCount: 7 };
  outputs.add("once", 1, ended);
  outputs.add("twice", 2, ended);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(outputs.get("once")).toEqual({ pid: 1, isRunning: false, output: ["no such tag"], lineCount: 7 });
  outputs.add("twice", 3, { ...ended, exited: new Promise(() => {}) });
  await vi.advanceTimersByTimeAsync(3_000);
  expect([outputs.get("once"), outputs.get("twice")]).toMatchObject([undefined, { pid: 3, isRunning: true }]);
});

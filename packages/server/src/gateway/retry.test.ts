import { ManualClock } from "@dister/testing";
import { DisterError } from "@dister/types";
import { expect, it } from "vitest";
import { assertRetry, retryUntilKnown } from "./retry.ts";

const timeout = new DisterError("DISTER_ERR_TIMEOUT", { what: "call client.request to peer A", timeoutMs: 968.514 });

it("a message has whole milliseconds", () => {
  expect(timeout.message).toContain("took longer than 969 ms");
});

it.each([{ isRead: true }, { isRepeatable: false }])(
  "the last timeout of a request with %j names no internal call",
  (kind) => {
    const attempts = { ...kind, requestId: "1", deadlineMs: 0, maybeDone: false };
    expect(() => assertRetry(attempts, timeout, 0)).toThrow(
      /^the cluster did not answer in time. It may have no leader/,
    );
  },
);

it("a request is repeated quickly at first, and ever less often until its time is over", async () => {
  const clock = new ManualClock();
  const startMs = clock.nowMs();
  const timesMs: number[] = [];
  const attempt = async (): Promise<never> => {
    timesMs.push(clock.nowMs() - startMs);
    throw new DisterError("DISTER_ERR_NO_LEADER");
  };
  const failure = retryUntilKnown({ clock, holdMs: 5_000, requestId: "1", attempt }).catch((error: unknown) => error);
  await clock.pass(5_100, 1);
  expect(await failure).toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
  const pausesMs = timesMs.slice(1).map((ms, at) => ms - timesMs[at]!);
  expect(Math.max(...pausesMs.slice(0, 10))).toBeLessThan(20);
  expect(Math.max(...pausesMs)).toBeLessThan(255);
  expect(timesMs.length).toBeLessThan(60);
  expect(timesMs.at(-1)).toBeLessThan(5_020);
});

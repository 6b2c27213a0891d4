import type { Client } from "@dister/client";
import { DisterError } from "@dister/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { surroundings } from "../../test/rollout-samples.ts";
import { Context, isOutage, type OperationOptions } from "./operation.ts";

const OUTAGE = new DisterError("DISTER_ERR_NO_LEADER");
const UNKNOWN = new DisterError("DISTER_ERR_UNKNOWN_OUTCOME");
const INVALID = new DisterError("DISTER_ERR_INVALID", {}, { message: "no" });

function operation(options: OperationOptions = {}) {
  const { clock, rng, lines, log } = surroundings();
  const txn = vi.fn();
  const context = new Context({ txn } as unknown as Client, "shop", { clock, rng, onWait: log, ...options });
  return { context, clock, lines, txn };
}

test.for(["author", "message"])("the option %s can have at most 1,024 bytes", (name) => {
  expect(operation({ [name]: "é".repeat(512) }).context.stamp).toMatchObject({ [name]: "é".repeat(512) });
  expect(() => operation({ [name]: `${"é".repeat(512)}x` })).toThrow("1025 bytes");
});

test("ids are random, and repeat only with the same seed", () => {
  const twoIds = (options: OperationOptions) => new Set([1, 2].map(() => operation(options).context.newId()));
  expect([twoIds({}).size, twoIds({ rng: undefined }).size]).toEqual([1, 2]);
});

test("a change without an author is made by a program, at the time of the wall clock", () => {
  const { context, clock } = operation();
  vi.spyOn(clock, "wallMs").mockReturnValue(86_400_000);
  expect(context.stamp).toEqual({ author: "a program", at: "1970-01-02T00:00:00.000Z" });
});

test("without a clock of its own, a pause uses a real timer, which an abort cancels", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const stop = new AbortController();
  const { context } = operation({ clock: undefined, signal: stop.signal });
  const pause = context.pause(1_000);
  expect([vi.getTimerCount(), context.stamp.at]).toEqual([1, new Date().toISOString()]);
  vi.advanceTimersByTime(999);
  expect(vi.getTimerCount()).toBe(1);
  stop.abort(INVALID);
  await expect(pause).rejects.toBe(INVALID);
  expect(vi.getTimerCount()).toBe(0);
});

test.for([
  [OUTAGE, true],
  [UNKNOWN, true],
  [new DisterError("DISTER_ERR_INTERNAL"), true],
  [INVALID, false],
  [new DisterError("DISTER_ERR_CLOSED"), false],
  [Object.assign(new Error("foreign"), { retryable: true }), false],
] as const)("whether %s is an outage: %s", ([error, expected]) => {
  expect(isOutage(error)).toBe(expected);
});

test("a call waits through an outage for two minutes, says so once, and pauses longer and longer", async () => {
  const { signal } = new AbortController();
  const { context, clock, lines } = operation({ signal });
  const call = vi.fn().mockRejectedValue(OUTAGE);
  const failed = vi.fn();
  context.persist(call).catch(failed);
  await clock.pass(119_000, 500);
  expect(failed).not.toHaveBeenCalled();
  await clock.pass(3_000, 500);
  expect(failed).toHaveBeenCalledWith(OUTAGE);
  expect(lines).toEqual([expect.stringContaining(OUTAGE.message)]);
  expect(call.mock.calls[0]![0].signal).toBe(signal);
  expect(call.mock.calls.length).toBeLessThan(200);
});

test("a write is repeated under one request id and without the signal, and the next write has another id", async () => {
  const { context, clock, txn } = operation({ signal: new AbortController().signal });
  txn.mockRejectedValueOnce(UNKNOWN).mockResolvedValueOnce({ succeeded: true, logId: 7 });
  txn.mockResolvedValueOnce({ succeeded: false, logId: 8 });
  const first = context.write([], []);
  await clock.pass(300, 100);
  expect([await first, await context.write([], [])]).toEqual([7, undefined]);
  const [lost, repeated, next] = txn.mock.calls.map(([, options]) => options);
  expect(repeated).toEqual({ requestId: lost.requestId });
  expect(next).not.toEqual(lost);
});

test.for([
  ["a lost reply", "DISTER_ERR_UNKNOWN_OUTCOME", UNKNOWN],
  ["an election", "DISTER_ERR_INVALID", OUTAGE],
] as const)("a write that meets %s and is then refused fails with %s", async ([, code, first]) => {
  const { context, clock, txn } = operation();
  txn.mockRejectedValueOnce(first).mockRejectedValue(INVALID);
  const failure = context.write([], []).catch((error: DisterError) => error);
  await clock.pass(300, 100);
  expect(await failure).toMatchObject(first === UNKNOWN ? { code, cause: INVALID } : { code });
});

import { afterEach, expect, test, vi } from "vitest";
import { eventually, until } from "./until.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

test("until returns the first truthy value, also while the global timers are fake", async () => {
  vi.useFakeTimers();
  const values = [undefined, false, 0, "found"];
  expect(await until(() => values.shift())).toBe("found");
});

test("until rejects with the error of its condition, and eventually tries again", async () => {
  let count = 0;
  const third = (): number => {
    if (++count < 3) throw new Error("not yet");
    return 0;
  };
  await expect(until(third)).rejects.toThrow("not yet");
  expect(await eventually(third)).toBe(0);
});

test("a wait of an hour does not fail, and reports once what it is waiting for", async () => {
  let callCount = 0;
  vi.spyOn(process, "uptime").mockImplementation(() => callCount * 20 * 60);
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  await until(() => ++callCount > 3, "a leader");
  expect(write.mock.calls).toEqual([["Still waiting after 30 s: a leader\n"]]);
});

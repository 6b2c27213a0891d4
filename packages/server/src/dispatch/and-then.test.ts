import { runInNewContext } from "node:vm";
import { expect, test, vi } from "vitest";
import { andThen } from "./and-then.ts";

test.each([undefined, null, 1, { then: [] }])("the next step runs at once after the value %j", (value) => {
  expect(andThen(value, (given) => [given])).toEqual([value]);
});

test("the next step waits for a promise that is no instance of the global Promise, and does not run after a rejection", async () => {
  const next = vi.fn();
  await expect(andThen(runInNewContext('Promise.reject("denied")'), next)).rejects.toBe("denied");
  expect(next).not.toHaveBeenCalled();
  expect(await andThen<number, number>(runInNewContext("Promise.resolve(1)"), (value) => value + 1)).toBe(2);
});

import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { TurnBatch } from "./turn-batch.ts";

test("the work of a turn runs together and in order, and work that it adds waits for the next turn", async () => {
  const batch = new TurnBatch();
  const done: string[] = [];
  batch.add(() => {
    done.push("first");
    queueMicrotask(() => done.push("microtask"));
    batch.add(() => done.push("added"));
  });
  batch.add(() => done.push("second"));
  expect(done).toEqual([]);
  await nextTurn();
  expect(done).toEqual(["first", "second", "microtask"]);
  await nextTurn();
  expect(done.at(-1)).toBe("added");
});

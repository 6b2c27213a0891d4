import { setImmediate as nextTurn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { ReplyPacer } from "./reply-pacer.ts";

test.each([
  [0, true, 33],
  [1, true, 3],
  [0, false, 0],
])("of requests that take %d ms, with room %s, %d continue in two turns", async (workMs, hasRoom, count) => {
  const clock = new ManualClock();
  const pacer = new ReplyPacer(clock, () => hasRoom);
  let done = 0;
  for (let at = 0; at < 100; at++) {
    void pacer.next().then(() => {
      clock.advance(workMs);
      done++;
    });
  }
  await nextTurn();
  await nextTurn();
  expect(done).toBe(count);
});

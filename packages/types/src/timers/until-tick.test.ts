import { expect, test } from "vitest";
import { untilTick } from "./until-tick.ts";

test("a periodic timer that is early or late is due at the following tick", () => {
  const dueMs = (nowMs: number): number => nowMs + untilTick({ nowMs: () => nowMs }, 250);
  expect([499.5, 500, 501, 624, 626].map(dueMs)).toEqual([750, 750, 750, 750, 1_000]);
});

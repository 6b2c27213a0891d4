import { expect, test } from "vitest";
import { Capture } from "../../test/capture.ts";
import { Progress } from "./progress.ts";

function shownAt(times: readonly number[], isTTY: boolean): string {
  const io = new Capture();
  Object.assign(io.stderr, { isTTY });
  let nowMs = 0;
  const progress = new Progress(io, { nowMs: () => nowMs });
  for (nowMs of times) progress.show(`${nowMs}`);
  progress.end();
  return io.err;
}

test("progress is shown on a terminal, for long work, and not too often", () => {
  expect(shownAt([100, 200, 300, 400], true)).toBe("\r200\u001b[K\r400\u001b[K\r\u001b[K");
  expect(shownAt([100], true)).toBe("");
  expect(shownAt([100, 200, 300, 400], false)).toBe("");
});

import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { LogQueue, type Output, PENDING_CHARS_MAX } from "./log-queue.ts";

function setUp() {
  const written: string[] = [];
  const reports: string[] = [];
  let unblock = (): void => {};
  const unblocked = new Promise<void>((resolve) => {
    unblock = resolve;
  });
  const output = (): Output => ({
    write: (lines) => {
      written.push(lines);
      return unblocked;
    },
    writeNow: (lines) => void written.push(lines),
  });
  return {
    queue: new LogQueue((text) => reports.push(text)),
    one: output(),
    other: output(),
    written,
    reports,
    unblock,
  };
}

it("a blocked output has one write in progress, retains a limited amount, and the loss is reported", async () => {
  const { queue, one, other, written, reports, unblock } = setUp();
  queue.add(one, "a\n");
  queue.add(one, "b\n");
  await setImmediate();
  for (let count = 0; count < 5; count++) queue.add(one, "x".repeat(PENDING_CHARS_MAX / 2));
  queue.add(other, "c\n");
  await setImmediate();
  expect(written).toEqual(["a\nb\n"]);
  unblock();
  await queue.flush();
  expect(written.map(({ length }) => length)).toEqual([4, PENDING_CHARS_MAX, 2]);
  expect(reports).toEqual([expect.stringContaining("3 lines were lost")]);
});

it("the lines of the last turn are written at the end of the process", () => {
  const { queue, one, written } = setUp();
  queue.add(one, "last\n");
  queue.flushNow();
  expect(written).toEqual(["last\n"]);
});

import { expect, test } from "vitest";
import { CheckQueue } from "./check-queue.ts";

const isReady = (): boolean => true;
const many = (count: number, answered: boolean) => Array.from({ length: count }, (_, id) => ({ id, answered }));

/** Starts all checks that can start. */
function startAll(queue: CheckQueue<{ readonly id: number; readonly answered: boolean }>) {
  const started = [];
  for (let next = queue.next(isReady); next !== undefined; next = queue.next(isReady)) started.push(next);
  return started;
}

test.each([
  ["that responded", true, 4],
  ["that did not respond", false, 2],
])("checks of targets %s start in order of arrival", (_what, answered, slots) => {
  const queue = new CheckQueue<{ id: number; answered: boolean }>({ slotsMax: 4, openMax: 8 });
  for (const check of many(10, answered)) queue.add(check);
  const started = startAll(queue);
  expect(started.map(({ check }) => check.id)).toEqual([0, 1, 2, 3].slice(0, slots));
  started[0]!.slot.end();
  expect(startAll(queue).map(({ check }) => check.id)).toEqual([started.length]);
});

test("responsive and other targets get half of the slots each if both have enough waiting checks", () => {
  const queue = new CheckQueue<{ id: number; answered: boolean }>({ slotsMax: 4, openMax: 8 });
  for (const check of [...many(10, true), ...many(10, false)]) queue.add(check);
  expect(startAll(queue).map(({ check }) => check.answered)).toEqual([false, false, true, true]);
  expect(queue.waiting).toBe(16);
});

test("a released slot goes to the next check, up to the limit of running checks", () => {
  const queue = new CheckQueue<{ id: number; answered: boolean }>({ slotsMax: 2, openMax: 3 });
  for (const check of many(10, true)) queue.add(check);
  const [first, second] = startAll(queue);
  first!.slot.release();
  first!.slot.release();
  expect(startAll(queue)).toHaveLength(1);
  second!.slot.release();
  expect(startAll(queue)).toHaveLength(0);
  first!.slot.end();
  expect(startAll(queue)).toHaveLength(1);
});

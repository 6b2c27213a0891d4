import { expect, test } from "vitest";
import { instance, serviceChange, serviceRecord } from "../../test/samples.ts";
import { PendingChanges } from "./pending-changes.ts";

const ADDED = { id: "b", instance: instance({ id: "b", position: 2 }), previous: null };
const REMOVED = { id: "a", instance: null, previous: instance() };

test("a reader first reads all instances, and then gets each change once and in order", () => {
  const pending = new PendingChanges();
  expect(pending.take(serviceRecord(1))).toBeUndefined();
  pending.add(serviceChange(2, ADDED));
  pending.add(serviceChange(3, REMOVED));
  expect(pending.take(serviceRecord(3))).toEqual([ADDED, REMOVED]);
  expect(pending.take(serviceRecord(3))).toEqual([]);
});

test.each([
  ["a missed change", serviceChange(3, ADDED)],
  ["a change of the order", serviceChange(2, { ...REMOVED, instance: instance({ position: 1 }) })],
  ["an insertion before the end", serviceChange(2, { ...ADDED, instance: instance({ position: 1 }) })],
  ["more than 1,000 changes", serviceChange(2, ...Array.from({ length: 1_001 }, () => ADDED))],
])("a reader must read all instances again after %s", (_what, change) => {
  const pending = new PendingChanges();
  pending.take(serviceRecord(1));
  pending.add(change);
  expect(pending.take(change.service!)).toBeUndefined();
});

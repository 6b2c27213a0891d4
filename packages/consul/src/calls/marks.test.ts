import { expect, test } from "vitest";
import { Marks } from "./marks.ts";

test("many deletions raise the index of unknown names, and never that of something that exists", () => {
  const marks = new Marks(5, (name) => name.startsWith("alive"));
  marks.set("alive and changed", 6);
  expect([marks.of("alive and asked"), marks.of("alive and stored", () => 2), marks.of("missing")]).toEqual([5, 2, 5]);
  for (let index = 7; index < 30_000; index++) marks.set(`deleted ${index}`, index);
  expect(["changed", "asked", "stored"].map((name) => marks.of(`alive and ${name}`))).toEqual([6, 5, 2]);
  expect(marks.of("deleted 100")).toBeGreaterThan(20_000 - 5_000);
  expect(marks.of("deleted 26000")).toBe(26_000);
});

test("things that were marked while they existed are forgotten after their deletion", () => {
  const alive = new Set(Array.from({ length: 100_000 }, (_, at) => `name ${at}`));
  const marks = new Marks(0, (name) => alive.has(name));
  for (const name of alive) marks.set(name, 1);
  let index = 1;
  for (const name of alive) {
    alive.delete(name);
    marks.set(name, ++index);
  }
  expect(index - marks.of("missing")).toBeLessThanOrEqual(15_000);
  expect(marks.of("name 99000")).toBe(99_002);
});

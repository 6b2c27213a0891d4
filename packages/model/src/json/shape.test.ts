import { expect, test } from "vitest";
import { boolean, integer, list, object, oneOf, optional, orNothing, parse, text, time } from "./shape.ts";

const REPORT = object({
  count: integer(1, 9),
  at: time,
  state: oneOf("up", "down"),
  notes: list(text, 2),
  isNew: optional(boolean),
  hint: orNothing(text),
});
const VALID = { count: 9, at: "2026-01-02T03:04:05.000Z", state: "up", notes: [] };
const read = (fields: object) => parse(REPORT, JSON.stringify({ ...VALID, ...fields }));

test("a copy has neither unknown fields nor a malformed field that may be dropped", () => {
  expect(read({ unknown: 1, hint: 5, isNew: false })).toStrictEqual({ ...VALID, isNew: false });
});

test("texts and lists are cut to their limits", () => {
  expect(read({ notes: ["x".repeat(5_000), "b", "c"] })?.notes).toEqual(["x".repeat(4_096), "b"]);
});

test.each([
  { count: 0 },
  { count: 10 },
  { count: 1.5 },
  { count: "1" },
  { at: "2026-13-02T03:04:05Z" },
  { at: "2026-01-02 (any text) Z" },
  { state: "other" },
  { notes: "a" },
  { notes: [1] },
  { isNew: null },
])("a record with %j is refused", (fields) => {
  expect(read(fields)).toBeUndefined();
});

test.each(["{", "{}", "null", "5", undefined])("%j is not a record", (json) => {
  expect(parse(REPORT, json)).toBeUndefined();
});

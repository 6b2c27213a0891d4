import { expect, test } from "vitest";
import { sortInSteps } from "./sort-in-steps.ts";

const sorted = <Key extends string | number>(keys: Key[]) =>
  [...sortInSteps(keys, (key) => key)].flatMap((keyed) => (keyed === undefined ? [] : [keyed.row]));

test.each([0, 1, 1_023, 1_024, 1_025, 5_000])("%i numbers are sorted by value", (count) => {
  const keys = Array.from({ length: count }, (_, at) => (at * 7_919) % 10_007);
  expect(sorted(keys)).toEqual(keys.toSorted((a, b) => a - b));
});

test("texts are sorted by their UTF-8 bytes", () => {
  expect(sorted(["😀", "\uFFFD", "b", "a"])).toEqual(["a", "b", "\uFFFD", "😀"]);
});

import { expect, test } from "vitest";
import { compareText } from "./compare-text.ts";

test("compareText sorts by UTF-8 bytes, not by UTF-16 units", () => {
  expect(compareText("\uFFFF", "\u{10000}")).toBeLessThan(0);
  expect(compareText("a", "ab")).toBeLessThan(0);
  expect(compareText("b", "ab")).toBeGreaterThan(0);
  expect(compareText("é", "é")).toBe(0);
});

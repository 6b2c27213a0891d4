import { describe, expect, test } from "vitest";
import { rangeOf } from "./key-range.ts";

describe("the range of a page", () => {
  test("the range of a page starts at the prefix, or after the last key if that is greater", () => {
    expect(rangeOf("b", "")).toMatchObject({ from: "b", exclusive: false });
    expect(rangeOf("b", "b")).toMatchObject({ from: "b", exclusive: true });
    expect(rangeOf("b", "bx")).toMatchObject({ from: "bx", exclusive: true });
    expect(rangeOf("", "")).toMatchObject({ from: "", exclusive: true });
  });

  test("the range of a page ends at the first text after all texts with the prefix", () => {
    expect(rangeOf("a", "").to).toBe("b");
    expect(rangeOf("a\u{10FFFF}", "").to).toBe("b");
    expect(rangeOf("\uD7FF", "").to).toBe("\uE000");
    expect(rangeOf("\uFFFF", "").to).toBe("\u{10000}");
    expect(rangeOf("\u{10FFFF}\u{10FFFF}", "").to).toBeUndefined();
    expect(rangeOf("", "").to).toBeUndefined();
  });
});

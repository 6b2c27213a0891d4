import * as fc from "fast-check";
import { expect, test } from "vitest";
import { withLineEnds } from "./line-ends.ts";

test.each([
  ["a\r\nb\nc\rd", "A\nb\nc\nD", "A\r\nb\nc\rD"],
  ["a\r\nb\nc\rd", "a\nc\nd", "a\r\nc\rd"],
  ["a\r\nb\nc\rd", "a\nnew\nb\nc\nd\nlast", "a\r\nnew\nb\nc\rd\rlast"],
  ["a\r\nb", "x\ny\nz\n", "x\r\ny\r\nz\r\n"],
  ["a", "a\nb", "a\nb"],
])("the value %j, edited to %j, becomes %j", (stored, edited, value) => {
  expect(withLineEnds(edited, stored)).toBe(value);
});

test("edits within lines change no line end", async () => {
  const line = fc.record({ isEdited: fc.boolean(), end: fc.constantFrom("\n", "\r\n", "\r") });
  await fc.assert(
    fc.asyncProperty(fc.array(line, { size: "medium" }), async (lines) => {
      const text = (mark: string) => lines.map(({ isEdited, end }, n) => `${n}${isEdited ? mark : ""}${end}`).join("");
      expect(withLineEnds(text("new").replace(/\r\n?/g, "\n"), text("OLD"))).toBe(text("new"));
    }),
  );
});

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeText } from "./file-text.ts";

const LINES = fc.array(fc.string({ unit: "grapheme" }));

test("a byte order mark and any line ends give the text of the clean file", () =>
  fc.assert(
    fc.property(LINES, fc.constantFrom("", "\uFEFF"), fc.constantFrom("\n", "\r\n", "\r"), (lines, mark, end) => {
      expect(decodeText(Buffer.from(mark + lines.join(end)), "f")).toBe(lines.join("\n"));
    }),
  ));

test.each([
  ["Latin-1", Buffer.from("café", "latin1")],
  ["UTF-16", Buffer.from("\uFEFF{}", "utf16le")],
  ["UTF-16 without a byte order mark", Buffer.from("{}", "utf16le")],
])("a file in %s is refused, with its name and the cause", (_encoding, bytes) => {
  expect(() => decodeText(bytes, "web.json")).toThrow(/web\.json: it is not text in UTF-8/);
});

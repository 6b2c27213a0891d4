import { expect, it } from "vitest";
import { parseJson } from "./json-text.ts";

const limits = (valuesMax: number) => ({ bytesMax: 1_000, valuesMax });
const nested = (levels: number): string => "[".repeat(levels) + "]".repeat(levels);

it.each(["[[[1],2],3]", '{"a":{"b":["[[[[,,,,,,,{{{{"]}}', '["\\"[[[[[,,,,,,,","\\\\",[1]]'])(
  "the limits of a JSON body accept %s",
  (text) => expect(parseJson(text, limits(6))).toEqual(JSON.parse(text)),
);

it.each(["[1,2,3,4,5,6,7", '["\\\\",{},{},{},{},{}'])("the limit of values rejects %s before it is parsed", (text) => {
  expect(() => parseJson(text, limits(6))).toThrow(/more than 6 values/);
});

it("a JSON body can have 16 levels, and no more", () => {
  expect(parseJson(nested(16), limits(100))).toBeDefined();
  expect(() => parseJson(nested(17), limits(100))).toThrow(/more than 16 levels/);
  expect(() => parseJson('{"a":'.repeat(17), limits(100))).toThrow(/more than 16 levels/);
});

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

it("an object can have 20,000 fields, and a larger one is refused before it is parsed", () => {
  const fields = (count: number): string => '"a:":{"b":1},'.repeat(count - 1).concat('"c":1');
  expect(parseJson(`[{${fields(20_000)}},{${fields(20_000)}}]`, limits(1_000_000))).toHaveLength(2);
  expect(() => parseJson(`[{${fields(20_001)}`, limits(1_000_000))).toThrow(/more than 20000 fields/);
});

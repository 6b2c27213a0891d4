import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseJsonFile } from "./json-file.ts";

test("plain JSON has its usual meaning", () =>
  fc.assert(
    fc.property(fc.json({ maxDepth: 8, stringUnit: "binary" }), (text) => {
      expect(parseJsonFile(text, "f")).toStrictEqual(JSON.parse(text));
    }),
  ));

test("comments, empty lines, and trailing commas change nothing", () => {
  expect(parseJsonFile('// a\n\n{"a": ["//", 1,], /* b */}\n\n', "f")).toEqual({ a: ["//", 1] });
});

test("the key __proto__ is a key like any other", () => {
  expect(Object.keys(parseJsonFile('{"__proto__":{"a":1}}', "f") as object)).toEqual(["__proto__"]);
});

test.each([
  ["", "invalid JSON in line 3, column 1: value expected"],
  ['{\n"pass": secret}', "invalid JSON in line 4, column 9: invalid symbol"],
  ["{} {}", "invalid JSON in line 3, column 4: end of file expected"],
  ['{"a":[{"b":1,\n"b":2}]}', '"a.b" is set twice, in lines 3 and 4. Merge the two, or remove one'],
  [`${"[".repeat(17)}${"]".repeat(17)}`, "it has more than 16 levels of objects and lists"],
  ["[".repeat(100_000), "it has more than 16 levels of objects and lists"],
])("the error %# names the file and the cause, and quotes no value", (text, cause) => {
  const parse = () => parseJsonFile(text, "f", { firstLine: 3 });
  expect(parse).toThrow(expect.objectContaining({ message: `cannot use f: ${cause}` }));
});

test("loose keys are the same in any spelling, except those that a user chooses", () => {
  const parse = (text: string) => () => parseJsonFile(text, "f", { isLoose: true });
  expect(parse('{"check_id":1,"CheckID":2}')).toThrow('"CheckID" is set twice, in line 1');
  expect(parse('{"Meta":[{"a":1,"A":2}]}')()).toEqual({ Meta: [{ a: 1, A: 2 }] });
});

test.each(["[1,]", "// a\n1"])("%j is not plain JSON", (text) => {
  expect(() => parseJsonFile(text, "f", { isPlain: true })).toThrow("invalid JSON in line 1");
});

test.each(['{"pass":"hunter2" "a":1}', '{pass:"hunter2"}', '{"pass":"hunter2"}x', '{"pass":"hunter2', '["hunter2",'])(
  "the error for %s has a position, and none of the text",
  (text) => {
    expect(() => parseJsonFile(text, "f")).toThrow(/^cannot use f: invalid JSON in line 1, column \d+: [a-z ]+$/);
  },
);

import { expect, test } from "vitest";
import { repeatedKey } from "./repeated-key.ts";

test.each([
  ['{"a":1,\n"b":{"a":1},\n"a":2}', { path: "a", lines: [1, 3] }],
  ['[{"n":[{"x":1},{"x":1,"\\u0078":2}]}]', { path: "n.x", lines: [1, 1] }],
  ['{"a":1, // "b":1\n"b" /* } */ :"//",\n"b":2}', { path: "b", lines: [2, 3] }],
  ['{"a":"\\"a\\":{","A":["a","a"],"b":{"a":1}}', undefined],
])("the repeated key in %j is %j", (text, repeated) => {
  expect(repeatedKey(text)).toEqual(repeated);
});

test("a loose search ignores case and underscores, except in maps of the user", () => {
  expect(repeatedKey('{"check_id":1,"CheckID":2}', { isLoose: true })?.path).toBe("CheckID");
  expect(repeatedKey('{"Meta":{"a":1,"A":2}}', { isLoose: true })).toBeUndefined();
});

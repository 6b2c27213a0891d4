import { expect, it } from "vitest";
import { LIMITS } from "../base/limits.ts";
import { KvPairsSchema, parsePairs } from "./schemas.ts";

const pairs = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, ""]));

it.each<[string, unknown, boolean]>([
  ["a pair", { color: "blue" }, true],
  ["an empty value", { color: "" }, true],
  ["the most pairs", pairs(LIMITS.keysPerWriteMax), true],
  ["too many pairs", pairs(LIMITS.keysPerWriteMax + 1), false],
  ["the longest key", { ["é".repeat(LIMITS.keyBytesMax / 2)]: "" }, true],
  ["a longer key", { ["é".repeat(LIMITS.keyBytesMax / 2 + 1)]: "" }, false],
  ["the longest value", { k: "v".repeat(LIMITS.valueBytesMax) }, true],
  ["a longer value", { k: "v".repeat(LIMITS.valueBytesMax + 1) }, false],
  ["no pair", {}, false],
  ["an empty key", { "": "blue" }, false],
  ["NUL in a key", { "a\u0000": "blue" }, false],
  ["half a surrogate pair", { color: "\ud800" }, false],
  ["a number", { color: 5 }, false],
  ["a list", ["color"], false],
  ["null", null, false],
  ["nothing", undefined, false],
])("the body of POST /api/v1/batch/set-keys and its schema agree about %s", (_name, body, isValid) => {
  expect(KvPairsSchema.safeParse(body).success).toBe(isValid);
  if (isValid) expect(parsePairs(body, {})).toEqual(Object.entries(body as object));
  else expect(() => parsePairs(body, {})).toThrow(/^invalid /);
});

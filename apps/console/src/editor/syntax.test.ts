import { expect, test } from "vitest";
import { detectFormat } from "../model/formats.ts";
import { findFault } from "./syntax.ts";

test.each([
  ["a.json", "", "JSON"],
  ["a.yml", "{}", "YAML"],
  ["a", "[1]", "JSON"],
  ["a", '{\n  "broken": ', "JSON"],
  ["shop/env", '{"A": "1"}', "JSON"],
  ["shop/env", "", "dotenv"],
  ["a", "# comment\n\nexport A_1=b: c", "dotenv"],
  ["a", "# comment\nname: a=b", "YAML"],
  ["a", "https://shop.invalid", "text"],
  ["a", "[section]\nname = 1", "text"],
  ["a", "{{ template }}", "text"],
])("the key %s with %j is %s", (key, text, format) => {
  expect(detectFormat(key, text)).toBe(format);
});

test.each([
  ["JSON", '{"a": [1, null]}', undefined],
  ["JSON", '{\n"a": 1,\n}', 3],
  ["JSON", "", 1],
  ["YAML", "a: {b: 1}\nb:\n  c: 1\n  c: 2", 4],
  ["YAML", "a: 1\n---\na: !custom 2", undefined],
  ["YAML", "a:\n\tb: 1", 2],
  ["dotenv", '# c\r\n\nexport A = "x\ny" # c\nB=\nC=it\'s\n', undefined],
  ["dotenv", 'A=1\nB= "open\nC=1', 2],
  ["text", "{", undefined],
] as const)("%s %j has its first fault in line %s", (format, text, line) => {
  expect(findFault(text, format)?.message).toEqual(line && expect.stringContaining(`in line ${line}:`));
});

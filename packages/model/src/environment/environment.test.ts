import { expect, test } from "vitest";
import { disputedLines, parseEnvironment } from "./environment.ts";

test.each([
  ["", {}],
  ['# note\nB="two words"\nexport A=1\n', { A: "1", B: "two words" }],
  ['A="x\ny" # note\r\n\r\nB=\r\nC = it\'s', { A: "x\ny", B: "", C: "it's" }],
  ['{"B":true,"A":1.5,"C":"x\\ny: 1.0"}', { A: "1.5", B: "true", C: "x\ny: 1.0" }],
  ['A="{\\"a\\":1}"', { A: '{"a":1}' }],
  ["A=\"a\\nb\\\\n\\d\"\nB='a\\n'\nC=`\"'`", { A: "a\nb\\n\\d", B: "a\\n", C: "\"'" }],
  ["A=p@ss#word\nB=#fff\nC=1 # note\nD= # note", { A: "p@ss#word", B: "#fff", C: "1", D: "" }],
  ["\uFEFFA=1", { A: "1" }],
  ['\uFEFF{"A":1}', { A: "1" }],
  ["A=$B=c\nA=$B=c", { A: "$B=c" }],
])("the value %j is an environment with sorted variables", (value, variables) => {
  expect(JSON.stringify(parseEnvironment(value))).toBe(JSON.stringify({ variables }));
});

test.each([
  ['{"A":"secret"', "invalid JSON in line 1"],
  ['["secret"]', "names of variables"],
  ['{"secret A":1}', "names of variables"],
  ['{"A":{"secret":1}}', "A must be a string"],
  ['{"A":null}', "A must be a string"],
  ['{"A":"secret\\u0000"}', "A contains a NUL"],
  ['{"A":"secret","A":"other"}', "set twice"],
  ['{"A":12345678901234567890}', "lose digits"],
  ['{"A":1.10}', "lose digits"],
  ["A=1\nPASS secret\nB=2", "line 2 does not have the form"],
  ['A="secret\nB=2', "quote in line 1 is never closed"],
  ['A=1\nB="a"secret', "line 2 has more text"],
  ["B='a'#secret", "line 1 has more text"],
  ["A=secret\nA=other", "A is set twice"],
  [Buffer.from("A=secret"), "bytes"],
])("the value %j is refused without a quotation", (value, problem) => {
  expect(parseEnvironment(value).problem).toContain(problem);
  expect(parseEnvironment(value).problem).not.toContain("secret");
});

test("a quoted value of a megabyte is read", () => {
  const value = "x".repeat(2 ** 20);
  expect(parseEnvironment(`A="${value}"`).variables).toEqual({ A: value });
});

test("a line that loaders read in different ways is named without its value", () => {
  expect(disputedLines("A=plain\r\nB=se$cret\r\nC='se$cret'")).toEqual([
    "line 2, B: some take $ for the start of another variable",
  ]);
  expect(disputedLines('{"B":"se$cret"}')).toEqual([]);
});

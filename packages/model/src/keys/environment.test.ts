import { expect, test } from "vitest";
import { editEnvironment, layeredVariables, parseEnvironment } from "./environment.ts";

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
  ['{"A":"secret"', "malformed JSON"],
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

test("a later layer overrides an earlier one", () => {
  expect(
    JSON.stringify(
      layeredVariables([
        { B: "1", C: "1" },
        { A: "2", B: "2" },
      ]),
    ),
  ).toBe('{"A":"2","B":"2","C":"1"}');
});

test("an edit keeps comments, order, and the form of an environment", () => {
  const edits = new Map(Object.entries({ B: "x y", A: undefined, N: "1", C: "3" }));
  expect(editEnvironment("# top\nexport B=1 # why\nA='a\nb' # gone\n\nC='3'", edits)).toBe(
    "# top\nexport B=\"x y\" # why\n\nC='3'\nN=1\n",
  );
  expect(editEnvironment('{"C":3,"A":1,"B":2}', edits)).toBe('{\n  "C": 3,\n  "B": "x y",\n  "N": "1"\n}\n');
});

test("every value of up to three awkward characters survives an edit, and so do the other variables", () => {
  const chars = ["", ...Array.from("an \t\n\r\"'`\\#=${\u00a0\u2028\uFEFF😀")];
  const values = new Set(chars.flatMap((a) => chars.flatMap((b) => chars.map((c) => a + b + c))));
  const texts = ["", "B=1\r", "A= # note\nB='\"'", "\uFEFFA='x\r\ny'\r\nB='\r\r\n'", "A=1\u00a0\nB=2\nA=1", '{"B":1}'];
  const wrong = texts.flatMap((text) =>
    [undefined, ...values].flatMap((A) => {
      const { variables } = parseEnvironment(editEnvironment(text, new Map([["A", A]])));
      const isRight = variables && variables["A"] === A && variables["B"] === parseEnvironment(text).variables!["B"];
      return isRight ? [] : { text, A };
    }),
  );
  expect(wrong.slice(0, 5)).toEqual([]);
});

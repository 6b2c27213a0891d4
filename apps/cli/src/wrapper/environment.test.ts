import { expect, test } from "vitest";
import { parseEnvironment } from "./environment.ts";

test.each([
  ["", {}],
  ['# note\nB="two words"\nexport A=1\n', { A: "1", B: "two words" }],
  ['A="x\ny" # note\r\n\r\nB=\r\nC = it\'s', { A: "x\ny", B: "", C: "it's" }],
  ['{"B":true,"A":1,"C":"x\\ny"}', { A: "1", B: "true", C: "x\ny" }],
])("the value %j is an environment with sorted variables", (value, variables) => {
  expect(JSON.stringify(parseEnvironment(value))).toBe(JSON.stringify({ variables }));
});

test.each([
  ['{"A":"secret"', "malformed JSON"],
  ['["secret"]', "malformed name"],
  ['{"secret A":1}', "malformed name"],
  ['{"A":{"secret":1}}', "invalid A"],
  ['{"A":null}', "invalid A"],
  ['{"A":"secret\\u0000"}', "invalid A"],
  ["A=1\nPASS secret\nB=2", "malformed line 2"],
  ['A="secret\nB=2', "malformed line 1"],
  [Buffer.from("A=secret"), "got bytes"],
])("the value %j is refused without a quotation", (value, problem) => {
  expect(parseEnvironment(value).problem).toContain(problem);
  expect(parseEnvironment(value).problem).not.toContain("secret");
});

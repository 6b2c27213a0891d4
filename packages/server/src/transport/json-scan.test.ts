import { expect, it } from "vitest";
import { JsonScan } from "./json-scan.ts";

const limits = { depthMax: 3, valuesMax: 6 };

/** Scans a text in two chunks. */
function take(text: string, cut: number): void {
  const scan = new JsonScan(limits);
  const bytes = Buffer.from(text);
  scan.take(bytes.subarray(0, cut));
  scan.take(bytes.subarray(cut));
}

it.each(["[[[1],2],3]", '{"a":{"b":["[[[[,,,,,,,{{{{"]}}', '["\\"[[[[[,,,,,,,","\\\\",[1]]'])(
  "the limits of a JSON body accept %s with any chunk boundary",
  (text) => {
    for (let cut = 0; cut <= text.length; cut++) expect(() => take(text, cut)).not.toThrow();
  },
);

it.each([
  ["[[[[", /more than 3 levels/],
  ['{"a":{"b":[{', /more than 3 levels/],
  ["[1,2,3,4,5,6,7", /more than 6 values/],
  ['["\\\\",{},{},{},{},{}', /more than 6 values/],
])("the limits of a JSON body reject %s with any chunk boundary", (text, message) => {
  for (let cut = 0; cut <= text.length; cut++) expect(() => take(text, cut)).toThrow(message);
});

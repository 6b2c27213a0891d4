import { describe, expect, it } from "vitest";
import { readJson } from "./json-text.ts";

describe("invalid JSON", () => {
  it.each<[string, string, string]>([
    ["a text without quotes", '{\n  "pass": hunter2\n}', "line 2, column 11"],
    ["a comma before the end", '[\n  {"a": 1},\n]', "line 3, column 1"],
    ["a comment", '// services\n{"a": 1}', "line 1, column 1"],
    ["two values without a comma", '{"pass":"hunter2" "a":1}', "line 1, column 19"],
    ["a name without quotes", '{pass:"hunter2"}', "line 1, column 2"],
    ["text after the end", '{"pass":"hunter2"}\nx', "line 2, column 1"],
    ["a misspelled keyword", "[trve]", "line 1, column 4"],
    ["an unterminated string", '{"pass":"hunter2', "line 1, column 17"],
    ["an incomplete object", '{"pass":"hunter2",', "line 1, column 19"],
    ["an incomplete list", "[1,", "unexpected end"],
    ["an empty text", "", "unexpected end"],
  ])("is reported by its position, without any of its text: %s (X11)", (_what, text, error) => {
    expect(readJson(text)).toEqual({ error });
  });

  it("is located in a large file", () => {
    const lines = Array.from({ length: 20_000 }, (_, at) => `{"a":${at}},`);
    expect(readJson(`[\n${lines.join("\n")}\noops]`)).toEqual({ error: "line 20002, column 1" });
  });
});

it("valid JSON returns its value", () => {
  expect(readJson('{"a":[1,null]}')).toEqual({ value: { a: [1, null] } });
});

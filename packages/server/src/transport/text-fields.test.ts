import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseTextFields } from "./text-fields.ts";

describe("parseTextFields", () => {
  it("returns the fields of JSON.parse, in order, for any object of texts and any white space", () => {
    // JSON has some control characters without an escape; these are left to JSON.parse.
    const text = fc.string({ unit: "binary" }).map((each) => each.replaceAll(/\p{Cc}/gu, "\n"));
    const texts = fc.dictionary(text, text, { minKeys: 1 });
    fc.assert(
      fc.property(texts, fc.constantFrom(0, 1, "\t", "\r\n"), (object, space) => {
        const json = JSON.stringify(object, null, space);
        expect(parseTextFields(json)?.entries).toEqual(Object.entries(JSON.parse(json)));
      }),
    );
  });

  it("returns nothing, or throws, for everything that is not an object of texts", () => {
    const object = fc.json().filter((json) => {
      const value: unknown = JSON.parse(json);
      const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
      return (
        !isObject || Object.values(value).length === 0 || Object.values(value).some((each) => typeof each !== "string")
      );
    });
    fc.assert(fc.property(object, (json) => parseTextFields(json) === undefined));
    for (const json of [
      "",
      "{",
      "{}",
      '{"a"}',
      '{"a":"b"',
      '{"a":"b",}',
      '{"a":"b"}}',
      '{"a":"b"} x',
      '{"a":"\n"}',
      "{'a':'b'}",
    ]) {
      expect([json, parseTextFields(json)]).toEqual([json, undefined]);
    }
    expect(() => parseTextFields('{"a":"\\x"}')).toThrow(SyntaxError);
  });

  it("returns the last value of a repeated name like JSON.parse, if it is put into a map", () => {
    expect(new Map(parseTextFields('{"a":"1","b":"2","a":"3"}')!.entries)).toEqual(
      new Map([
        ["a", "3"],
        ["b", "2"],
      ]),
    );
  });
});

import { LIMITS } from "@dister/types";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseHcl } from "./hcl.ts";

const parse = (text: string) => parseHcl(text, "f.hcl");

test.each([
  ["# a\n// b\n/* c\n */", {}],
  ['a = "b", c.d-e = true "f g" = false', { a: "b", "c.d-e": true, "f g": false }],
  ["a = [80, -1, 0x50, 010, 0.5, 1e+3,]", { a: [80, -1, 80, 8, 0.5, 1_000] }],
  ["a { b = 1 } a = { b = 2 }", { a: [{ b: 1 }, { b: 2 }] }],
  ["a = [{ b = 1 }, { c {} }]", { a: [{ b: 1 }, { c: [{}] }] }],
  ['key "a" b { c = 1 } key "" {}', { key: [{ a: [{ b: [{ c: 1 }] }] }, { "": [{}] }] }],
  [String.raw`a = "\"\\\n\t\x41\101\u00e9\U0001F600 # // $ $$"`, { a: '"\\\n\tAAé😀 # // $ $$' }],
  ['a = "echo $\u007BX:-"\\n"} \\n"', { a: 'echo $\u007BX:-"\\n"} \n' }],
  ['a = <<EOF\n "b"\n\\n\nEOF\nc = 1', { a: ' "b"\n\\n\n', c: 1 }],
  ["a = [<<-EOF\n    b\n  c\n  EOF\n]", { a: ["  b\nc\n"] }],
])("%j has Consul's meaning", (text, value) => {
  expect(parse(text)).toEqual(value);
});

test("the name __proto__ is a name like any other", () => {
  expect(JSON.stringify(parse('__proto__ "__proto__" { a = 1 }'))).toBe('{"__proto__":[{"__proto__":[{"a":1}]}]}');
});

test.each([
  ["a = 1\na = 2", '2: "a" is set twice'],
  ["a {}\na = [{}]", '2: "a" is set twice'],
  ["a = [{}]\na {}", '2: "a" is set twice'],
  ["a {\n b = 1\n", "3: expected a name, or }, but the file ends"],
  ["a = 1 }", "1: expected a name"],
  ["a\n", "2: expected = or {, but the file ends"],
  ["a: 1", '1: unexpected character ":"'],
  ["a = “secret”", '1: unexpected character "“"'],
  ["a = secret", "1: expected a value, such as a text in double quotes"],
  ["a = 10s", "1: expected a number, or a text in double quotes"],
  ["a = 10.0.0.1", "1: expected a number, or a text in double quotes"],
  ["a = 08", "1: expected a number, or a text in double quotes"],
  ['a = ["b" "c"]', "1: expected a comma, or ]"],
  ['a = "secret\nb = "c"', "1: a text is not closed"],
  ['a = "$\u007B"', "1: a text is not closed"],
  [String.raw`a = "C:\data"`, String.raw`1: unknown escape in a text. Write a backslash as \\`],
  ["a = <<EOF\nsecret", "1: a text is not closed by its marker"],
  ["a = 1 /* b", "1: a comment is not closed"],
])("%j is refused with its line, and without its values", (text, cause) => {
  const message = `cannot use f.hcl: invalid HCL in line ${cause}`;
  expect(() => parse(text)).toThrow(expect.objectContaining({ code: "DISTER_ERR_INVALID", message }));
});

test.each(["[", "{ a = ", "{ a b "])("a deep nesting of %j is refused", (level) => {
  expect(() => parse(`a = ${level.repeat(100_000)}`)).toThrow("more than 16 levels");
});

test("a text of the largest size is read, and a larger one is refused", () => {
  const blocks = "a{}\n".repeat(LIMITS.hclBytesMax / 4);
  expect(parse(blocks)["a"]).toHaveLength(LIMITS.hclBytesMax / 4);
  expect(() => parse(`${blocks} `)).toThrow("more than 1.0 MiB");
});

const quoted = (text: string): string => JSON.stringify(text).replaceAll("$", "\\x24");
const TEXT = fc.string({ unit: "grapheme" });
/** Values, each with a text that spells it. */
const { body: BODY } = fc.letrec<Record<"body" | "value", readonly [string, unknown]>>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(fc.integer(), fc.boolean()).map((one) => [String(one), one] as const),
    TEXT.map((one) => [quoted(one), one] as const),
    fc
      .array(tie("value"), { maxLength: 3 })
      .map((all) => [`[${all.map(([text]) => text).join()}]`, all.map(([, one]) => one)] as const),
    fc
      .array(tie("body"), { maxLength: 2 })
      .map((all) => [`[${all.map(([text]) => `{${text}}`).join()}]`, all.map(([, one]) => one)] as const),
  ),
  body: fc
    .tuple(
      fc.uniqueArray(fc.tuple(TEXT, tie("value")), { selector: ([name]) => name, maxLength: 3 }),
      fc.constantFrom(" ", ",", "\n", " # a\n", "/* } */"),
    )
    .map(([all, space]) => [
      all.map(([name, [text]]) => `${quoted(name)} = ${text}`).join(space),
      Object.fromEntries(all.map(([name, [, one]]) => [name, one])),
    ]),
}));

test("every value is read as it was written", () =>
  fc.assert(fc.property(BODY, ([text, value]) => void expect(parse(text)).toEqual(value))));

test("a damaged text is read or refused, and never causes another error", () => {
  const junk = fc.constantFrom(...'{}[]=,"\\$#/*<-.0ax\n'.split(""), "<<A\n", "\nA\n", "\\U", "\\u00", "\ud800", "");
  const damages = fc.array(fc.tuple(fc.nat(), fc.nat(3), junk), { minLength: 1 });
  const property = fc.property(BODY, damages, ([clean], edits) => {
    const text = edits.reduce((old, [place, cut, added]) => {
      const at = place % (old.length + 1);
      return old.slice(0, at) + added + old.slice(at + cut);
    }, clean);
    try {
      expect(parse(text)).toBeTypeOf("object");
    } catch (error) {
      expect(error).toMatchObject({ code: "DISTER_ERR_INVALID", message: expect.stringMatching(/in line \d+: /) });
    }
  });
  return fc.assert(property, { numRuns: 2_000 });
});

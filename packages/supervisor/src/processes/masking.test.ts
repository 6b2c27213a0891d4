import { inspect } from "node:util";
import { expect, test } from "vitest";
import { maskedLines, SEARCHED_CHARS_MAX } from "./masking.ts";

const VARIABLES = {
  RELEASE: "v18.0.1",
  COUNT: "4",
  DEBUG: "false",
  DB_PASS: "abc",
  REGION: "europe",
  BUCKET: "europe-private",
  DATABASE_URL: "postgres://shop:p%40ss@db.invalid/shop",
  DSN: "host=db password=tiger",
  PEM: "-----BEGIN-----\r\nMIIEvQIBADAN\r\n-----END-----",
  QUOTED: 'say "hi" & go',
  ESCAPED: 'abcd\\efg"hijk',
  BROKEN: "lone \ud800 surrogate",
};

test.each([
  ["the release and short values stay", "v18.0.1 has 4 workers: false", "v18.0.1 has 4 workers: false"],
  ["a short password is masked", "denied for abc", "denied for [DB_PASS]"],
  ["a value that contains another one is masked as a whole", "europe-private in europe", "[BUCKET] in [REGION]"],
  ["a password from a URL is masked in both spellings", "p%40ss p@ss", "[DATABASE_URL] [DATABASE_URL]"],
  ["a password from a connection string is masked", "bad password tiger", "bad password [DSN]"],
  ["one line of a value is masked", "  MIIEvQIBADAN", "  [PEM]"],
  ["a value in JSON is masked", JSON.stringify([VARIABLES.QUOTED, VARIABLES.PEM]), '["[QUOTED]","[PEM]"]'],
  ["a value in a logged object is masked", inspect([VARIABLES.ESCAPED]), "[ '[ESCAPED]' ]"],
  ["a value in a query is masked", `/?q=${encodeURIComponent(VARIABLES.QUOTED)}`, "/?q=[QUOTED]"],
  ["colors do not hide a value", "\x1b[31meur\x1b[0mope\r", "[REGION]"],
  ["a value is masked before the line is cut", `${"x".repeat(296)}europe`, `${"x".repeat(296)}[REG`],
])("%s", (_name, line, expected) => {
  expect(maskedLines([line], VARIABLES)).toEqual([expected]);
});

const SEALED = { ACCOUNT: '{"id":"a7f3k9x2m4q8"}', LOGIN: "correct-horse-staple!", CODE: "4711" };

test.each([
  ["a short sealed value is masked under any name", "code 4711", "code [CODE]"],
  ["one field of a sealed value is masked", "unknown id a7f3k9x2m4q8.", "unknown id [ACCOUNT]."],
  ["the start of a sealed value is masked", '"correct-ho"... is not valid JSON', '"[LOGIN]"... is not valid JSON'],
  ["a sealed value in hex is masked", Buffer.from(SEALED.LOGIN).toString("hex"), "[LOGIN]"],
  ["a sealed value in a logged Buffer is masked", inspect(Buffer.from(SEALED.LOGIN)), "<Buffer [LOGIN]>"],
  ["a sealed value in a header is masked", `Basic ${btoa(`shop:${SEALED.LOGIN}`)}`, "Basic c2hvcDpj[LOGIN]"],
])("%s", (_name, line, expected) => {
  expect(maskedLines([line], SEALED, Object.keys(SEALED))).toEqual([expected]);
});

test.for(["my_password", "PWD_DB", "SECRET_A", "TOKEN_A", "API_KEY", "CARD_PIN"])(
  "a value of %s is masked from three characters on",
  (name) => {
    expect(["ab", "abc"].map((value) => maskedLines([value], { [name]: value })[0])).toEqual(["ab", `[${name}]`]);
  },
);

test.for([
  ["KEY_COUNT is no secret", { KEY_COUNT: "100" }, "100", "100"],
  ["PING is no secret", { PING: "100" }, "100", "100"],
  ["a value that equals the release stays", { RELEASE: "v18.0.1", TAG: "v18.0.1" }, "v18.0.1", "v18.0.1"],
  ["each occurrence is masked", { A: "europe" }, "europe europe", "[A] [A]"],
  ["the spaces around a value do not hide it", { A: "  europe " }, "(europe)", "([A])"],
  ["a value of control characters masks no spaces", { A: "\x01".repeat(6) }, "a      b", "a      b"],
  ["a value with a tab is masked", { A: "one\ttwo" }, "one\ttwo", "[A]"],
  ["a password without a user is masked", { A: "redis://:abc@host" }, "abc", "[A]"],
  ["a password with an at sign is masked as a whole", { A: "redis://u:abc@def@host" }, "abc@def", "[A]"],
  ["a password from a URL is masked as it is written", { A: "redis://u:a%2fb@host" }, "a%2fb", "[A]"],
  ["a password of two characters stays", { A: "redis://u:ab@host" }, "ab", "ab"],
  [
    "all secrets of a query are masked",
    { A: "?PWD=aaa&secret=bbb;token=ccc key=ddd" },
    "aaa bbb ccc ddd",
    "[A] [A] [A] [A]",
  ],
] as const)("%s", ([, variables, line, expected]) => {
  expect(maskedLines([line], variables)).toEqual([expected]);
});

test.for(["", "a", "ab"])("a sealed value in Base64 is masked after the prefix %j", (prefix) => {
  expect(maskedLines([btoa(prefix + SEALED.LOGIN)], SEALED, ["LOGIN"])[0]).toMatch(/^.{0,4}\[LOGIN\].{0,4}$/);
});

test.for([
  ["the last eight characters of a sealed value are masked", "-staple!", "[LOGIN]"],
  ["seven characters of a sealed value stay", "staple!", "staple!"],
  [
    "a part of a sealed value is masked before the line is cut",
    `${"x".repeat(296)}correct-h`,
    `${"x".repeat(296)}[LOG`,
  ],
] as const)("%s", ([, line, expected]) => {
  expect(maskedLines([line], SEALED, ["LOGIN"])).toEqual([expected]);
});

test("a line of unfinished terminal escapes is masked in linear time", () => {
  const lines = Array.from({ length: 20 }, () => `europe ${"\x1b]".repeat(500_000)}`);
  expect(new Set(maskedLines(lines, VARIABLES))).toEqual(new Set(["[REGION]"]));
});

test("values that overlap are masked together", () => {
  expect(maskedLines(["abcdefghij"], { A: "abcdef", B: "efghij" })).toEqual(["[A]"]);
});

test("no part of a value stays visible, wherever a long line is cut", () => {
  const variables = { LOGIN: "top🔑secret-abc-value", DB_PASS: "abc" };
  const colored = "top🔑sec\x1b[31mret-\x1b(Babc\x1b]0;title\x1b\\-value";
  for (let kept = 0; kept <= colored.length; kept++) {
    const invisible = "\x1b[m".padStart(SEARCHED_CHARS_MAX - kept, "\x9b");
    expect(maskedLines([`${invisible}${colored} and more`], variables)[0]).toMatch(/^(?:\[LOGIN\])?$/);
  }
});

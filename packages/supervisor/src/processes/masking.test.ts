import { inspect } from "node:util";
import { expect, test } from "vitest";
import { maskedLines } from "./masking.ts";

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

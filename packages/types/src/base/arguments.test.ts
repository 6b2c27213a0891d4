import { expect, it } from "vitest";
import {
  checkArray,
  checkBoolean,
  checkBytes,
  checkFields,
  checkFunction,
  checkInteger,
  checkMethods,
  checkNumber,
  checkObject,
  checkOneOf,
  checkString,
} from "./arguments.ts";

it.each([
  [() => checkObject("options", null), "invalid options: got null, expected an object"],
  [
    () => checkObject("log", Promise.resolve()),
    "invalid log: got a promise (is an await missing?), expected an object",
  ],
  [
    () => checkFields("options", { prot: 1 }, ["port"]),
    'invalid options: got the field "prot", expected only the fields port. Did you mean port?',
  ],
  [() => checkMethods("clock", {}, ["nowMs"]), "invalid clock.nowMs: got undefined, expected a function"],
  [() => checkInteger("index", 1.5), "invalid index: got 1.5, expected an integer of at least 0"],
  [() => checkInteger("port", 70_000, 0, 65_535), "invalid port: got 70000, expected an integer from 0 to 65535"],
  [() => checkNumber("timeoutMs", Number.NaN), "invalid timeoutMs: got NaN, expected a number of at least 0"],
  [() => checkString("name", ""), "invalid name: got an empty string, expected a string of at least length 1"],
  [
    () => checkBytes("payload", "secret"),
    "invalid payload: got a string of length 6, expected a Uint8Array or a Buffer",
  ],
  [() => checkBytes("id", new Uint8Array(3), 16), "invalid id: got 3 bytes, expected 16 bytes"],
  [() => checkBoolean("alive", 1), "invalid alive: got 1, expected true or false"],
  [() => checkFunction("apply", Symbol()), "invalid apply: got a symbol, expected a function"],
  [() => checkArray("entries", 1n), "invalid entries: got the bigint 1, expected an array"],
  [() => checkOneOf("policy", "fast", ["hash"]), 'invalid policy: got "fast", expected one of hash'],
])("a wrong argument is refused with its field, its value, and what is expected (%#)", (check, message) => {
  expect(check).toThrow(expect.objectContaining({ code: "DISTER_ERR_INVALID", message }));
});

it("the limits of a range are accepted", () => {
  expect(() => checkInteger("port", 0, 0, 1)).not.toThrow();
  expect(() => checkNumber("share", 1, 0, 1)).not.toThrow();
  expect(() => checkString("prefix", "", 0)).not.toThrow();
  expect(() => checkBytes("payload", Buffer.alloc(0))).not.toThrow();
});

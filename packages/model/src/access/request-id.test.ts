import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { opaqueRequestId, parseRequestId, RequestNumbers } from "./request-id.ts";

test("only <session>~<number>~<lowest open number> is a numbered id", () => {
  expect(parseRequestId("a~b~12~9")).toEqual({ session: "a~b", number: 12, openFrom: 9 });
  for (const id of ["a", "a~1", "a~0~0", "a~1~2", "a~01~1", "a~1~1 ", "~1~1", "a~1~", `a~${2 ** 53}~1`]) {
    expect(parseRequestId(id)).toEqual({ session: id, number: 0, openFrom: 0 });
  }
});

test("the lowest open number passes settled requests, in any order", () => {
  const numbers = new RequestNumbers("s");
  const first = numbers.open();
  const second = numbers.open();
  const third = numbers.open();
  expect([first, second, third].map(({ id }) => id)).toEqual(["s~1~1", "s~2~1", "s~3~1"]);
  numbers.settle(second, true);
  expect(numbers.open().id).toBe("s~4~1");
  numbers.settle(first, true);
  expect(numbers.open().id).toBe("s~5~3");
});

test("a slow request does not retain the outcomes of many later ones", () => {
  const numbers = new RequestNumbers("s");
  const slow = numbers.open();
  for (let count = 0; count < LIMITS.requestsOpenMax; count++) numbers.settle(numbers.open(), true);
  const { session, number, openFrom } = parseRequestId(numbers.open().id);
  expect(session).toBe("s.1");
  expect(openFrom).toBe(number);
  numbers.settle(slow, true);
});

test("an unknown outcome remains open, and later requests have a new session", () => {
  const numbers = new RequestNumbers("s");
  const lost = numbers.open();
  const other = numbers.open();
  numbers.settle(lost, false);
  numbers.settle(other, false);
  expect([numbers.open().id, numbers.open().id]).toEqual(["s.1~1~1", "s.1~2~1"]);
});

test("a caller's keys get different ids without a number", () => {
  const keys = ["a", "a~", "a~~", "a~1", "a~1~1", "a~1~1~", "a~2~1"];
  const ids = keys.map(opaqueRequestId);
  expect(new Set(ids).size).toBe(keys.length);
  for (const id of ids) expect(parseRequestId(id)).toEqual({ session: id, number: 0, openFrom: 0 });
});

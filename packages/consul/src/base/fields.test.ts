import { expect, it } from "vitest";
import { Fields, parseJson } from "./fields.ts";
import { assertKnownFields } from "./known-fields.ts";

it.each([
  ["levels", '{"Check":'.repeat(10_000)],
  ["values", `[${"{},".repeat(10_000)}`],
])("a body with too many %s is refused before it is parsed", (what, text) => {
  expect(() => parseJson(text)).toThrow(new RegExp(`more than \\d+ ${what}`));
});

it("an error shows only the start of a long field name", () => {
  const fields = new Fields({ Check: { ["x".repeat(100_000)]: 1 } });
  expect(() => assertKnownFields(fields, "service")).toThrow(/^Check\.x{200} is not supported/);
});

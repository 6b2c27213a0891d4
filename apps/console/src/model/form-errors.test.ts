import { invalidFile } from "@dister/model/text";
import { DisterError } from "@dister/types";
import { expect, test } from "vitest";
import { formError } from "./form-errors.ts";

const invalid = (field: string) => new DisterError("DISTER_ERR_INVALID", { field, got: "1", allowed: "2" });
const FIELDS = [
  { label: "Check", names: ["checks"] },
  { label: "Path (optional)", names: ["url"] },
  { label: "Days", names: ["ttlMs"], advice: "Enter days." },
];

test.each([
  ['0.instances.0.checks.0.url (service "a.checks")', "Path: got 1, expected 2.", 1],
  ["0.instances.0.checks.0.type", "Check: got 1, expected 2.", 0],
  ["ttlMs", "Days: Enter days.", 2],
])("an error at %s names the label of its field", (path, text, at) => {
  expect(formError(invalid(path), FIELDS)).toEqual({ text, at });
});

test.each([
  ['0.instances.1.checks.0.url (service "web")', 'Instance 2, check 1, "url"'],
  ["1.name", 'Service 2, "name"'],
  ["0", "The input"],
  ["body", "The input"],
])("an error at %s in JSON counts from 1", (path, place) => {
  expect(formError(invalid(path), [])).toEqual({ text: `${place}: got 1, expected 2.` });
});

test("an error that concerns no value keeps its message", () => {
  expect(formError(new Error("no leader"), FIELDS)).toEqual({ text: "no leader" });
});

test("an error of a text that cannot be parsed keeps its message", () => {
  const error = invalidFile("the definition", "invalid JSON in line 2");
  expect(formError(error, FIELDS)).toEqual({ text: "cannot use the definition: invalid JSON in line 2" });
});

import { expect, test } from "vitest";
import { releaseProblem } from "./release-names.ts";

test("the name of a release can become neither an option nor code in a shell", () => {
  const names = ["release/1.2+3", "--force", "../a", "a b", "a;b", "a$b", "a\n", ""];
  expect(names.filter((name) => releaseProblem(name) === undefined)).toEqual(["release/1.2+3"]);
});

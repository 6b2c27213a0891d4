import { expect, test } from "vitest";
import { printable } from "./table.ts";

test.each(["##[error]x", "a ###[group]", "##vso[task.setvariable variable=a]b", "##teamcity[buildStop]"])(
  "a pipeline finds no command in the printed line %s",
  (line) => {
    expect(printable(line)).not.toMatch(/##\w*\[/);
  },
);

test("a heading of Markdown is printed as it is", () => {
  expect(printable("## [1.0] fixes")).toBe("## [1.0] fixes");
});

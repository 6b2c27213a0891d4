import { expect, test } from "vitest";
import { displayLength, printable, shortened } from "./table.ts";

test.each(["##[error]x", "a ###[group]", "##vso[task.setvariable variable=a]b", "##teamcity[buildStop]"])(
  "a pipeline finds no command in the printed line %s",
  (line) => {
    expect(printable(line)).not.toMatch(/##\w*\[/);
  },
);

test("a heading of Markdown is printed as it is", () => {
  expect(printable("## [1.0] fixes")).toBe("## [1.0] fixes");
});

test.each(["", "abc", "a😀b😀", "😀\ud83d", "\ude00a"])("the text %j is measured and cut by code points", (text) => {
  const points = Array.from(text);
  expect(displayLength(text)).toBe(points.length);
  for (const count of [0, 1, 2, 3, 4, 5])
    expect(shortened(text, count)).toBe(count < points.length ? `${points.slice(0, count).join("")}…` : text);
});

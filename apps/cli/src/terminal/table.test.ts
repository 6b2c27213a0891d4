import { expect, test } from "vitest";
import { displayLength, formatTable, printable, shortened } from "./table.ts";

test.each(["##[error]x", "a ###[group]", "##vso[task.setvariable variable=a]b", "##teamcity[buildStop]"])(
  "a pipeline finds no command in the printed line %s",
  (line) => {
    expect(printable(line)).not.toMatch(/##\w*\[/);
  },
);

test("a heading of Markdown is printed as it is", () => {
  expect(printable("## [1.0] fixes")).toBe("## [1.0] fixes");
});

test.each(["", "abc", "a😀b😀", "😀\ud83d", "\ude00a"])("the text %j is cut by code points", (text) => {
  const points = Array.from(text);
  for (const count of [0, 1, 2, 3, 4, 5])
    expect(shortened(text, count)).toBe(count < points.length ? `${points.slice(0, count).join("")}…` : text);
});

test.each([
  ["", 0],
  ["abc", 3],
  ["сервис", 6],
  ["設定/キー", 9],
  ["ｶﾞｷ", 3],
  ["が".normalize("NFD"), 2],
  ["한글".normalize("NFD"), 4],
  ["e\u0301", 1],
  ["a😀b", 4],
  ["\ude00a", 2],
])("the text %j fills %i cells", (text, cells) => {
  expect(displayLength(text)).toBe(cells);
});

test("wide characters do not shift the columns of a table", () => {
  const rows = [
    ["設定", "一", "x"],
    ["abc", "100", "y"],
  ];
  expect(formatTable([{ title: "K" }, { title: "N", align: "right" }, { title: "V" }], rows).split("\n")).toEqual([
    "K       N  V",
    "設定   一  x",
    "abc   100  y",
  ]);
});

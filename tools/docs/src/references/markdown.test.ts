import { expect, test } from "vitest";
import { code, prose, table } from "./markdown.ts";

test("a description contains no markup for HTML or Vue outside of its code", () => {
  expect(prose("<name> {{a}} `<b>*` --dry-run $PORT")).toBe("\\<name> \\{\\{a\\}\\} `<b>*` `--dry-run` `$PORT`");
});

test("code can contain backticks", () => {
  expect(code("run `a`")).toBe("`` run `a` ``");
});

test("a table escapes its separator, and has no empty column", () => {
  expect(table(["a", "b", "c"], [["1|2", "", "3"]])).toBe("| a | c |\n| --- | --- |\n| 1\\|2 | 3 |");
});

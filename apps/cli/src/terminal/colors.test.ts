import { expect, test } from "vitest";
import { colored } from "./colors.ts";

test("states have colors on a terminal, but not in a pipe or with NO_COLOR", () => {
  const row = "dead-letters  critical";
  const write = () => true;
  const env = { TERM: "xterm" };
  expect(colored(row, { write, isTTY: true }, env)).toBe("dead-letters  \u001b[31mcritical\u001b[39m");
  expect([colored(row, { write }, env), colored(row, { write, isTTY: true }, { ...env, NO_COLOR: "1" })]).toEqual([
    row,
    row,
  ]);
});

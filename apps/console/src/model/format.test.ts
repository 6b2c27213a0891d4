import { commandLine } from "@dister/model/text";
import { expect, test } from "vitest";
import { splitAtCode } from "./format.ts";

test.each(["web", "a`b`c", "it's`", "a\\", "\\'`"])("a command with the argument %s is one piece of code", (name) => {
  const command = commandLine("service rm", name);
  expect(splitAtCode(`It's down. Run \`${command}\`, or \`x\`.`)).toEqual([
    "It's down. Run ",
    command,
    ", or ",
    "x",
    ".",
  ]);
});

test("a message with an unpaired backtick stays as it is", () => {
  expect(splitAtCode("Deleted a`b")).toEqual(["Deleted a`b"]);
});

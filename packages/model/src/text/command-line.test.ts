import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { commandLine } from "./command-line.ts";

test("a shell passes on the arguments of a command line unchanged", () => {
  const args = ["--api", "it's $(id) `id`;\n*", "", "~"];
  const script = `dister() { printf '%s|' "$@"; }; ${commandLine("kv", ...args)}`;
  expect(execFileSync("sh", ["-c", script], { encoding: "utf8" })).toBe(`kv|--|${args.join("|")}|`);
});

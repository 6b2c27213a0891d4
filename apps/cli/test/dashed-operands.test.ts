// A value that looks like --help or --version never makes a command succeed without doing its work.
import type { Command } from "commander";
import { expect, test } from "vitest";
import { run } from "../src/index.ts";
import { buildProgram } from "../src/program.ts";
import { Capture } from "./capture.ts";
import { noSession } from "./no-session.ts";

function pathsWithOperands({ commands }: Command): string[] {
  return commands.flatMap((command) => [
    ...(command.registeredArguments.length > 0 ? [command.name()] : []),
    ...pathsWithOperands(command).map((path) => `${command.name()} ${path}`),
  ]);
}

// `addkv` stores such a value.
const PATHS = pathsWithOperands(buildProgram(noSession, () => {})).filter((path) => path !== "addkv");

test.each(PATHS)("%s with an operand and -h or --version is wrong usage", async (path) => {
  for (const flag of ["-h", "--version"]) {
    const io = new Capture({});
    expect([await run([...path.split(" "), "operand", flag], io), io.out]).toEqual([2, ""]);
    expect(io.err).toContain("Put -- before a value that starts with a dash");
  }
});

test("a person who adds --help to a complete command still sees the help", async () => {
  const io = new Capture({});
  await run(["kv", "put", "color", "blue", "--help"], io);
  expect(io.err).toContain("Usage: dister kv put");
});

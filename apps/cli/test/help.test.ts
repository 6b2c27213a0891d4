import type { Command } from "commander";
import { describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { buildProgram } from "../src/program.ts";
import { Capture } from "./capture.ts";
import { noSession } from "./no-session.ts";

/** Commands that do something themselves, with the names that lead to them. */
function leaves(command: Command, path: readonly string[] = []): (readonly string[])[] {
  if (command.commands.length === 0) return [path];
  const below = command.commands.flatMap((one) => leaves(one, [...path, one.name()]));
  return command.registeredArguments.length > 0 ? [path, ...below] : below;
}

/** Arguments of a command line as a shell splits them, up to a pipe or a redirection. */
function wordsOf(line: string): string[] {
  const words = [...line.matchAll(/'([^']*)'|"([^"]*)"|(\S+)/g)].map(([, a, b, c]) => a ?? b ?? c ?? "");
  const end = words.findIndex((word) => /^[|<>]$/.test(word));
  return end === -1 ? words : words.slice(0, end);
}

const program = buildProgram(noSession, () => {});

/** Rejects a wrong command line, and does nothing for a valid one. */
function onlyParsing(): Command {
  const parsing = buildProgram(noSession, (root) => root.exitOverride());
  const disable = (command: Command): void => {
    if (command.commands.length === 0 || command.registeredArguments.length > 0) command.action(() => {});
    command.commands.forEach(disable);
  };
  disable(parsing);
  return parsing;
}

describe("the help of", () => {
  test.each(leaves(program).map((path) => [path.join(" ")]))("%s has valid examples", async (path) => {
    const io = new Capture();
    expect(await run([...path.split(" "), "--help"], io)).toBe(0);
    const [, examples = ""] = io.out.split("\nExamples:\n");
    const lines = examples.trimEnd().split("\n");
    expect(lines.length).toBeGreaterThan(0);
    for (const line of lines) {
      expect(line).toContain(`dister ${path}`);
      const [, command = ""] = /(dister .*?)\)?$/.exec(line) ?? [];
      await onlyParsing().parseAsync(wordsOf(command).slice(1), { from: "user" });
    }
  });
});

test("no line of any help is wider than 100 columns", async () => {
  const io = new Capture();
  const paths = new Set(leaves(program).flatMap((path) => [path[0]!, path.join(" ")]));
  await run(["--help"], io);
  for (const path of paths) await run(["help", ...path.split(" ")], io);
  expect(io.out.split("\n").filter((line) => line.length > 100)).toEqual([]);
});

function allCommands(command: Command): Command[] {
  return [command, ...command.commands.flatMap(allCommands)];
}

test("every option for a time takes a duration with a unit, and no bare number", () => {
  const options = allCommands(program).flatMap((command) => command.options.filter(({ required }) => required));
  const times = options.filter(({ flags, description }) =>
    /duration|ttl|wait|timeout|interval|\bms\b|seconds|^\S+ \S+ Time /i.test(`${flags} ${description}`),
  );
  expect(times.length).toBeGreaterThan(6);
  for (const option of times) {
    expect(option.flags).toMatch(/ <duration>$/);
    expect(option.parseArg?.("10s", undefined), option.flags).toBe(10_000);
    expect(() => option.parseArg?.("10000", undefined), option.flags).toThrow("such as 10000s or 10000ms");
  }
});

/** Commands on stopped nodes pass unknown options on to disterd. */
const WITHOUT_OWN_USAGE = ["help", "recover", "node reset", "token reset", "snapshot restore"];

test.each(
  leaves(program)
    .map((path) => path.join(" "))
    .filter((path) => !WITHOUT_OWN_USAGE.includes(path)),
)("wrong usage of %s points to its help", async (path) => {
  const io = new Capture();
  expect(await run([...path.split(" "), "--no-such-option"], io)).toBe(2);
  expect(io.err).toContain(`Run "dister help ${path}" for`);
});

/** Their last argument is a list of one kind of thing, a command line, or the flags of disterd, which refuses other words. */
const WITH_LISTS = [
  ...["kv purge", "kv rm", "node add", "node rm", "token create", "role add", "role set", "rollout route", "invite"],
  ...["deploy", "env set", "env unset", "scale", "keypair export", "exec"],
  ...["run", "lock", "elect", "help"],
  ...["recover", "node reset", "token reset", "snapshot restore"],
];

test("every other command refuses a surplus argument", { tags: "slow" }, async () => {
  const accepting: string[] = [];
  for (const path of leaves(program)) {
    const io = new Capture();
    await run([...path, "--help"], io);
    const [, example = ""] = /\nExamples:\n.*?(dister .*?)\)?\n/.exec(io.out) ?? [];
    const parsing = onlyParsing();
    for (const command of allCommands(parsing)) command.configureOutput({ writeErr: () => {} });
    const error = await parsing
      .parseAsync([...wordsOf(example).slice(1), "a:1", "b:2", "c:3"], { from: "user" })
      .catch((thrown: unknown) => thrown);
    if (!String(error).includes("too many arguments")) accepting.push(path.join(" "));
  }
  expect(accepting.sort()).toEqual(WITH_LISTS.toSorted());
});

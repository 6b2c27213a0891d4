// No option drops a value: an option that is given twice keeps both values, or is refused.
import { type Command, CommanderError, type Option } from "commander";
import { expect, test } from "vitest";
import { buildProgram } from "../src/program.ts";
import { noSession } from "./no-session.ts";

/** Pairs of values. Each option accepts at least one of the pairs. */
const SAMPLES = [
  ["a", "b"],
  ["3", "4"],
  ["2000", "3000"],
  ["401", "429"],
  ["10s", "20s"],
  ["500M", "2G"],
  ["/a", "/b"],
  ["A", "B"],
  ["a=1", "b=2"],
  ["a: 1", "b: 2"],
  ["10.0.0.1", "10.0.0.2"],
  ["SIGINT", "SIGTERM"],
  ["leases=1", "bytes=2"],
] as const;

function optionsOf(command: Command, path: string): [name: string, command: Command, option: Option][] {
  const own = command.options.filter(({ required, optional }) => required || optional);
  return [
    ...own.map((option): [string, Command, Option] => [`${path} ${option.long}`, command, option]),
    ...command.commands.flatMap((one) => optionsOf(one, `${path} ${one.name()}`)),
  ];
}

function accepts({ parseArg }: Option, value: string): boolean {
  try {
    parseArg?.(value, undefined);
    return true;
  } catch {
    return false;
  }
}

test("every option that is given twice keeps both values, or is refused", () => {
  const program = buildProgram(noSession, (root) => root.exitOverride().configureOutput({ outputError() {} }));
  const dropping = optionsOf(program, "dister").filter(([name, command, option]) => {
    const values = option.argChoices ?? SAMPLES.find((pair) => pair.every((value) => accepts(option, value)));
    expect(values, `${name} accepts none of the samples`).toBeDefined();
    const [first, second] = values as readonly [string, string];
    try {
      command.parseOptions([option.long!, first, option.long!, second]);
    } catch (error) {
      return !(error instanceof CommanderError && error.message.includes("is given twice"));
    }
    const kept: unknown = command.getOptionValue(option.attributeName());
    return typeof kept !== "object" || Object.keys(kept!).length < 2;
  });
  expect(dropping.map(([name]) => name)).toEqual([]);
});

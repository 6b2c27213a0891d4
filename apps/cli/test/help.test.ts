import { spawnSync } from "node:child_process";
import type { Command } from "commander";
import { describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { buildProgram } from "../src/program.ts";
import { Capture } from "./capture.ts";
import { noSession } from "./no-session.ts";

/** Commands without subcommands, with the names that lead to them. */
function leaves(command: Command, path: readonly string[] = []): (readonly string[])[] {
  if (command.commands.length === 0) return [path];
  return command.commands.flatMap((one) => leaves(one, [...path, one.name()]));
}

/** Arguments of a command line as a shell splits them, up to a pipe or a redirection. */
function wordsOf(line: string): string[] {
  const words = [...line.matchAll(/'([^']*)'|"([^"]*)"|(\S+)/g)].map(([, a, b, c]) => a ?? b ?? c ?? "");
  const end = words.findIndex((word) => /^[|>]$/.test(word));
  return end === -1 ? words : words.slice(0, end);
}

const program = buildProgram(noSession, () => {});

/** Rejects a wrong command line, and does nothing for a valid one. */
function onlyParsing(): Command {
  const parsing = buildProgram(noSession, (root) => root.exitOverride());
  const disable = (command: Command): void => {
    if (command.commands.length === 0) command.action(() => {});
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

const hasBash = process.platform !== "win32" && spawnSync("bash", ["--version"]).status === 0;

describe("completion", () => {
  test.runIf(hasBash).each([
    ["k", "kv kvs"],
    ["kv p", "put"],
    ["--json kv rm", "rm"],
    ["--api http://127.0.0.1:1 kv del --p", "--prefix"],
    ["balance web --policy ", "weighted round-robin hash latency first"],
    ["completion ", "bash zsh fish"],
    ["kv put a --file ", ""],
    ["lock a -- k", ""],
  ])("bash completes %j with %j", async (line, expected) => {
    const io = new Capture();
    expect(await run(["completion", "bash"], io)).toBe(0);
    const test = `COMP_WORDS=(dister "$@"); COMP_CWORD=$#; _dister; echo "\${COMPREPLY[*]}"`;
    const args = ["--norc", "-c", `${io.out}\n${test}`, "bash", ...line.split(" ")];
    const { stdout, stderr } = spawnSync("bash", args, { encoding: "utf8" });
    expect([stdout, stderr]).toEqual([`${expected}\n`, ""]);
  });

  test.each(["zsh", "fish"])("%s gets every command", async (shell) => {
    const io = new Capture();
    expect(await run(["completion", shell], io)).toBe(0);
    expect(leaves(program).filter((path) => !io.out.includes(path.join(" ")))).toEqual([]);
  });
});

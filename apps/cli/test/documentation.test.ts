import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { expect, test } from "vitest";
import { buildProgram } from "../src/program.ts";
import { noSession } from "./no-session.ts";

const ROOT = join(import.meta.dirname, "../../..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

const program = buildProgram(noSession, () => {});
const optionsOf = (command: Command): string[] => command.options.map(({ long }) => long!);

/** Flags with capitals, and `--cfg`, are those of the daemon. */
function isCommandLine(line: string): boolean {
  const words = line.split(" -- ")[0]!.split(/ +/);
  // The executable handles this word before the command line sees it.
  if (words[0] === "disterd") return true;
  const below = (parent: Command, word?: string) =>
    parent.commands.find((one) => [one.name(), ...one.aliases()].includes(word ?? ""));
  const first = below(program, words[0]);
  if (first === undefined) return false;
  const second = below(first, words[1]);
  // This group also takes a name in place of a command.
  const isShort = first.name() === "lock";
  if (second === undefined && first.commands.length > 0 && words.length > 1 && !isShort) return false;
  const known = [program, first, ...(second === undefined ? first.commands : [second])].flatMap(optionsOf);
  return words.every((word) => !/^--[a-z]/.test(word) || [...known, "--cfg"].includes(word.split("=")[0]!));
}

test("every command line in a guide has a command and options that exist", () => {
  const pages = globSync(["README.md", "apps/cli/README.md", "docs/{guides,reference,deploys}/*.md"], { cwd: ROOT });
  const lines = pages.flatMap((page) => {
    const code = read(page).match(/```sh\n.*?```|`dister [^`\n]+`/gs) ?? [];
    return [...code.join("\n").matchAll(/(?:^|`|npx |[|&] )dister ([a-z][^`|&#;>()\\\n]*)/gm)].map(([, line]) =>
      line!.trim(),
    );
  });
  expect(lines).toContain("kv history shop/prod.env --show-values");
  expect(["kv lsit", "kv get a --yes", "stats"].filter(isCommandLine)).toEqual([]);
  expect(lines.filter((line) => !isCommandLine(line))).toEqual([]);
});

// Lints the scripts that the product runs or prints. Those in JavaScript are a part of `pnpm lint`.

import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { extname, join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../src/staged.ts";

const LINTERS: Readonly<Record<string, readonly [string, ...string[]]>> = {
  ".sh": ["shellcheck"],
  ".bash": ["shellcheck"],
  ".zsh": ["zsh", "--no-exec"],
  ".fish": ["fish", "--no-execute"],
};
/** The option with which an interpreter takes a script, followed by a string of several words. */
const INLINE_SCRIPT = /"(?:-c|-e|--eval)", ["'`][^"'` ]* /;

const scripts = globSync("{apps,packages}/*/src/**/scripts/*", { cwd: ROOT });

test.for(scripts.filter((path) => !/\.(?:ts|cjs)$/.test(path)))("%s passes its linter", (path, { skip }) => {
  const [linter, ...options] = LINTERS[extname(path)]!;
  const { error, status, stdout, stderr } = spawnSync(linter, [...options, path], { cwd: ROOT, encoding: "utf8" });
  skip(error !== undefined, `${linter} is not installed`);
  expect(status, stdout + stderr).toBe(0);
});

test("no source file passes a string literal to an interpreter as its script", () => {
  const sources = globSync("{apps,packages}/*/src/**/*.ts", { cwd: ROOT }).filter((path) => !path.endsWith(".test.ts"));
  expect(sources.filter((path) => INLINE_SCRIPT.test(readFileSync(join(ROOT, path), "utf8")))).toEqual([]);
});

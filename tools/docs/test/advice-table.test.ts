import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const DIRECTORY = join(import.meta.dirname, "../../../docs/internals");
const read = (path: string): string => readFileSync(join(DIRECTORY, path), "utf8");

const rows = read("advice.md")
  .split("\n")
  .filter((line) => /^\| (?!problem |--- )/.test(line))
  .map((line) => line.split(" | "))
  .map(([problem = "", , tests = ""]) => ({ problem: problem.slice(2), tests }));

it.each(rows)("the advice for $problem names tests that exist, or says that there is none", ({ tests }) => {
  const links = [...tests.matchAll(/\[([^[\]]+)\]\(([^()]+\.test\.ts)\)/g)];
  if (links.length === 0) expect(tests).toMatch(/^By hand/);
  for (const [, words, path] of links) expect(read(path!).includes(words!), `${path}: ${words}`).toBe(true);
});

it("no message spells a command as only disterd does", () => {
  const sources = globSync("../../{apps,packages}/*/src/**/*.ts", { cwd: DIRECTORY });
  expect(sources).not.toEqual([]);
  expect(sources.filter((path) => /disterd (reset|recover|restore|token-reset)/.test(read(path)))).toEqual([]);
});

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { EXAMPLES, start } from "../programs.ts";

const files = readdirSync(EXAMPLES).filter((file) => /^\d\d-.*\.mjs$/.test(file));
const read = (file: string): string => readFileSync(join(EXAMPLES, file), "utf8");

it("examples/README.md lists every example", () => {
  const listed = [...read("README.md").matchAll(/`(\d\d-[\w-]+\.mjs)` *\|/g)].map(([, file]) => file);
  expect(listed).toEqual(files);
});

it.each(files)("%s prints its expected output", async (file) => {
  const expected = [...read(file).matchAll(/^\/\/ prints: (.*)$/gm)].map(([, line]) => line);
  const { code, stdout, stderr } = await start([process.execPath, join(EXAMPLES, file)]).ended;
  expect(code, stderr).toBe(0);
  expect(stdout.trimEnd().split("\n")).toEqual(expected);
});

import { existsSync, globSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { expect, it } from "vitest";
import { ROOT } from "../src/staged.ts";

const { scripts } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as { scripts: Record<string, string> };

it.each(Object.entries(scripts))("the script %s of the repository runs files that exist", (_name, script) => {
  const files = script.match(/[\w./-]+\.(?:ts|mjs)\b/g) ?? [];
  expect(files.filter((file) => !existsSync(join(ROOT, file)))).toEqual([]);
});

it("no script runs turbo directly, which would leave its telemetry on", () => {
  expect(Object.values(scripts).filter((script) => script.includes("turbo "))).toEqual([]);
});

const directoriesWithTests = globSync("{packages,apps,tools}/*/package.json", { cwd: ROOT })
  .map((manifest) => dirname(manifest))
  .filter((directory) => globSync("{src,test}/**/*.test.ts", { cwd: join(ROOT, directory) }).length > 0);

// `tools/pnpm.mjs` brings the right Node.js and pnpm, and installs the dependencies, so the script needs only npm.
it.each(directoriesWithTests)("npm test in %s runs the tests of that package through the toolchain", (directory) => {
  const manifest = JSON.parse(readFileSync(join(ROOT, directory, "package.json"), "utf8"));
  const project = basename(directory) === "console" ? "unit:console" : "unit";
  const expected = `node ../../tools/pnpm.mjs exec vitest run --root ../.. --project ${project}`;
  expect(manifest.scripts?.test).toBe(expected);
});

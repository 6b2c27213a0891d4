// A project with the packed client, the programs of other people, and the files of the section "Frameworks" of the guide.

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, inject } from "vitest";
import { run } from "../../src/run.ts";
import { ROOT } from "../../src/staged.ts";

const guide = readFileSync(join(ROOT, "docs/guides/applications.md"), "utf8").split("\n## Frameworks\n")[1]!;

/** The blocks of the guide, by the file name in their first line. */
export const RECIPES: Readonly<Record<string, string>> = Object.fromEntries(
  [...guide.matchAll(/^```\w+\n\/\/ (\S+)\n([\s\S]*?)^```/gm)].map(([, name, text]) => [name!, text!]),
);

/** Installs the client and these packages into a directory that lasts as long as the test file, and returns the directory. */
export async function installProject(libraries: readonly string[]): Promise<string> {
  const project = mkdtempSync(join(tmpdir(), "dister-hosts-"));
  afterAll(() => rmSync(project, { recursive: true, force: true, maxRetries: 5 }));
  const tarballs = inject("released").tarballs.filter((path) => path.includes("dister-client-"));
  writeFileSync(join(project, "package.json"), '{ "private": true }\n');
  await run("npm", ["install", "--no-audit", "--no-fund", "--prefer-offline", ...tarballs, ...libraries], project);
  return project;
}

/** Writes the recipes, and further files that can replace them, into a new directory of the project. Returns that directory. */
export function writeRecipes(project: string, files: Readonly<Record<string, string>> = {}): string {
  const directory = mkdtempSync(join(project, "shop-"));
  for (const [name, text] of Object.entries({ ...RECIPES, ...files })) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return directory;
}

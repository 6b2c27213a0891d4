// A project with the packed client, the programs of other people, and the files of the guide "Frameworks".

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll } from "vitest";
import { run } from "../../src/run.ts";
import { pack, ROOT, stage } from "../../src/staged.ts";

const guide = readFileSync(join(ROOT, "docs/guides/frameworks.md"), "utf8");

/** The blocks of the guide, by the file name in their first line. */
export const RECIPES: Readonly<Record<string, string>> = Object.fromEntries(
  [...guide.matchAll(/^```\w+\n\/\/ (\S+)\n([\s\S]*?)^```/gm)].map(([, name, text]) => [name!, text!]),
);

/** Installs the client and these packages into a folder that lasts as long as the test file, and returns the folder. */
export async function installProject(libraries: readonly string[]): Promise<string> {
  const work = mkdtempSync(join(tmpdir(), "dister-hosts-"));
  afterAll(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
  // Next.js would take the staged workspace for its root if the project were inside it.
  const staged = join(work, "staged");
  const project = join(work, "project");
  for (const folder of [staged, project]) mkdirSync(folder);
  const packages = await stage(staged, "https://example.invalid/dister");
  const client = packages.filter(({ name }) => name === "@dister/client");
  const tarballs = await pack(client, staged);
  writeFileSync(join(project, "package.json"), '{ "private": true }\n');
  await run("npm", ["install", "--no-audit", "--no-fund", "--prefer-offline", ...tarballs, ...libraries], project);
  return project;
}

/** Writes the recipes, and further files that can replace them, into a new folder of the project. Returns that folder. */
export function writeRecipes(project: string, files: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(project, "shop-"));
  for (const [name, text] of Object.entries({ ...RECIPES, ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

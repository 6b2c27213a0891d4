// Turns the changesets into the next version, in all files that name it: `pnpm release:version`.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "./run.ts";
import { currentVersion, ROOT } from "./staged.ts";

const before = currentVersion();
await run("pnpm", ["changeset", "version"], ROOT);
const after = currentVersion();
if (after === before) throw new Error("There is no changeset. Add one with `pnpm changeset`.");

const withImage = await run("git", ["grep", "--files-with-matches", "--fixed-strings", ` dister:${before}`], ROOT);
for (const file of withImage.trim().split("\n")) {
  const path = join(ROOT, file);
  writeFileSync(path, readFileSync(path, "utf8").replaceAll(` dister:${before}`, ` dister:${after}`));
}
await run("pnpm", ["docs:update"], ROOT);
console.log(`The version is ${after}. Commit the changes.`);

// Publishes all packages: `pnpm release`. With --dry-run only to a registry on this machine, from which it uses them.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "./run.ts";
import { publish, ROOT, stage } from "./staged.ts";

const { repository } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));

/** Reasons not to publish. */
async function problems(): Promise<string[]> {
  const found = [];
  if (!repository) found.push('package.json has no "repository", such as "https://github.com/OWNER/dister"');
  if ((await run("git", ["status", "--porcelain"], ROOT)) !== "") found.push("there are uncommitted changes");
  if (readdirSync(join(ROOT, ".changeset")).some((file) => file.endsWith(".md"))) {
    found.push("there are changesets: describe them in CHANGELOG.md, run `pnpm changeset version`, then commit");
  }
  return found;
}

async function release(isDryRun: boolean): Promise<number> {
  const found = isDryRun ? [] : await problems();
  for (const problem of found) console.error(problem);
  if (found.length > 0) return 1;
  for (const args of [
    ["test:e2e", "tools/release"],
    ["test:deep", "registry.deep", "application.deep", "guide.deep"],
  ]) {
    const { status } = spawnSync("pnpm", args, { cwd: ROOT, stdio: "inherit", shell: process.platform === "win32" });
    if (status !== 0) return 1;
  }
  if (isDryRun) return 0;
  const directory = mkdtempSync(join(tmpdir(), "dister-release-"));
  await stage(directory, repository);
  // `pnpm --recursive` does not pass the flag --provenance on.
  console.log(await publish(directory, { npm_config_provenance: "true" }));
  rmSync(directory, { recursive: true });
  return 0;
}

process.exitCode = await release(process.argv.includes("--dry-run"));

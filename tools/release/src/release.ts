// Publishes all packages: `npm run release`. With --dry-run only to a registry on this machine, from which it uses them.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { run } from "./run.ts";
import { currentVersion, publish, ROOT, stage } from "./staged.ts";

const { repository } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));

const version = currentVersion();
const tag = `v${version}`;
const git = async (...args: string[]): Promise<string> => (await run("git", args, ROOT)).trim();
const commit = await git("rev-parse", "HEAD");

/** Reasons not to publish. */
async function problems(): Promise<string[]> {
  const found = [];
  if (typeof repository !== "string" || !repository.startsWith("https://") || /(?:\.git|\/)$/.test(repository))
    found.push('package.json needs a "repository" in the form "https://github.com/OWNER/dister"');
  if ((await git("status", "--porcelain")) !== "") found.push("there are uncommitted changes");
  if ((await git("rev-parse", "HEAD")) !== commit) found.push("the commit has changed during the tests");
  if ((await git("tag", "--list", tag)) !== (await git("tag", "--list", tag, "--points-at", commit)))
    found.push(`${tag} is the tag of another commit, whose packages may be published: make a new version`);
  if (version.includes("-")) found.push(`${version} is a prerelease, and would be published as "latest"`);
  if (readdirSync(join(ROOT, ".changeset")).some((file) => file.endsWith(".md"))) {
    found.push("there are changesets: describe them in CHANGELOG.md, run `pnpm release:version`, then commit");
  }
  if (!readFileSync(join(ROOT, "CHANGELOG.md"), "utf8").includes(`\n## ${version}\n`))
    found.push(`CHANGELOG.md has no section for ${version}`);
  return found;
}

/** Passes on the registry and the credentials that the caller has chosen. Only a workflow can attest the provenance of a package. */
function publishingEnvironment(): Record<string, string> {
  const chosen = Object.entries(process.env).filter(([name]) => /^npm_config_(?:registry|userconfig)$/.test(name));
  return { ...Object.fromEntries(chosen), npm_config_provenance: String(process.env["GITHUB_ACTIONS"] === "true") };
}

/** Prints the problems, and returns whether there are none. */
async function isPublishable(): Promise<boolean> {
  const found = await problems();
  for (const problem of found) console.error(`cannot publish: ${problem}`);
  return found.length === 0;
}

async function release(isDryRun: boolean): Promise<number> {
  if (!(await isPublishable()) && !isDryRun) return 1;
  const registry = await run("npm", ["config", "get", "registry"], tmpdir(), publishingEnvironment());
  if (!isDryRun) console.log(`After the tests, ${version} is published to ${registry}`);
  for (const args of [
    ["test:e2e", "tools/release"],
    ["test:deep", "registry.deep", "application.deep", "guide.deep"],
  ]) {
    const { status } = spawnSync("pnpm", args, { cwd: ROOT, stdio: "inherit", shell: process.platform === "win32" });
    if (status !== 0) return 1;
  }
  if (!(await isPublishable())) return 1;
  if (isDryRun) return 0;
  // The tag comes first, so that a second attempt cannot publish the remaining packages from another commit.
  if ((await git("tag", "--list", tag)) === "") await git("tag", tag);
  const directory = mkdtempSync(join(tmpdir(), "dister-release-"));
  await stage(directory, repository);
  console.log(await publish(directory, publishingEnvironment()));
  rmSync(directory, { recursive: true });
  return 0;
}

const { values } = parseArgs({ options: { "dry-run": { type: "boolean", default: false } } });
// npm keeps the option of `npm run release --dry-run` for itself, and sets this variable.
process.exitCode = await release(values["dry-run"] || process.env["npm_config_dry_run"] === "true");

import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "./run.ts";

/** Root of the repository. */
export const ROOT: string = fileURLToPath(new URL("../../..", import.meta.url));

/** Returns the version that all packages have. */
export function currentVersion(): string {
  return JSON.parse(readFileSync(join(ROOT, "apps/cli/package.json"), "utf8")).version;
}

/** A package exactly as it is published. */
export interface Staged {
  readonly name: string;
  readonly directory: string;
  /** What a user can import, such as `@dister/types/system`. */
  readonly entries: readonly string[];
}

/** These packages contain all their dependencies in their bundles. */
const BUNDLED = ["dister", "@dister/client"];
/** Its tarball is copied to machines alone. */
const DAEMON = "@dister/daemon";

/**
 * Puts all public packages, as they are built, side by side into an empty directory, as a workspace to publish.
 * @param repository - the web address of the repository, for manifests and for the links of the READMEs.
 */
export async function stage(into: string, repository: string): Promise<Staged[]> {
  const recursive = ["--recursive", "--filter=./packages/*", "--filter=./apps/*"];
  await run("pnpm", [...recursive, "pack", "--pack-destination", into], ROOT);
  // Linked, so that pnpm sees which package needs which and publishes them in that order.
  writeFileSync(join(into, "pnpm-workspace.yaml"), "packages: [packages/*]\nlinkWorkspacePackages: true\n");
  const listed: { name: string; version: string; path: string }[] = JSON.parse(
    await run("pnpm", [...recursive, "list", "--json", "--depth=-1"], ROOT),
  );
  const staged = listed.map(async ({ name, version, path }) => {
    const directory = join(into, "packages", basename(path));
    mkdirSync(directory, { recursive: true });
    const tarball = `${name.replace("@", "").replace("/", "-")}-${version}.tgz`;
    await run("tar", ["-xzf", join(into, tarball), "--strip-components=1"], directory);
    rmSync(join(into, tarball));
    const source = relative(ROOT, path);
    const manifest = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
    const common = {
      license: "MIT",
      repository: { type: "git", url: `git+${repository}.git`, directory: source },
      homepage: `${repository}/tree/main/${source}#readme`,
      bugs: `${repository}/issues`,
      exports: published(manifest.exports),
      scripts: undefined,
      devDependencies: undefined,
      imports: undefined,
      ...(BUNDLED.includes(name) ? { dependencies: undefined } : {}),
    };
    writeFileSync(join(directory, "package.json"), JSON.stringify({ ...manifest, ...common }, undefined, 2));
    const readme = readFileSync(join(directory, "README.md"), "utf8");
    writeFileSync(join(directory, "README.md"), withAbsoluteLinks(readme, `${repository}/blob/main/${source}/`));
    return { name, directory, entries: entriesOf(name, manifest.exports) };
  });
  return Promise.all(staged);
}

/** An export without conditions is a plain file, such as `package.json`. */
function entriesOf(name: string, exports: Record<string, unknown>): string[] {
  return Object.entries(exports).flatMap(([path, target]) => (typeof target === "string" ? [] : name + path.slice(1)));
}

/** Writes a tarball of each package into a directory, and returns their paths. */
export async function pack(packages: readonly Staged[], into: string): Promise<string[]> {
  const copy = mkdtempSync(join(into, "daemon-"));
  const directories = packages.map((one) =>
    one.name === DAEMON ? withOurPackages(one, packages, copy) : one.directory,
  );
  const names = await run("npm", ["pack", "--silent", ...directories], into).finally(() =>
    rmSync(copy, { recursive: true }),
  );
  return names
    .trim()
    .split("\n")
    .map((name) => join(into, name));
}

/**
 * Copies a package together with those of our packages that it needs, as npm's `bundleDependencies`, and returns the directory `copy`.
 * Its tarball can then be installed alone, without a registry that has our packages. npm does not install the dependencies of a bundled
 * package, so the copy declares them itself.
 */
function withOurPackages(staged: Staged, packages: readonly Staged[], copy: string): string {
  cpSync(staged.directory, copy, { recursive: true });
  const manifest = manifestOf(staged.directory);
  const dependencies = new Map(Object.entries(manifest.dependencies ?? {}));
  const bundleDependencies = [];
  // The loop also visits the entries that it adds.
  for (const [name] of dependencies) {
    const ours = packages.find((one) => one.name === name);
    if (ours === undefined) continue;
    cpSync(ours.directory, join(copy, "node_modules", name), { recursive: true });
    bundleDependencies.push(name);
    for (const entry of Object.entries(manifestOf(ours.directory).dependencies ?? {})) dependencies.set(...entry);
  }
  const changed = { ...manifest, dependencies: Object.fromEntries(dependencies), bundleDependencies };
  writeFileSync(join(copy, "package.json"), JSON.stringify(changed, undefined, 2));
  return copy;
}

function manifestOf(directory: string): { dependencies?: Record<string, string> } {
  return JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
}

/** Without the condition with which the packages of this repository read each other's sources. */
function published(exports: unknown): unknown {
  if (typeof exports !== "object" || exports === null) return exports;
  const kept = Object.entries(exports).filter(([condition]) => condition !== "@dister/source");
  return Object.fromEntries(kept.map(([name, value]) => [name, published(value)]));
}

/** Links of a README lead to files that are not in the package. */
function withAbsoluteLinks(readme: string, directory: string): string {
  return readme.replace(/\]\((?![a-z]+:|#)([^)]+)\)/g, (_, target: string) => `](${new URL(target, directory).href})`);
}

/** Publishes staged packages, those first that others need; versions that the registry has already are left out. */
export function publish(directory: string, env: Readonly<Record<string, string>>): Promise<string> {
  return run("pnpm", ["--recursive", "publish", "--access=public", "--no-git-checks"], directory, env);
}

/** Links of a text to files of the repository that do not exist. */
export function deadLinks(text: string, repository: string): string[] {
  const links = [...text.matchAll(/\]\(([^)#]+)[^)]*\)/g)].map(([, link]) => link!);
  const prefix = `${repository}/blob/main/`;
  return links.filter((link) => link.startsWith(prefix) && !existsSync(join(ROOT, link.slice(prefix.length))));
}

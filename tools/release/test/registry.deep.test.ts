// Publishes all packages to a registry on this machine, and installs each into a project of its own.

import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, inject, it } from "vitest";
import { freeBase } from "../../../apps/cli/test/free-base.ts";
import { startRegistry } from "../src/local-registry.ts";
import { readmePackages } from "../src/readme-example.ts";
import { environment, pathWith, run } from "../src/run.ts";
import { publish, ROOT, type Staged } from "../src/staged.ts";
import { compileTypes, writeEntries } from "./entry-types.ts";
import { runExample } from "./run-example.ts";

const WITHOUT_ZOD = [
  "types",
  "raft",
  "log",
  "wire",
  "balance",
  "health",
  "testing",
  "certificates",
  "dns",
  "model",
].map((name) => `@dister/${name}`);
const work = mkdtempSync(join(tmpdir(), "dister-packages-"));
const projects = join(work, "projects");
mkdirSync(projects);
const { workspace, packages } = inject("released");
const registry = await startRegistry(work);
afterAll(() => {
  registry.close();
  rmSync(work, { recursive: true, force: true, maxRetries: 5 });
});
await publish(workspace, registry.env);
/** The environment with a version of Node.js. Only Linux has packages that bring one. */
async function withNode(version: string): Promise<typeof registry.env> {
  return { ...registry.env, PATH: await pathWith(`node-linux-${process.arch}@${version}`) };
}
const isLinux = process.platform === "linux";
const oldestNode = isLinux ? await withNode("26.0.0") : registry.env;

function emptyProject(): string {
  const directory = mkdtempSync(join(projects, "project-"));
  writeFileSync(join(directory, "package.json"), '{ "private": true, "type": "module" }\n');
  return directory;
}

const installed = new Map<Staged, Promise<string>>();

/** Returns a project with what the README of a package tells its reader to install. Each project is installed once. */
function projectOf(staged: Staged): Promise<string> {
  const install = async (): Promise<string> => {
    const project = emptyProject();
    // Without hoisting, a package can import only what it declares. All projects share the store in the registry's home.
    const flags = ["--config.hoist=false", "--engine-strict", "--prefer-offline", "--ignore-scripts"];
    await run("pnpm", ["add", ...flags, ...readmePackages(staged.directory)], project, oldestNode);
    return project;
  };
  if (!installed.has(staged)) installed.set(staged, install());
  return installed.get(staged)!;
}

// The package dister contains only programs, so its README has no example to import.
describe.each(packages.filter(({ entries }) => entries.length > 0))("$name from a registry", (staged) => {
  it("runs its README's example in an empty project, also on the oldest Node.js that it allows", async () => {
    const project = await projectOf(staged);
    for (const env of new Set([oldestNode, registry.env])) await runExample(staged, project, env);
  });

  it("runs its README's example after an installation with npm", async () => {
    const project = emptyProject();
    const flags = ["--prefer-offline", "--no-audit"];
    await run("npm", ["install", ...flags, ...readmePackages(staged.directory)], project, registry.env);
    await runExample(staged, project, registry.env);
  });
});

it.each(WITHOUT_ZOD)("%s installs no zod", async (name) => {
  const project = await projectOf(packages.find((one) => one.name === name)!);
  const installed = readdirSync(join(project, "node_modules/.pnpm"));
  expect(installed).toContainEqual(expect.stringContaining("@dister+types@"));
  expect(installed.filter((one) => one.startsWith("zod@"))).toEqual([]);
});

/** These entries need zod, an optional peer dependency. packages.e2e.test.ts compiles them together with it. */
const NEEDING_PEER = ["@dister/types/internal/api", "@dister/types/internal/schemas"];

// In one run, the compiler reads each version of a package only once, so projects with and without zod get separate runs.
describe.each([
  ["without zod", packages.filter(({ name }) => WITHOUT_ZOD.includes(name))],
  [
    "with zod or with dependencies of their own",
    packages.filter(({ name, entries }) => entries.length > 0 && !WITHOUT_ZOD.includes(name)),
  ],
])("the types of all entries of the packages %s", (_, group) => {
  it.each(["nodenext", "preserve"])("compile with --module %s, and without skipLibCheck", async (module) => {
    const files = [];
    for (const staged of group) {
      const entries = staged.entries.filter((entry) => !NEEDING_PEER.includes(entry));
      files.push(writeEntries(await projectOf(staged), [{ ...staged, entries }]));
    }
    await compileTypes(files, module);
  });
});

it.runIf(isLinux)("npm names the version of Node.js that a package needs", async () => {
  const install = run(
    "npm",
    ["install", "--engine-strict", "@dister/store"],
    emptyProject(),
    await withNode("24.21.0"),
  );
  await expect(install).rejects.toThrow(/Not compatible .*: @dister\/store.*\n.*Required: .*>=26/);
});

it.runIf(isLinux).for(["10.24.1", "22.24.0", "24.21.0"])(
  "on Node.js %s, each program says in one line which version it needs",
  async (version) => {
    const env = await withNode(version);
    const codes = { "cli/bin/dister.js": 2, "cli/bin/disterd.js": 78, "daemon/bin/disterd.js": 78 };
    for (const [script, code] of Object.entries(codes)) {
      const start = run("node", [join(ROOT, "apps", script)], emptyProject(), env);
      await expect(start).rejects.toThrow(/failed:\n\n[^\n]*needs Node\.js 26 or newer[^\n]*\n$/);
      await expect(start).rejects.toMatchObject({ cause: { code } });
    }
  },
);

it.for([
  ["npx", "--yes"],
  ["pnpm", "--silent", "dlx"],
])("dister up runs a cluster through %s", async ([runner, ...flags]) => {
  const directory = mkdtempSync(join(work, "up-"));
  const args = [...flags, "dister", "--json", "up", "--nodes", "1", "--base-port", String(await freeBase())];
  // A group of its own gets the signal as a whole, as from a terminal.
  const child = spawn(runner!, args, { cwd: directory, env: { ...environment(), ...registry.env }, detached: true });
  const ended = new Promise((resolve) => child.once("exit", resolve));
  let printed = "";
  child.stderr.on("data", (text) => {
    printed += text;
  });
  const ready = new Promise<string>((resolve) => child.stdout.once("data", (text) => resolve(String(text))));
  let api = "";
  try {
    const reply = await Promise.race([ready, ended.then(() => Promise.reject(new Error(printed)))]);
    ({ api } = JSON.parse(reply).data.nodes[0]);
    expect((await fetch(`${api}/health/ready`)).status).toBe(200);
  } finally {
    if (child.exitCode === null) process.kill(-child.pid!, "SIGINT");
  }
  await expect.poll(() => fetch(api).catch(() => "stopped")).toBe("stopped");
});

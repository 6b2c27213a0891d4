// What a contributor does in a fresh clone, where nothing is installed or built. That can fail while every other test passes.

import { spawnSync } from "node:child_process";
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Child, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { freeBase } from "../../../apps/cli/test/free-base.ts";
import { readmeExample } from "../src/readme-example.ts";
import { environment, run } from "../src/run.ts";
import { currentVersion, ROOT } from "../src/staged.ts";

/** Clones the last commit into a directory whose path has a space, and removes that after the test. */
async function freshClone(): Promise<string> {
  const clone = mkdtempSync(join(tmpdir(), "dister clone-"));
  onTestFinished(() => rmSync(clone, { recursive: true, force: true, maxRetries: 5 }));
  await run("git", ["clone", "--quiet", "--depth=1", pathToFileURL(ROOT).href, clone], ROOT);
  return clone;
}

test("npm start says why the dependencies could not be installed", async () => {
  const clone = await freshClone();
  await run("npm", ["pkg", "delete", "devDependencies.turbo"], clone);
  await expect(run(process.execPath, ["tools/start.mjs"], clone)).rejects.toThrow("ERR_PNPM_OUTDATED_LOCKFILE");
});

test("npm start says why the build has failed", async () => {
  const clone = await freshClone();
  appendFileSync(join(clone, "packages/client/src/index.ts"), 'export * from "./missing.ts";');
  await expect(run(process.execPath, ["tools/start.mjs"], clone)).rejects.toThrow("missing.ts");
});

test("npm start runs a node, its console, and the README's example in a fresh clone, and its death ends the node", async () => {
  const clone = await freshClone();
  const base = await freeBase();
  const command = [process.execPath, "tools/start.mjs", "--nodes=1", `--base-port=${base}`];
  const start = new Child(command, { cwd: clone, env: environment() as Record<string, string> });
  onTestFinished(async () => void (await start.signal("SIGTERM")));
  const statusOf = async (path: string) => (await fetch(`http://127.0.0.1:${base + 2}${path}`).catch(() => {}))?.status;
  await until(async () => start.hasEnded || (await statusOf("/health/ready")) === 200);
  expect(await statusOf("/ui/"), start.output).toBe(200);
  writeFileSync(join(clone, "examples/hello.mjs"), readmeExample(clone));
  const env = { DISTER_URL: `http://127.0.0.1:${base + 2}` };
  expect(await run(process.execPath, ["examples/hello.mjs"], clone, env)).toBe("hello\n");
  await start.signal("SIGKILL");
  await until(async () => (await statusOf("/health/live")) === undefined);
});

test("npm run install:global gives a dister that works from any directory, also when the clone is gone", async () => {
  const clone = await freshClone();
  const prefix = mkdtempSync(join(tmpdir(), "dister-prefix-"));
  onTestFinished(() => rmSync(prefix, { recursive: true }));
  await run("npm", ["run", "install:global", "--", "--prefix", prefix], clone);
  rmSync(clone, { recursive: true, maxRetries: 5 });
  expect(await run(join(prefix, "bin/dister"), ["version"], tmpdir())).toBe(`${currentVersion()}\n`);
});

const pnpm = (clone: string, ...args: string[]) => run(process.execPath, ["tools/pnpm.mjs", ...args], clone);

test("turbo builds one package so that it can be imported, with its types", async () => {
  const clone = await freshClone();
  await pnpm(clone, "run", "turbo", "run", "build", "--filter=@dister/balance");
  writeFileSync(join(clone, "examples/use.ts"), 'export * from "@dister/balance";');
  await run(process.execPath, ["examples/03-balance-a-list.mjs"], clone);
  const flags = ["--ignoreConfig", "--strict", "--noEmit", "--module", "nodenext", "--types", "node"];
  await pnpm(clone, "exec", "tsc", ...flags, "examples/use.ts");
});

test.each([
  ["test", ["vitest.config.ts", "tools/ci/src/before-unit-file.ts", "packages/types/src/index.ts"]],
  ["lint", ["biome.json", ".oxlintrc.json", "packages/types/src/index.ts"]],
  ["typecheck", ["tsconfig.base.json", "packages/types/src/index.ts"]],
])("turbo repeats the task %s of one package only after a change that concerns it", async (task, inputs) => {
  const clone = await freshClone();
  const runAfterChange = (file: string): Promise<string> => {
    // The formatter, which `lint` runs, would refuse an empty last line.
    appendFileSync(join(clone, file), file.endsWith(".ts") ? "// A change.\n" : "\n");
    return pnpm(clone, "run", "turbo", "run", task, "--filter=@dister/balance");
  };
  for (const file of ["packages/balance/src/index.ts", ...inputs]) {
    expect(await runAfterChange(file), file).toContain("cache miss");
  }
  expect(await runAfterChange("packages/raft/src/index.ts")).toContain("cache hit");
});

/** The arguments with which `unshare` imitates two traits of macOS: only 127.0.0.1 is a local address, and there is no `/proc`. */
const AS_ON_A_LAPTOP = [
  ...["--map-user=1000", "--map-group=1000", "--keep-caps", "--net", "--mount", "sh", "-ec"],
  `ip link set lo up; ip address del 127.0.0.1/8 dev lo; ip address add 127.0.0.1/32 dev lo
  mount -t tmpfs none /proc; exec "$@"`,
  "sh",
];

test.runIf(spawnSync("unshare", [...AS_ON_A_LAPTOP, "true"]).status === 0)(
  "the unit tests pass on a laptop, and count those that they skip",
  async () => {
    const clone = await freshClone();
    await pnpm(clone, "install", "--frozen-lockfile");
    const vitest = [process.execPath, "node_modules/vitest/vitest.mjs", "run", "--project=unit*"];
    const output = await run("unshare", [...AS_ON_A_LAPTOP, ...vitest], clone, { TEST_EXHAUSTIVE: "" });
    expect(output).toMatch(/^\d+ passed, 0 failed, \d+ skipped$/m);
  },
);

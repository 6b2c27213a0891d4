// `npm start` builds only some of the packages, so it can fail where every other test passes.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, until } from "@dister/testing/system";
import { expect, onTestFinished, test } from "vitest";
import { freeBase } from "../../../apps/cli/test/free-base.ts";
import { environment, run } from "../src/run.ts";
import { ROOT } from "../src/staged.ts";

/** Clones the last commit into a folder that is removed after the test. */
async function freshClone(): Promise<string> {
  const clone = mkdtempSync(join(tmpdir(), "dister-start-"));
  onTestFinished(() => rmSync(clone, { recursive: true, force: true, maxRetries: 5 }));
  await run("git", ["clone", "--quiet", ROOT, clone], ROOT);
  return clone;
}

test("npm start says why the dependencies could not be installed", async () => {
  const clone = await freshClone();
  await run("npm", ["pkg", "delete", "devDependencies.turbo"], clone);
  await expect(run(process.execPath, ["tools/start.mjs"], clone)).rejects.toThrow("ERR_PNPM_OUTDATED_LOCKFILE");
});

test("npm start runs a node with its console in a fresh clone of the last commit", async () => {
  const clone = await freshClone();
  const base = await freeBase();
  const command = [process.execPath, "tools/start.mjs", "--nodes=1", `--base-port=${base}`];
  const start = new Child(command, { cwd: clone, env: environment() as Record<string, string> });
  onTestFinished(async () => void (await start.signal("SIGTERM")));
  const statusOf = async (path: string) => (await fetch(`http://127.0.0.1:${base + 2}${path}`).catch(() => {}))?.status;
  await until(async () => start.hasEnded || (await statusOf("/health/ready")) === 200);
  expect(await statusOf("/ui/"), start.output).toBe(200);
});

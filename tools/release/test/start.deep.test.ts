// `npm start` builds only some of the packages, so it can fail where every other test passes.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, until } from "@dister/testing/system";
import { expect, onTestFinished, test } from "vitest";
import { freeBase } from "../../../apps/cli/test/free-base.ts";
import { environment, run } from "../src/run.ts";
import { ROOT } from "../src/staged.ts";

test("npm start runs a node with its console in a fresh clone of the last commit", async () => {
  const clone = mkdtempSync(join(tmpdir(), "dister-start-"));
  onTestFinished(() => rmSync(clone, { recursive: true, force: true, maxRetries: 5 }));
  await run("git", ["clone", "--quiet", ROOT, clone], ROOT);
  const base = await freeBase();
  const command = [process.execPath, "tools/start.mjs", "--nodes=1", `--base-port=${base}`];
  const start = new Child(command, { cwd: clone, env: environment() as Record<string, string> });
  onTestFinished(async () => void (await start.signal("SIGTERM")));
  const statusOf = async (path: string) => (await fetch(`http://127.0.0.1:${base + 2}${path}`).catch(() => {}))?.status;
  await until(async () => start.hasEnded || (await statusOf("/health/ready")) === 200);
  expect(await statusOf("/ui/"), start.output).toBe(200);
});

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { removeTree } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";

const MAIN = fileURLToPath(new URL("../src/main.ts", import.meta.url));

async function runChaos(options: readonly string[], env: Record<string, string> = {}) {
  const directory = mkdtempSync(join(tmpdir(), "dister-chaos-test-"));
  onTestFinished(() => removeTree(directory));
  const args = ["--conditions=@dister/source", MAIN, ...options, "--nodes=3", `--directory=${directory}`];
  const run = spawn(process.execPath, args, { env: { ...process.env, ...env }, stdio: ["ignore", "pipe", "inherit"] });
  const [output, [code]] = await Promise.all([text(run.stdout), once(run, "close")]);
  return { output, code };
}

test("two restores and a recovery under running clients break no promise", async () => {
  const { output, code } = await runChaos(["--restores=3"]);
  expect(code, output).toBe(0);
  expect(output).toMatch(/3\/3 recovered .*fencing token \d+/);
});

test("a restore that continues directly after its backup is detected", async () => {
  const planted = new URL("planted-bug.ts", import.meta.url).href;
  const { output, code } = await runChaos(["--restores=1"], { NODE_OPTIONS: `--import=${planted}` });
  expect(code, output).toBe(1);
  expect(output).toMatch(/(?:log id|fencing token|modify index) \d+ .*after \d+/);
});

test("a minute of rollouts with faults, and a restore after them, break no promise", async () => {
  const { output, code } = await runChaos(["--rollouts", "--minutes=1", "--seed=751600917"]);
  expect(code, output).toBe(0);
  expect(output).toMatch(/\d+ x broken-fetch value for released, code 10\b/);
  expect(output).toMatch(/\d+ x rollouts, rollback, code 0\b/);
  expect(output).toMatch(/decisions after the restore:/);
  expect(output).toMatch(/requests: .*\d+ x 200\b/);
});

test("nine in ten good deploys finish while servers are killed, restarted, and partitioned", async () => {
  const { output, code } = await runChaos(["--rollouts", "--progress", "--minutes=2", "--seed=1"]);
  expect(code, output).toBe(0);
  expect(output).toMatch(/\d+ x nodes: /);
});

test("callers without retries lose no request while agents are cut off, restarted, drained, and cloned", async ({
  skip,
}) => {
  const { output, code } = await runChaos(["--machines=scenario"]);
  skip(output.includes("allows no namespaces"), "this machine allows no network namespaces");
  expect(code, output).toBe(0);
  expect(output.match(/: 0 of \d{3,} requests failed/g), output).toHaveLength(8);
});

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, until } from "@dister/testing/internal";
import { afterAll, expect, inject, it, onTestFinished } from "vitest";
import { reservePorts, startTestCluster, startTestNode } from "../../../apps/daemon/src/testing/index.ts";
import { run } from "../src/run.ts";
import { ROOT } from "../src/staged.ts";

const LIBRARIES = ["zod@4.7.3", "node-cron@4.7.0", "jest@30.5.2", "vitest@5.1.2"];

const work = mkdtempSync(join(tmpdir(), "dister-guide-"));
afterAll(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
const project = join(work, "project");
mkdirSync(project);
const { tarballs } = inject("released");
await run("npm", ["init", "-y"], project);
await run("npm", ["install", "--no-audit", "--no-fund", "--prefer-offline", ...tarballs, ...LIBRARIES], project);

// The first line of a block has the name of its file. The tests in hosts/ run the section "Frameworks".
const guide = readFileSync(join(ROOT, "docs/guides/applications.md"), "utf8").split("\n## Frameworks\n")[0]!;
const files = [...guide.matchAll(/^```[jt]s\n(?:\/\/ (\S+)\n)?([\s\S]*?)^```/gm)].map(([, name, text]) => {
  writeFileSync(join(project, name!), text!);
  return name;
});

function start(file: string, env: Readonly<Record<string, string>>): Child {
  const child = new Child([process.execPath, file], { cwd: project, env: { HOST: "127.0.0.1", ...env } });
  onTestFinished(async () => void (await child.signal("SIGKILL")));
  return child;
}

it("the guide for applications has only blocks that are run here", () => {
  expect(files).toEqual(["orders.mjs", "shop.mjs", "report.mjs", "shop.test.js", "failover.test.mts"]);
});

it("the shop of the guide follows its flag, and outlasts an instance and the cluster", async () => {
  await using cluster = await startTestCluster(1);
  const env = { DISTER_URL: cluster.urls[0]!, PORT: String((await reservePorts(1))[0]) };
  const first = start("orders.mjs", env);
  const second = start("orders.mjs", env);
  const shop = start("shop.mjs", env);
  const page = async () => (await fetch(`http://127.0.0.1:${env.PORT}`)).text();
  for (const { pid } of [first, second]) {
    await expect.poll(page).toBe(`Hello, you have 3 orders from process ${pid}\n`);
  }
  await run("npx", ["dister", "--api", env.DISTER_URL, "kv", "put", "shop/flags", '{"greeting":"Welcome"}'], project);
  await expect.poll(page).toMatch(/^Welcome/);

  first.process.kill("SIGINT");
  while (!first.hasEnded) expect(await page()).toMatch(/^Welcome, you have 3 orders/);
  const welcome = `Welcome, you have 3 orders from process ${second.pid}\n`;
  await cluster.kill(0);
  expect(await page()).toBe(welcome);

  await shop.signal("SIGKILL");
  const restarted = start("shop.mjs", env);
  await expect.poll(() => restarted.output).toContain("shop is running");
  await cluster.restart(0);
  await expect.poll(page).toBe(welcome);
});

it("each report of the guide appears in one of three replicas", async () => {
  await using node = await startTestNode();
  const replicas = [1, 2, 3].map(() => start("report.mjs", { DISTER_URL: node.url }));
  const reports = () => replicas.flatMap(({ output }) => output.match(/^report for .*Z$/gm) ?? []);
  await until(() => new Set(reports()).size >= 3);
  expect(reports()).toEqual([...new Set(reports())]);
});

it.each([
  ["jest", "shop"],
  ["vitest", "run", "failover"],
])("the test of the guide passes in %s", async (...command) => {
  await run("npx", command, project);
});

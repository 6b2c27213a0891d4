// The command line and the console in a cluster with 5,000 machines, of which 1,000 are lost.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@dister/client";
import { startTestCluster } from "@dister/daemon/testing";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { run } from "../../../../apps/cli/src/index.ts";
import { Capture } from "../../../../apps/cli/test/capture.ts";
import { createNode, type RunningNode } from "../../../../apps/daemon/src/index.ts";
import type { MemberNode } from "../../../../packages/server/src/index.ts";
import { loseMachines, plantFleet } from "../../../../packages/server/test/planted-fleet.ts";
import { expectAccessible, follow, hasBrowser, open, page, see, WAIT } from "./console-tab.ts";

let directory: string;
let node: RunningNode;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-fleet-"));
  node = await createNode({ SavePath: join(directory, "data"), Ports: { raft: 0, repl: 0, api: 0 } });
  await plantFleet(node.node as MemberNode, 5_000);
  await loseMachines(node.node as MemberNode, 1_000);
});
afterAll(async () => {
  await node.stop();
  rmSync(directory, { recursive: true });
});

async function linesOf(...argv: string[]): Promise<string[]> {
  const io = new Capture({ DISTER_URL: node.url });
  await run(argv, io);
  return io.out.trimEnd().split("\n");
}

test("dister status fits a screen, and names the command that lists the lost machines", async () => {
  await expect.poll(async () => (await linesOf("status")).join()).toContain("1,000 machines are away");
  const lines = await linesOf("status");
  expect(lines.length).toBeLessThan(24);
  expect(lines.at(-1)).toMatch(/^1,000 machines away: vm0000, .* vm0009, and more in dister node ls --state away$/);
});

test.each([
  ["--state", "away", 1_000],
  ["--contains", "vm432", 10],
  ["--mode", "draining", 0],
])("dister node ls %s %s lists %i machines", async (option, value, count) => {
  expect(await linesOf("node", "ls", option, value)).toHaveLength(1 + count);
});

describe.runIf(hasBrowser)("the console", () => {
  const table = () => page.getByLabel("Machines", { exact: true });

  test("shows the lost machines as one problem, which leads to their pages", async () => {
    await open(node.url, "#/");
    await follow("1,000 machines are away");
    await see("1,000, with the instances in use");
    expect(await table().getByRole("table").getAttribute("aria-rowcount")).toBe("201");
    await follow("Next page");
    await see("vm0200");
    await expectAccessible();
  });

  test("finds a machine, and its instances", async () => {
    await open(node.url, "#/members");
    await page.getByLabel("Search machines").pressSequentially("vm4321");
    await expect.poll(() => table().getByRole("row").count()).toBe(2);
    await follow("127.1.17.72");
    await see("vm4321 (127.1.17.72)");
    await see("4 of 4 instances in use");
  });

  test("finds one of many tokens", async () => {
    const cluster = await startTestCluster(1);
    onTestFinished(cluster.stop);
    const url = cluster.urls[0]!;
    const { secret } = await cluster.client.tokens.bootstrap();
    await using admin = connect({ urls: url, token: secret, timeoutMs: WAIT.timeout });
    for (let number = 10; number < 30; number++)
      await admin.tokens.create({ name: `team${number}`, rules: ["observe"] });
    await open(url, "#/access", secret);
    await page.getByLabel("Search tokens").fill("team17");
    const rows = page.getByLabel("Tokens", { exact: true }).getByRole("row");
    await expect.poll(() => rows.allTextContents()).toEqual([expect.any(String), expect.stringContaining("team17")]);
  });
});

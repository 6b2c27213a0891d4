import { connect } from "@dister/client";
import { startTestCluster } from "@dister/daemon/testing";
import { expect, onTestFinished, test } from "vitest";
import { button, expectAccessible, follow, hasBrowser, open, page, WAIT } from "./console-tab.ts";

const rowsOf = (table: string) => page.getByLabel(table, { exact: true }).getByRole("row").allTextContents();
const expectRow = (table: string, row: RegExp) =>
  expect.poll(() => rowsOf(table), WAIT).toContainEqual(expect.stringMatching(row));

test.runIf(hasBrowser)("the console shows the zones of services, instances, and machines", async () => {
  const cluster = await startTestCluster(1);
  onTestFinished(cluster.stop);
  const url = cluster.urls[0]!;
  const node = await cluster.add({ Role: "client", Name: "vm9", Ip: "127.0.0.9", Meta: { zone: "west" } });
  await using local = connect({ urls: cluster.urls[node]!, timeoutMs: WAIT.timeout });
  const instances = [
    { host: "127.0.1.1", port: 80, checks: [], meta: { zone: "east" } },
    { host: "127.0.1.2", port: 80, checks: [], meta: { zone: "west" } },
    { host: "127.0.1.3", port: 80, checks: [] },
  ];
  await cluster.client.services.register({ name: "web", instances });
  await expect.poll(() => local.nodes.machines({ zone: "west" }), WAIT).toHaveLength(1);
  await local.nodes.drainZone("west", { reason: "new switch", minWaitMs: 0 });

  await open(url, "#/services");
  await expectRow("Services", /^web.*no zone 1\/1.*east 1\/1.*west 0\/1/);
  const counts = page.getByRole("cell", { name: "east 1/1" });
  expect(await counts.evaluate((cell) => cell.scrollWidth - cell.clientWidth), "hidden pixels").toBe(0);
  await expectAccessible();
  await follow("web");
  await expectRow("Instances", /^127\.0\.1\.2:80.*draining.*west/);
  await page.goto(`${url}/ui/#/members`);
  await expectRow("Machines", /^vm9.*west/);
  expect(await button("Resume").isDisabled()).toBe(true);
});

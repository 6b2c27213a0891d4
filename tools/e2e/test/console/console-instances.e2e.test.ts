import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connect } from "@dister/client";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { reservePorts } from "@dister/testing/internal";
import { afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { button, confirm, expectAccessible, follow, hasBrowser, open, page, see, WAIT } from "./console-tab.ts";

describe.runIf(hasBrowser)("the console", () => {
  let cluster: TestCluster;
  let client: ReturnType<typeof connect>;
  let url: string;
  beforeAll(async () => {
    cluster = await startTestCluster(1);
    url = cluster.urls[0]!;
    client = connect({ urls: url, timeoutMs: WAIT.timeout });
    return cluster.stop;
  });
  afterEach(async () => {
    for (const { name } of await client.services.list()) await client.services.remove(name);
  });
  const rows = (hasText: string | RegExp) => page.getByLabel("Instances").getByRole("row").filter({ hasText });

  test("shows 30 failing instances on a machine as one problem, which leads to all that runs there", async () => {
    const host = "127.0.0.7";
    await client.services.register([
      ...Array.from({ length: 30 }, (_, n) => ({ name: `app-${n + 10}`, instances: [{ host, port: 900 + n }] })),
      { name: "cron", instances: [host, "127.0.0.8"].map((one) => ({ host: one, port: 1, checks: [] })) },
    ]);
    await open(url, "");
    await page.goto(url);
    await see("node1: All 30 checked instances there have failed");
    expect(await page.locator(".problems li").count()).toBe(1);
    await follow("node1: All");
    await see("0 of 30 instances in use");
    await expect.poll(() => rows(/critical.*refused/i).count()).toBe(30);
    await expectAccessible();
    await page.setViewportSize({ width: 360, height: 720 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    await follow("app-12");
    await page.getByRole("heading", { name: "127.0.0.7:902" }).waitFor();
  });

  test("names a machine that has died, and shows its remedy as code", async () => {
    const host = "127.0.0.9";
    const [port] = await reservePorts(1);
    const node = await cluster.add({ Role: "client", Name: "vm9", Ip: host, Consul: { port: port! } });
    await using local = connect({ urls: cluster.urls[node]!, timeoutMs: WAIT.timeout });
    await local.services.register({ name: "api", instances: [{ host, port: 80, checks: [] }] });
    const body = JSON.stringify({ Name: "container", Address: "127.17.0.2", Port: 80 });
    await fetch(`http://127.0.0.1:${port}/v1/agent/service/register`, { method: "PUT", body });
    await open(url, "#/members");
    await follow(host);
    await see("2 of 2 instances in use");
    await follow("Overview");
    await cluster.kill(node);
    await page.locator(".problems code", { hasText: "dister node rm vm9" }).waitFor();
    expect(await page.locator(".problems li").allTextContents()).toEqual([expect.not.stringContaining("`")]);
    await see(/Down: (api, container|container, api)\./);
    await follow("vm9: The machine at 127.0.0.9 is away");
    await page.locator(".notice code", { hasText: "dister node rm vm9" }).waitFor();
    await expect.poll(() => rows("the agent of its machine does not answer").count()).toBe(2);
    await expectAccessible();
  });

  test("changes a weight, and keeps the lease, the checks, the secrets, the drain, and a newer tag", async () => {
    const backend = createServer((_, response) => response.end());
    await once(backend.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => backend.close().closeAllConnections());
    const { port } = backend.address() as AddressInfo;
    await using lease = await client.lease({ ttlMs: 3_600_000 });
    const checks = [{ type: "http", url: "/up?key=s1", headers: "x-key: s2", timeoutMs: 60_000 }] as const;
    const instance = { id: "one", host: "127.0.0.1", port, lease: lease.id, meta: { rack: "r1" }, checks };
    await client.services.register({
      name: "web",
      slowStartMs: 5_000,
      instances: [instance, { id: "two", checks: [] }],
    });
    await open(url, "#/services/web?instance=one");
    await see("2 of 2 instances in use");
    await button("Change weight").click();
    await client.services.register({ name: "web", instances: [{ ...instance, tags: ["newer"] }] });
    await client.services.setMode({ name: "web", id: "one", mode: "draining" });
    const before = (await client.services.get("web"))!;
    await page.getByRole("textbox", { name: "Weight" }).fill(" ");
    await confirm();
    await see("a weight from 0 to");
    await page.getByRole("textbox", { name: "Weight" }).fill("25");
    await confirm();
    await see("one has the weight 25");
    expect(await client.services.get("web")).toEqual({
      ...before,
      instances: before.instances.with(0, { ...before.instances[0]!, weight: 25 }),
    });
    const [check] = await once(backend, "request");
    expect([check.url, check.headers["x-key"]]).toEqual(["/up?key=s1", "s2"]);
  });

  test("keeps a change that lands between the read and the write of a weight", async () => {
    const instance = { id: "one", checks: [] };
    await client.services.register({ name: "raced", instances: [instance] });
    await open(url, "");
    let race: (() => Promise<unknown>) | undefined = () =>
      client.services.register({ name: "raced", instances: [{ ...instance, tags: ["newer"] }] });
    await page.routeWebSocket(/./, (socket) => {
      const server = socket.connectToServer();
      socket.onMessage(async (message) => {
        if (race && /"weight":25/.test(String(message))) {
          await race();
          race = undefined;
        }
        server.send(message);
      });
    });
    await page.goto(`${url}/ui/#/services/raced`);
    await page.reload();
    await button("Change weight").click();
    await page.getByRole("textbox", { name: "Weight" }).fill("25");
    await confirm();
    await see("one has the weight 25");
    expect((await client.services.get("raced"))!.instances).toMatchObject([{ weight: 25, tags: ["newer"] }]);
  });

  test("shows a weight in Consul's unit with its worth, and gives it that share", async () => {
    const instances = [
      { id: "consul", checks: [], weight: 1, consul: {} },
      { id: "own", checks: [], weight: 300 },
    ] as const;
    await client.services.register({ name: "mixed", instances });
    await open(url, "#/services/mixed?instance=consul");
    await see("100 (1 in Consul's unit)");
    await page.getByLabel("Candidates").getByRole("row", { name: "consul 25 %" }).waitFor();
    await button("Change weight").click();
    await page.getByRole("textbox", { name: "Weight in Consul's unit" }).fill("3");
    await see("1 counts as 100");
    await confirm();
    await page.getByLabel("Candidates").getByRole("row", { name: "consul 50 %" }).waitFor();
  });

  test("gives all requests to one instance with the policy first", async () => {
    await client.services.register({ name: "pair", instances: ["a", "b"].map((id) => ({ id, checks: [] })) });
    await open(url, "#/services/pair?policy=first");
    await page.getByLabel("Candidates").getByRole("row", { name: "a 100 %" }).waitFor();
    await page.getByLabel("Candidates").getByRole("row", { name: "b 0 %" }).waitFor();
  });

  test("keeps the card of an instance that leaves the filter or the service", async () => {
    await client.services.register({ name: "trio", instances: ["a", "b", "c"].map((id) => ({ id, checks: [] })) });
    await open(url, "#/services/trio?state=passing");
    const card = page.locator(".card", { has: page.getByRole("heading", { name: "a", exact: true }) });
    await card.waitFor();
    await client.services.setMode({ name: "trio", id: "a", mode: "draining" });
    await card.getByRole("button", { name: "Resume" }).waitFor();
    await client.services.removeInstances({ name: "trio", id: "a" });
    await card.getByText("This instance is no longer registered").waitFor();
    await page.getByRole("searchbox").fill("nothing");
    await see("No instance matches");
  });

  test("shows a new check result of a drained instance without its slower timers", async () => {
    const checks = [{ id: "alive", type: "ttl", ttlMs: 3_600_000 }] as const;
    await client.services.register({ name: "out", instances: [{ id: "one", host: "127.0.0.1", port: 1, checks }] });
    await client.services.setMode({ name: "out", id: "one", mode: "draining" });
    await client.services.report({ name: "out", id: "one", output: "first result" });
    await open(url, "#/services/out");
    await page.addInitScript("const every = setInterval; setInterval = (run, ms) => (ms <= 2000 ? every(run, ms) : 0)");
    await page.reload();
    await see("first result");
    await client.services.report({ name: "out", id: "one", status: "critical", output: "second result" });
    await see("second result");
  });

  test("filters by any of 300 tags, shows a chosen tag that is gone, and dates the checks of a large service", async () => {
    const instances = Array.from({ length: 300 }, (_, n) => ({ id: `i${n}`, tags: [`t${n + 100}`], checks: [] }));
    await client.services.register({ name: "tagged", instances });
    await open(url, "#/services/tagged");
    await see(/Check results were read .* ago/);
    await page.getByLabel("Tag", { exact: true }).fill("t39");
    await page.locator("datalist [value=t399]").waitFor({ state: "attached" });
    await page.getByLabel("Tag", { exact: true }).fill("t399");
    await rows("i299").waitFor();
    await client.services.replace({ name: "tagged", instances: instances.slice(0, 1) });
    await see("No instance matches");
    expect(await page.getByLabel("tag", { exact: true }).inputValue()).toBe("t399");
  });

  test("says that an instance with the weight 0 is not in use", async () => {
    await client.services.register({
      name: "idle",
      instances: [{ host: "127.0.0.1", port: 1, weight: 0, checks: [] }],
    });
    await open(url, "#/services/idle");
    await see("0 of 1 instance in use");
    await see("no, because its weight is 0");
  });

  test("does not bring back a removed instance by changing its weight", async () => {
    await client.services.register({
      name: "db",
      instances: [{ host: "127.0.0.1", port: 1, checks: [{ type: "redis", pass: "s", tls: true }] }],
    });
    await open(url, "#/services/db");
    await button("Change weight").click();
    await confirm();
    await see("has the weight 100");
    await button("Change weight").click();
    await see("Change the weight of");
    await client.services.remove("db");
    await confirm();
    await see("is no longer registered");
    expect(await client.services.get("db")).toBeUndefined();
  });
});

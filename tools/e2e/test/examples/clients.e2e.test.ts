import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import type { Child } from "@dister/testing/internal";
import { until } from "@dister/testing/internal";
import { OpenFeature, ProviderEvents } from "@openfeature/server-sdk";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { disterProvider } from "../../../../examples/clients/openfeature.ts";
import { launchBrowser } from "../console/console-stage.mjs";
import { BROWSER, EXAMPLES, start } from "../programs.ts";

const pageServer = createServer();
const children: Child[] = [];
let node: TestNode;
let client: TestNode["client"];

beforeAll(async () => {
  await new Promise<void>((resolve) => pageServer.listen(0, "127.0.0.1", resolve));
  const origin = `http://127.0.0.1:${(pageServer.address() as AddressInfo).port}`;
  node = await startTestNode({ Api: { origins: [origin] } });
  ({ client } = node);
});
afterAll(async () => {
  for (const child of children) child.process.kill("SIGKILL");
  pageServer.closeAllConnections();
  pageServer.close();
  await node.stop();
});

/** Starts an example with the address of the test node. */
function run(name: string, args: string[] = [], nodeFlags: string[] = []): Child {
  const command = [process.execPath, "--disable-warning=ExperimentalWarning", ...nodeFlags];
  const env = { DISTER_URL: node.url, HOST: "127.0.0.1", PORT: "0" };
  children.push(start([...command, join(EXAMPLES, "clients", `${name}.ts`), ...args], { env }));
  return children.at(-1)!;
}

/** Waits until a service has an instance that passes its check, and returns its URL. */
async function passing(name: string): Promise<string> {
  for await (const _ of client.watch({ service: name })) {
    const instance = (await client.services.get(name))?.instances.find(({ state }) => state === "passing");
    if (instance) return `http://${instance.host}:${instance.port}`;
  }
  throw new Error("the watch has ended");
}

test("express.ts calls fastify.ts, and each finishes its open request after SIGTERM", async () => {
  const shop = run("express");
  const cart = `${await passing("shop")}/cart/7`;
  expect((await fetch(cart)).status).toBe(503);

  const orders = run("fastify");
  expect((await fetch(`${await passing("orders")}/orders/7`)).status).toBe(503);

  const stock = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void stock.close());
  await client.register("stock", stock);
  const arrived = once(stock, "request");
  const reply = until(() => fetch(cart).then((response) => response.status !== 503 && response));
  const [request, response] = (await arrived) as [IncomingMessage, ServerResponse];
  expect(request.url).toBe("/items/7");

  shop.process.kill("SIGTERM");
  orders.process.kill("SIGTERM");
  const isInUse = async (name: string) => (await client.explainBalance(name)).chosen.length > 0;
  await until(async () => !(await isInUse("orders")));
  response.end();
  expect(await (await reply).json()).toEqual({ id: "7", isInStock: true });
  expect(await Promise.all([shop.ended, orders.ended])).toMatchObject([{ code: 0 }, { code: 0 }]);
  expect([await client.services.get("shop"), await client.services.get("orders")]).toEqual([undefined, undefined]);
  expect(orders.output).toBe("");
});

test("node-cron.ts runs each tick in one of three replicas, whose clocks differ", async () => {
  const replicas = [-600, 0, 600].map((offsetMs) => {
    const clock = `const Real = Date;
      globalThis.Date = class extends Real {
        constructor(...args) { super(...(args.length > 0 ? args : [Date.now()])); }
        static now() { return Real.now() + ${offsetMs}; }
      };`;
    return run("node-cron", ["* * * * * *"], [`--import=data:text/javascript,${encodeURIComponent(clock)}`]);
  });
  const ticks = (verb: string): string[] =>
    replicas.flatMap(({ output }) => output.match(new RegExp(`(?<=^${verb} )\\S+Z$`, "gm")) ?? []);
  const skippedTwice = () => ticks("skipped").filter((tick, i, all) => all.indexOf(tick) < i);
  const unscheduled = () => ticks("sent").filter((tick) => !tick.endsWith(".000Z"));
  await until(() => skippedTwice().length >= 3 || unscheduled().length > 0);
  // Times of firing can be equal by chance.
  expect(unscheduled()).toEqual([]);
  const ends = await Promise.all(replicas.map((replica) => replica.signal("SIGTERM")));
  expect(ends.map(({ code }) => code)).toEqual([0, 0, 0]);
  expect(ticks("sent")).toEqual([...new Set(ticks("sent"))]);
  expect(ticks("sent")).toEqual(expect.arrayContaining(skippedTwice()));
});

test("openfeature.ts resolves flags, and names those that change", async () => {
  await client.kv.setJson("shop/flags", { sale: false, color: "red", limits: { items: 3 } });
  await OpenFeature.setProviderAndWait(await disterProvider(client, "shop/flags"));
  onTestFinished(() => OpenFeature.close());
  const flags = OpenFeature.getClient();
  expect(await flags.getBooleanValue("sale", true)).toBe(false);
  expect(await flags.getStringValue("color", "")).toBe("red");
  expect(await flags.getObjectValue("limits", {})).toEqual({ items: 3 });
  expect(await flags.getNumberDetails("color", 1)).toMatchObject({ value: 1, errorCode: "TYPE_MISMATCH" });

  const changed = new Promise((resolve) => flags.addHandler(ProviderEvents.ConfigurationChanged, resolve));
  await client.kv.setJson("shop/flags", { sale: true, limits: { items: 3 } });
  expect(await changed).toMatchObject({ flagsChanged: ["sale", "color"] });
  expect(await flags.getBooleanValue("sale", false)).toBe(true);
  expect(await flags.getStringDetails("color", "blue")).toMatchObject({ value: "blue", errorCode: "FLAG_NOT_FOUND" });
});

test("worker-pool.ts does each job once", async () => {
  await client.kv.set({ "jobs/1": "first", "jobs/2": "second" });
  const workers = [run("worker-pool"), run("worker-pool")];
  await Promise.all(workers.map(({ ended }) => ended));
  const done = workers.flatMap(({ output }) => output.trim().split("\n")).filter((line) => line !== "");
  expect(done.map((line) => line.replace(/^worker \d+: /, "")).sort()).toEqual(["first", "second"]);
});

test("leader-election.ts has a new leader after a crash", async () => {
  const first = run("leader-election", ["a"]);
  await first.prints(/^a: a leads$/m);
  const second = run("leader-election", ["b"]);
  await second.prints(/^b: a leads$/m);
  first.process.kill("SIGKILL");
  await second.prints(/^b: b leads$/m);
  await expect.poll(() => client.kv.get("last-leader")).toBe("b");
});

test.skipIf(BROWSER === undefined)("page.html shows its key, and changes of it", async () => {
  await client.kv.set("greeting", "hello");
  const seen: string[] = [];
  const changed = Promise.withResolvers<void>();
  const report = `<script>new MutationObserver(() =>
    fetch("/", { method: "POST", body: document.querySelector("output").textContent })
  ).observe(document.querySelector("output"), { childList: true });</script>`;
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (request.method === "GET") {
      response.setHeader("content-type", "text/html");
      response.end(readFileSync(join(EXAMPLES, "clients/page.html"), "utf8") + report);
      return;
    }
    for await (const chunk of request) seen.push(String(chunk));
    response.end();
    if (seen.length === 1) await client.kv.set("greeting", "hello again");
    else changed.resolve();
  };
  pageServer.on("request", (request, response) => void answer(request, response));
  const { port } = pageServer.address() as AddressInfo;
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  await page.goto(`http://127.0.0.1:${port}/?node=${encodeURIComponent(node.url)}`, { timeout: 0 });
  await changed.promise;
  expect(seen).toEqual(["hello", "hello again"]);
});

test("each example is checked by the compiler, which refuses wrong types", () => {
  const files = readdirSync(join(EXAMPLES, "clients")).filter((name) => name.endsWith(".ts"));
  expect(files).toContain("wrong-types.ts");
  execFileSync("pnpm", ["exec", "tsc", "-p", EXAMPLES, "--noEmit"], { encoding: "utf8" });
});

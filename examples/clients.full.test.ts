import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { OpenFeature, ProviderEvents } from "@openfeature/server-sdk";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { disterProvider } from "./clients/openfeature.ts";
import { isInstalled } from "./needs.mjs";

const folder = mkdtempSync(join(tmpdir(), "dister-clients-"));
const pageServer = createServer();
const children: ChildProcess[] = [];
let node: TestNode;
let client: TestNode["client"];

beforeAll(async () => {
  await new Promise<void>((resolve) => pageServer.listen(0, "127.0.0.1", resolve));
  const origin = `http://127.0.0.1:${(pageServer.address() as AddressInfo).port}`;
  node = await startTestNode({ Api: { origins: [origin] } });
  ({ client } = node);
});
afterAll(async () => {
  for (const child of children) child.kill("SIGKILL");
  pageServer.closeAllConnections();
  pageServer.close();
  await node.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** A running example, with a function that waits for a line of its output. */
function run(name: string, args: string[] = [], nodeFlags: string[] = []) {
  const file = join(import.meta.dirname, "clients", `${name}.ts`);
  const env = { ...process.env, DISTER_URL: node.url, HOST: "127.0.0.1", PORT: "0" };
  const child = spawn(process.execPath, ["--disable-warning=ExperimentalWarning", ...nodeFlags, file, ...args], {
    env,
  });
  children.push(child);
  let output = "";
  const listeners = new Set<() => void>();
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
      for (const listener of listeners) listener();
    });
  }
  const exit = new Promise((resolve) => child.once("close", resolve));
  const prints = (line: string): Promise<void> =>
    new Promise((resolve, reject) => {
      const check = (): void => {
        if (output.split("\n").includes(line)) resolve();
      };
      listeners.add(check);
      void exit.then(() => reject(new Error(`${name} has ended without ${line}: ${output}`)));
      check();
    });
  return { child, prints, exit, output: () => output };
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
  const reply = vi.waitUntil(() => fetch(cart).then((response) => response.status !== 503 && response), 60_000);
  const [request, response] = (await arrived) as [IncomingMessage, ServerResponse];
  expect(request.url).toBe("/items/7");

  shop.child.kill("SIGTERM");
  orders.child.kill("SIGTERM");
  const isInUse = async (name: string) => (await client.explainBalance(name)).chosen.length > 0;
  await vi.waitUntil(async () => !(await isInUse("orders")), 60_000);
  response.end();
  expect(await (await reply).json()).toEqual({ id: "7", isInStock: true });
  expect(await Promise.all([shop.exit, orders.exit])).toEqual([0, 0]);
  expect([await client.services.get("shop"), await client.services.get("orders")]).toEqual([undefined, undefined]);
  expect(orders.output()).toBe("");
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
    replicas.flatMap(({ output }) => output().match(new RegExp(`(?<=^${verb} )\\S+Z$`, "gm")) ?? []);
  const skippedTwice = () => ticks("skipped").filter((tick, i, all) => all.indexOf(tick) < i);
  const unscheduled = () => ticks("sent").filter((tick) => !tick.endsWith(".000Z"));
  await vi.waitUntil(() => skippedTwice().length >= 3 || unscheduled().length > 0, 60_000);
  // Times of firing can be equal by chance.
  expect(unscheduled()).toEqual([]);
  for (const { child } of replicas) child.kill("SIGTERM");
  expect(await Promise.all(replicas.map(({ exit }) => exit))).toEqual([0, 0, 0]);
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
  await Promise.all(workers.map(({ exit }) => exit));
  const done = workers.flatMap(({ output }) => output().trim().split("\n")).filter((line) => line !== "");
  expect(done.map((line) => line.replace(/^worker \d+: /, "")).sort()).toEqual(["first", "second"]);
});

test("leader-election.ts has a new leader after a crash", async () => {
  const first = run("leader-election", ["a"]);
  await first.prints("a: a leads");
  const second = run("leader-election", ["b"]);
  await second.prints("b: a leads");
  first.child.kill("SIGKILL");
  await second.prints("b: b leads");
  await expect.poll(() => client.kv.get("last-leader"), { timeout: 60_000 }).toBe("b");
});

test.skipIf(!isInstalled("chromium"))("page.html shows its key, and changes of it", async () => {
  await client.kv.set("greeting", "hello");
  const seen: string[] = [];
  const changed = Promise.withResolvers<void>();
  const report = `<script>new MutationObserver(() =>
    fetch("/", { method: "POST", body: document.querySelector("output").textContent })
  ).observe(document.querySelector("output"), { childList: true });</script>`;
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (request.method === "GET") {
      response.setHeader("content-type", "text/html");
      response.end(readFileSync(join(import.meta.dirname, "clients/page.html"), "utf8") + report);
      return;
    }
    for await (const chunk of request) seen.push(String(chunk));
    response.end();
    if (seen.length === 1) await client.kv.set("greeting", "hello again");
    else changed.resolve();
  };
  pageServer.on("request", (request, response) => void answer(request, response));
  const { port } = pageServer.address() as AddressInfo;
  const quiet = ["--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync"];
  const still = ["--disable-background-networking", "--disable-component-update", `--user-data-dir=${folder}/browser`];
  const sandbox = process.getuid?.() === 0 ? ["--no-sandbox"] : [];
  const url = `http://127.0.0.1:${port}/?node=${encodeURIComponent(node.url)}`;
  const browser = spawn("chromium", [...quiet, ...still, ...sandbox, url], { stdio: "ignore" });
  children.push(browser);
  await changed.promise;
  expect(seen).toEqual(["hello", "hello again"]);
  browser.kill();
  await new Promise((resolve) => browser.once("exit", resolve));
});

test("each example is checked by the compiler, which refuses wrong types", () => {
  const files = readdirSync(join(import.meta.dirname, "clients")).filter((name) => name.endsWith(".ts"));
  expect(files).toContain("wrong-types.ts");
  execFileSync("pnpm", ["exec", "tsc", "-p", import.meta.dirname, "--noEmit"], { encoding: "utf8" });
});

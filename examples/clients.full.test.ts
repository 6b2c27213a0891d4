import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { afterAll, beforeAll, expect, test } from "vitest";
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
function run(name: string, ...args: string[]) {
  const file = join(import.meta.dirname, "clients", `${name}.ts`);
  const env = { ...process.env, DISTER_URL: node.url };
  const child = spawn(process.execPath, ["--disable-warning=ExperimentalWarning", file, ...args], { env });
  children.push(child);
  let output = "";
  const listeners = new Set<() => void>();
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
      for (const listener of listeners) listener();
    });
  }
  const exit = new Promise((resolve) => child.once("exit", resolve));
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

test("feature-flag.ts follows its flag", async () => {
  const { prints } = run("feature-flag");
  await prints("the new checkout is off");
  await client.kv.set("shop/flags", '{"newCheckout":true}');
  await prints("the new checkout is on");
});

test("worker-pool.ts does each job once", async () => {
  await client.kv.set({ "jobs/1": "first", "jobs/2": "second" });
  const workers = [run("worker-pool"), run("worker-pool")];
  await Promise.all(workers.map(({ exit }) => exit));
  const done = workers.flatMap(({ output }) => output().trim().split("\n")).filter((line) => line !== "");
  expect(done.map((line) => line.replace(/^worker \d+: /, "")).sort()).toEqual(["first", "second"]);
});

test("leader-election.ts has a new leader after a crash", { timeout: 60_000 }, async () => {
  const first = run("leader-election", "a");
  await first.prints("a: a leads");
  const second = run("leader-election", "b");
  await second.prints("b: a leads");
  first.child.kill("SIGKILL");
  await second.prints("b: b leads");
});

test("service-with-drain.ts is registered while it runs", async () => {
  const { prints, child, exit } = run("service-with-drain");
  await prints("registered");
  expect((await client.services.get("hello"))?.instances).toHaveLength(1);
  child.kill("SIGTERM");
  expect(await exit).toBe(0);
  expect(await client.services.get("hello")).toBeUndefined();
});

test.skipIf(!isInstalled("chromium"))("page.html shows its key, and changes of it", { timeout: 60_000 }, async () => {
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

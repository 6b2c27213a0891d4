// With NODE_USE_ENV_PROXY=1, Node.js sends requests to HTTP_PROXY, also those for loopback. Ours must not go there.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { Child, reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { freeBase } from "./free-base.ts";
import { DAEMON, Site } from "./machines.ts";

const DISTER = join(import.meta.dirname, "../bin/dister.js");
const LIBRARY = import.meta.resolve("@dister/client");
const site = new Site();
/** The targets of the requests that the proxy has received. It passes on none of them. */
const proxied: string[] = [];
const proxy = createServer(({ url }, response) => {
  proxied.push(url!);
  response.writeHead(502).end();
}).on("connect", ({ url }, socket) => {
  proxied.push(url!);
  socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
});
const instance = createServer((_request, response) => response.end("hello"));
let daemon: Child;
let url: string;

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

function start(...args: readonly string[]): Child {
  const variables = ["http_proxy", "https_proxy"].map((name) => `${name}=http://127.0.0.1:${portOf(proxy)}`);
  const environment = ["env", "-i", `PATH=${process.env["PATH"]}`, "NODE_USE_ENV_PROXY=1", ...variables];
  return new Child([...environment, process.execPath, ...args]);
}

async function runProgram(text: string): Promise<string> {
  const program = `import { connect } from "${LIBRARY}"; ${text}`;
  const { stdout, stderr } = await start("--conditions=@dister/source", "--input-type=module", "--eval", program).ended;
  return stdout + stderr;
}

beforeAll(async () => {
  for (const server of [proxy, instance]) await once(server.listen(0, "127.0.0.1"), "listening");
  const [raft, repl, api] = await reservePorts(3);
  const file = join(site.directory, "dister.json");
  const settings = { MinNode: 1, Listen: "127.0.0.1", SavePath: site.directory, Ports: { raft, repl, api } };
  writeFileSync(file, JSON.stringify(settings));
  daemon = start(DAEMON, "--cfg", file);
  url = `http://127.0.0.1:${api}`;
  await until(async () => (await fetch(`${url}/health/ready`).catch(() => undefined))?.ok === true);
  const address = { host: "127.0.0.1", port: portOf(instance) };
  const checks = [{ type: "http", url: `http://127.0.0.1:${address.port}/` }];
  const body = JSON.stringify([{ name: "web", instances: [{ ...address, checks }] }]);
  const init = { method: "POST", headers: { "content-type": "application/json" }, body };
  expect((await fetch(`${url}/api/v1/batch/set-services`, init)).status).toBe(200);
});
beforeEach(() => void proxied.splice(0));
afterAll(async () => {
  await daemon.signal("SIGKILL");
  for (const server of [proxy, instance]) server.close().closeAllConnections();
  await site.close();
});

test("a health check reaches an instance on loopback directly", async () => {
  await expect.poll(async () => (await fetch(`${url}/api/v1/services/web`)).text()).toContain('"state":"passing"');
  expect(proxied).toEqual([]);
});

test.each(["websocket", "http"])("the library with the transport %s reaches loopback directly", async (transport) => {
  const output = await runProgram(`
    await using client = connect({ urls: "${url}", transport: "${transport}", retries: 0 });
    await client.kv.set("a", "1");
    console.log(await (await client.fetch("http://web/")).text());
  `);
  expect(proxied).toEqual([]);
  expect(output).toContain("hello");
});

test("the library and the command line still use the proxy for another machine", async () => {
  const other = "http://node.invalid:4168";
  await runProgram(`await connect({ urls: "${other}", transport: "http", retries: 0 }).kv.get("a")`);
  expect(proxied.splice(0).join()).toContain("node.invalid:4168");
  await start(DISTER, "--api", other, "kv", "get", "a").ended;
  expect(proxied.join()).toContain("node.invalid:4168");
});

test.each(["127.0.0.1", "localhost"])("a command reaches %s directly", async (host) => {
  const { code } = await start(DISTER, "--api", url.replace("127.0.0.1", host), "kv", "set", "a", "2").ended;
  expect({ code, proxied }).toEqual({ code: 0, proxied: [] });
});

test("dister up reaches its nodes directly", async () => {
  const base = await freeBase("127.0.0.1");
  const up = start(DISTER, "up", "--nodes", "1", "--data", join(site.directory, "up"), "--base-port", String(base));
  onTestFinished(async () => void (await up.signal("SIGTERM")));
  await expect.poll(() => proxied.length > 0 || /Ctrl-C/.test(up.output)).toBe(true);
  expect(proxied).toEqual([]);
});

import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { type AddressInfo, createServer as createTcpServer, type Socket } from "node:net";
import { promisify } from "node:util";
import { isLocalAddress } from "@dister/testing/internal";
import { expect, onTestFinished, test, vi } from "vitest";
import { newAgent } from "../src/connection/kept-agents.ts";
import { lightFetch } from "../src/connection/light-fetch.ts";
import { type ClientOptions, connect } from "../src/index.ts";
import { fakeNode, fastClient, NODE_HEADERS } from "./fake-node.ts";

const answer: RequestListener = (_request, response) => response.writeHead(200, NODE_HEADERS).end("value");

/** Starts a node that never closes an idle connection, and a client that makes one attempt for each call. */
async function start(listener = answer, host = "127.0.0.1") {
  const sockets: Socket[] = [];
  const server = createServer({ keepAliveTimeout: 0 }, listener).on("connection", (socket) => sockets.push(socket));
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, host), "listening");
  const url = `http://${host.includes(":") ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`;
  const open = (options?: ClientOptions) => connect({ urls: url, transport: "http", retries: 0, ...options });
  return { server, sockets, url, open };
}

function spyOnFetch() {
  const spy = vi.spyOn(globalThis, "fetch");
  onTestFinished(() => spy.mockRestore());
  return spy;
}

test("the calls of all clients share a connection, and do not use fetch", async () => {
  const fetch = spyOnFetch();
  const { sockets, open } = await start();
  for (const client of [open(), open(), open()]) expect(await client.kv.get("a")).toBe("value");
  expect([sockets.length, fetch.mock.calls.length]).toEqual([1, 0]);
});

test.runIf(await isLocalAddress("::1"))("a node is reached at an IPv6 address", async () => {
  const { open } = await start(answer, "::1");
  expect(await open().kv.get("a")).toBe("value");
});

test.each(["bun", "deno"])("in %s, calls use fetch", async (runtime) => {
  const fetch = spyOnFetch();
  const { open } = await start();
  onTestFinished(() => void delete process.versions[runtime]);
  process.versions[runtime] = "9.0.0";
  await open().kv.get("a");
  expect(fetch).toHaveBeenCalledOnce();
});

test("a program that has given fetch a proxy keeps using it", async () => {
  const fetch = spyOnFetch().mockResolvedValue(new Response("proxied", { headers: NODE_HEADERS }));
  const { open } = await start();
  const key = Symbol.for("undici.globalDispatcher.2");
  const plain = Reflect.get(globalThis, key);
  onTestFinished(() => void Reflect.set(globalThis, key, plain));
  Reflect.set(globalThis, key, new (class ProxyAgent {})());
  expect([await open().kv.get("a"), fetch.mock.calls.length]).toEqual(["proxied", 1]);
});

test("a fetch in the option platform gets the calls", async () => {
  const { open } = await start();
  const fetch = async () => new Response("replaced", { headers: NODE_HEADERS });
  expect(await open({ platform: { fetch } }).kv.get("a")).toBe("replaced");
});

test("after a node has closed an idle connection, the next call opens another", async () => {
  const { sockets, open } = await start();
  const client = open();
  await client.kv.get("a");
  await once(sockets[0]!.end(), "close");
  expect([await client.kv.get("a"), sockets.length]).toEqual(["value", 2]);
});

test("a write on a kept connection that breaks is repeated only as a retry, with the same id", async () => {
  const written = { data: { logId: 1 } };
  const node = await fakeNode(written, "disconnect", written, "disconnect", written);
  const single = fastClient(node.url, { retries: 0 }).client;
  await single.kv.set("a", "1");
  await expect(single.kv.set("a", "2")).rejects.toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME" });
  expect(node.requests).toHaveLength(2);
  const { client } = fastClient(node.url);
  await client.kv.set("a", "3");
  await client.kv.set("a", "4");
  const ids = node.requests.slice(3).map(({ headers }) => headers["x-dister-numbered-id"]);
  expect(ids).toEqual([expect.any(String), ids[0]]);
});

test("a reply that breaks off is an error, and not a short value", async () => {
  const { open } = await start((_request, response) => {
    response.writeHead(200, { ...NODE_HEADERS, "content-length": 5 }).write("val", () => response.destroy());
  });
  await expect(open().kv.get("a")).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
});

test("a signal closes the connection of its call", async () => {
  const { server, open } = await start(() => undefined);
  const aborting = new AbortController();
  const asking = open().kv.get("a", { signal: aborting.signal });
  const [, response] = await once(server, "request");
  aborting.abort(new Error("enough"));
  await Promise.all([expect(asking).rejects.toThrow("enough"), once(response, "close")]);
});

test("a connection that does not come about ends the attempt, which has sent nothing", async () => {
  const silent = createTcpServer((socket) => socket.on("error", () => undefined).resume());
  onTestFinished(() => void silent.close());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const urls = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const client = connect({ urls, retries: 0, fetch: lightFetch(() => newAgent(true, 1)) });
  await expect(client.kv.set("a", "1")).rejects.toMatchObject({
    code: "DISTER_ERR_PEER_UNREACHABLE",
    details: { reason: "ETIMEDOUT", sent: false },
  });
});

test("an idle connection does not keep the process alive", async () => {
  const { url } = await start();
  const program = `
    import { connect } from "@dister/client";
    await connect({ urls: "${url}", transport: "http" }).kv.get("a");
    setImmediate(() => console.log(process.getActiveResourcesInfo().filter((name) => /TCP|Timeout/.test(name))));`;
  const flags = ["--conditions=@dister/source", "--input-type=module", "--eval", program];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname });
  expect(stdout).toBe("[]\n");
});

import { once } from "node:events";
import { until } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { MemoryCluster, ready, request } from "./memory-cluster.ts";

const REUSED = { status: 422, body: { code: "DISTER_ERR_IDEMPOTENCY_KEY_REUSED" } };

const cluster = new MemoryCluster();
/** A client node and three servers. */
let nodes: { readonly url: string }[];
beforeAll(async () => {
  const servers = await cluster.bootstrap(3);
  const client = await cluster.startClient(9, { peers: [1, 2, 3] });
  await ready(client);
  nodes = [client, ...servers];
});
afterAll(() => cluster.close());

function withKey(key: string, node = nodes[0]!) {
  return (method: string, path: string, body: unknown) => request(node, method, path, body, { "idempotency-key": key });
}
const read = async (key: string) => (await request(nodes[0]!, "GET", `/kv?k=${key}`)).body.data;

it("every node refuses a key with another body, query, or operation, and keeps the first outcome", async () => {
  const first = await withKey("a")("POST", "/kv", { key: "1" });
  for (const node of nodes) {
    const send = withKey("a", node);
    expect(await send("POST", "/kv", { key: "2" })).toMatchObject(REUSED);
    expect(await send("POST", "/kv?ttl=60000", { key: "1" })).toMatchObject(REUSED);
    expect(await send("POST", "/counter", { key: "1" })).toMatchObject(REUSED);
    expect((await send("POST", "/kv", { key: "1" })).body).toEqual(first.body);
  }
  expect([await read("key"), await read("1")]).toEqual(["1", null]);
});

it("a key is used up by a write that the state has rejected", async () => {
  await request(nodes[0]!, "POST", "/kv", { word: "text" });
  const add = (key: string) => withKey("rejected")("POST", "/counter", { key });
  expect([(await add("word")).status, (await add("other")).status, (await add("word")).status]).toEqual([
    409, 422, 409,
  ]);
});

it("only one of several different writes that run at once succeeds", async () => {
  const replies = await Promise.all(nodes.map((node, at) => withKey("race", node)("PUT", "/kv/race", String(at))));
  const statuses = replies.map(({ status }) => status);
  expect(statuses.toSorted()).toEqual([200, 422, 422, 422]);
  expect(await read("race")).toBe(String(statuses.indexOf(200)));
});

it("whitespace, the order of fields, and the transport make no difference", async () => {
  const socket = new WebSocket(`${nodes[1]!.url.replace("http", "ws")}/ws`);
  onTestFinished(() => socket.close());
  const replies: unknown[] = [];
  socket.addEventListener("message", ({ data }) => replies.push(JSON.parse(data)));
  await once(socket, "open", { signal: AbortSignal.timeout(10_000) });
  const json = await withKey("json")("POST", "/kv?ttl=60000", ' { "x": "1",\n "y": "\\u0032" } ');
  const raw = await withKey("raw")("PUT", "/kv/raw", "1");
  for (const [message, first] of [
    [{ id: 1, op: "kv.set", query: { ttl: 60_000 }, body: { y: "2", x: "1" }, requestId: "json" }, json],
    [{ id: 2, op: "key.put", query: { k: "raw" }, body: "1", requestId: "raw" }, raw],
  ] as const) {
    expect(first.status).toBe(200);
    socket.send(JSON.stringify(message));
    await expect.poll(() => replies.at(-1), { timeout: 5_000 }).toMatchObject({ data: first.body.data });
  }
});

it("a registration is the same at every node, although each would check its loopback address itself", async () => {
  const body = [{ name: "local", type: "tcp", node: [{ host: "127.0.0.1", port: 1 }] }];
  for (const node of nodes) expect((await withKey("local", node)("POST", "/service", body)).status).toBe(200);
});

it("a retry may wait for a shorter time", async () => {
  for (const wait of [5_000, 1_000]) {
    expect((await withKey("lock")("POST", `/lock?wait=${wait}`, { name: "l", ttl: 60_000 })).status).toBe(200);
  }
});

it("a numbered id has no fingerprint", async () => {
  await withKey("s~1~1")("POST", "/kv", { numbered: "1" });
  expect(cluster.state.outcome("s~1~1")).toEqual({ logId: expect.any(Number), changed: 1 });
});

it("a new leader refuses a key that was used at the old one", async () => {
  const first = await withKey("old", cluster.leader)("POST", "/kv", { led: "1" });
  await cluster.leader!.stop();
  await until(() => cluster.leader !== undefined);
  const send = withKey("old", cluster.leader);
  expect(await send("POST", "/kv", { led: "2" })).toMatchObject(REUSED);
  expect((await send("POST", "/kv", { led: "1" })).body).toEqual(first.body);
});

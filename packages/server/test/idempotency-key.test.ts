import { once } from "node:events";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { NUMBERED_ID_HEADER } from "@dister/types/internal";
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
const read = async (key: string) => (await request(nodes[0]!, "GET", `/api/v1/values/${key}`)).body;

it("every node refuses a key with another body, query, or operation, and keeps the first outcome", async () => {
  const first = await withKey("a")("POST", "/api/v1/batch/set-keys", { key: "1" });
  for (const node of nodes) {
    const send = withKey("a", node);
    expect(await send("POST", "/api/v1/batch/set-keys", { key: "2" })).toMatchObject(REUSED);
    expect(await send("POST", "/api/v1/batch/set-keys?ttlMs=60000", { key: "1" })).toMatchObject(REUSED);
    expect(await send("POST", "/api/v1/counters/1", {})).toMatchObject(REUSED);
    expect((await send("POST", "/api/v1/batch/set-keys", { key: "1" })).body).toEqual(first.body);
  }
  expect([await read("key"), await read("1")]).toEqual([
    "1",
    expect.objectContaining({ code: "DISTER_ERR_KEY_NOT_FOUND" }),
  ]);
});

it("two operations differ even if their parameters and bodies are equal", async () => {
  expect((await withKey("same")("POST", "/api/v1/batch/purge-keys", ["none"])).status).toBe(200);
  expect(await withKey("same")("POST", "/api/v1/batch/delete-keys", ["none"])).toMatchObject(REUSED);
});

it("a key is used up by a write that the state has rejected", async () => {
  await request(nodes[0]!, "POST", "/api/v1/batch/set-keys", { word: "text" });
  const add = (key: string) => withKey("rejected")("POST", `/api/v1/counters/${key}`, {});
  expect([(await add("word")).status, (await add("other")).status, (await add("word")).status]).toEqual([
    409, 422, 409,
  ]);
});

it("only one of several different writes that run at once succeeds", async () => {
  const replies = await Promise.all(
    nodes.map((node, at) => withKey("race", node)("PUT", "/api/v1/keys/race", String(at))),
  );
  const statuses = replies.map(({ status }) => status);
  expect(statuses.toSorted((a, b) => a - b)).toEqual([200, 422, 422, 422]);
  expect(await read("race")).toBe(String(statuses.indexOf(200)));
});

it("whitespace, the order of fields, and the transport make no difference", async () => {
  const socket = new WebSocket(`${nodes[1]!.url.replace("http", "ws")}/api/v1/ws`);
  onTestFinished(() => socket.close());
  const replies: unknown[] = [];
  socket.addEventListener("message", ({ data }) => replies.push(JSON.parse(data)));
  await once(socket, "open");
  const json = await withKey("json")("POST", "/api/v1/batch/set-keys?ttlMs=60000", ' { "x": "1",\n "y": "\\u0032" } ');
  const raw = await withKey("raw")("PUT", "/api/v1/keys/raw", "1");
  for (const [message, first] of [
    [{ id: 1, op: "kv.setMany", query: { ttlMs: 60_000 }, body: { y: "2", x: "1" }, requestId: "json" }, json],
    [{ id: 2, op: "kv.set", query: { key: "raw" }, body: "1", requestId: "raw" }, raw],
  ] as const) {
    expect(first.status).toBe(200);
    socket.send(JSON.stringify(message));
    await expect.poll(() => replies.at(-1)).toMatchObject({ data: first.body });
  }
});

it("a registration is the same at every node, although each would check its loopback address itself", async () => {
  const body = [{ name: "local", instances: [{ host: "127.0.0.1", port: 1 }] }];
  for (const node of nodes)
    expect((await withKey("local", node)("POST", "/api/v1/batch/set-services?replace=true", body)).status).toBe(200);
});

it("a retry may wait for a shorter time", async () => {
  for (const wait of [5_000, 1_000]) {
    expect((await withKey("lock")("POST", `/api/v1/locks/l?waitMs=${wait}`, { ttlMs: 60_000 })).status).toBe(200);
  }
});

it("a key that looks like a numbered id is as opaque as any other", async () => {
  // As numbers, the first key would confirm the second one, and the third would be too far ahead.
  const keys = ["s~2~2", "s~1~1", "s~9999~1", "s~1~1~", "~".repeat(LIMITS.requestIdCharsMax)];
  for (const [at, key] of keys.entries()) {
    const add = (node: (typeof nodes)[number], by: number) =>
      withKey(key, node)("POST", "/api/v1/counters/opaque", { by });
    for (const node of nodes) {
      expect((await add(node, 1)).body).toMatchObject({ value: at + 1 });
      expect((await add(node, 2)).body).toMatchObject({ ...REUSED.body, details: { requestId: key } });
    }
  }
});

it("a numbered id is compared with its first request too, and is confirmed by a later one", async () => {
  const send = (node: (typeof nodes)[number], id: string, by: number) =>
    request(node, "POST", "/api/v1/counters/numbered", { by }, { [NUMBERED_ID_HEADER]: id });
  for (const node of nodes) {
    expect((await send(node, "n~1~1", 1)).body).toMatchObject({ value: 1 });
    expect(await send(node, "n~1~1", 2)).toMatchObject(REUSED);
  }
  await send(nodes[0]!, "n~2~2", 1);
  await expect.poll(() => cluster.state.outcome("n~1~1")).toBeUndefined();
});

it("a new leader refuses a key that was used at the old one", async () => {
  const first = await withKey("old", cluster.leader)("POST", "/api/v1/batch/set-keys", { led: "1" });
  await cluster.leader!.stop();
  await until(() => cluster.leader !== undefined);
  const send = withKey("old", cluster.leader);
  expect(await send("POST", "/api/v1/batch/set-keys", { led: "2" })).toMatchObject(REUSED);
  expect((await send("POST", "/api/v1/batch/set-keys", { led: "1" })).body).toEqual(first.body);
});

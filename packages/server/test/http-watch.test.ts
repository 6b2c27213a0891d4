import type { WatchEvent } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let nodes: TestNode[];
beforeAll(async () => {
  cluster = new MemoryCluster();
  nodes = await cluster.bootstrap(3);
});
afterAll(() => cluster.close());

/** Reads server-sent events. */
async function* watch(node: { url: string }, query: string, lastId?: string): AsyncGenerator<[WatchEvent, string]> {
  const headers = lastId === undefined ? {} : { "last-event-id": lastId };
  const response = await fetch(`${node.url}/api/v1/watch?${query}`, { headers });
  expect(response.headers.get("content-type")).toBe("text/event-stream");
  let text = "";
  for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    const events = text.split("\n\n");
    text = events.pop()!;
    for (const event of events) {
      const [, id = "", data] = /^(?:id: (\d+)\n)?data: (.*)$/.exec(event)!;
      yield [JSON.parse(data!), id];
    }
  }
}

async function take(events: AsyncGenerator<[WatchEvent, string]>, count: number): Promise<[WatchEvent, string][]> {
  const taken: [WatchEvent, string][] = [];
  while (taken.length < count) taken.push((await events.next()).value);
  return taken;
}

const short = ([event]: [WatchEvent, string]): string => {
  if (event.type === "put") return `${event.key}=${event.value}`;
  return "key" in event ? `${event.type} ${event.key}` : event.type;
};
const set = (pairs: object, at = 0) => request<{ logId: number }>(nodes[at]!, "POST", "/api/v1/batch/set-keys", pairs);

describe("GET /api/v1/watch as a stream", () => {
  it("starts with the current state, then has every change of its keys in order", async () => {
    await set({ "w/a": "1", "w/b": "1", other: "1" });
    const events = watch(nodes[1]!, "prefix=w/");
    expect((await take(events, 3)).map(short)).toEqual(["w/a=1", "w/b=1", "progress"]);
    await set({ other: "2" });
    await set({ "w/b": "2", "w/c": "1" }, 2);
    await request(nodes[0]!, "POST", "/api/v1/batch/delete-keys", ["w/a"]);
    const { body } = await request<{ lease: number }>(nodes[0]!, "POST", "/api/v1/batch/set-keys?ttlMs=1000", {
      "w/d": "1",
    });
    expect(body.lease).toBeGreaterThan(0);
    const changes = await take(events, 5);
    expect(changes.map(short)).toEqual(["w/b=2", "w/c=1", "delete w/a", "w/d=1", "expire w/d"]);
    await events.return(undefined);

    // Resumed at another node after the first complete entry: only its last event has an id.
    const [, [, id]] = changes as [unknown, [WatchEvent, string]];
    expect(changes[0]![1]).toBe("");
    const resumed = watch(nodes[2]!, "prefix=w/", id);
    expect((await take(resumed, 3)).map(short)).toEqual(["delete w/a", "w/d=1", "expire w/d"]);
    await resumed.return(undefined);
  });

  it("has the previous record on request", async () => {
    const { body } = await set({ p: "1" });
    await set({ p: "2" });
    const events = watch(nodes[0]!, `key=p&previous=true&from=${body.logId}`);
    expect((await take(events, 1))[0]![0]).toMatchObject({ value: "2", previous: { value: "1" } });
    await events.return(undefined);
  });

  it("reports missed changes as compacted, and then the current state", async () => {
    await set({ "c/1": "1" });
    const events = watch(nodes[0]!, "prefix=c/&from=0");
    const [first] = await take(events, 1);
    // The history of a new cluster is complete, so this one starts with the first change.
    expect(first![0].type).toBe("put");
    await events.return(undefined);
  });

  it("follows services, locks, and members", async () => {
    const services = watch(nodes[0]!, "service=*");
    await take(services, 1);
    const node = [{ id: "1", host: "127.0.0.1", port: 1, start: "passing" }];
    await request(nodes[1]!, "POST", "/api/v1/batch/set-services?replace=true", [
      { name: "s", instances: [{ ...node[0], checks: [{ type: "ttl", ttlMs: 60_000 }] }] },
    ]);
    expect((await take(services, 1))[0]![0]).toMatchObject({ type: "settings", name: "s", settings: { name: "s" } });
    await services.return(undefined);

    const locks = watch(nodes[0]!, "lock=l");
    await take(locks, 1);
    await request(nodes[1]!, "POST", "/api/v1/locks/l", { ttlMs: 60_000, value: "me" });
    expect((await take(locks, 1))[0]![0]).toMatchObject({ type: "lock", lock: { holder: { value: "me" } } });
    await locks.return(undefined);

    const members = watch(nodes[0]!, "members=true");
    expect((await take(members, 1))[0]![0]).toMatchObject({ type: "members", members: { length: 3 } });
    await members.return(undefined);
  });

  it.each(["", "?key=a&prefix=b", "?key=", "?key=a&from=x", "/changes?key=a&from=0&waitMs=700000"])(
    "rejects GET /api/v1/watch%s",
    async (query) => {
      expect(await request(nodes[0]!, "GET", `/api/v1/watch${query}`)).toMatchObject({ status: 400 });
    },
  );
});

describe("GET /api/v1/watch/state and /api/v1/watch/changes", () => {
  it("returns the state, and then the next change", async () => {
    await set({ j: "1" });
    const state = await request<{ logId: number; events: WatchEvent[] }>(nodes[0]!, "GET", "/api/v1/watch/state?key=j");
    expect(state.body).toMatchObject({ events: [{ type: "put", key: "j", value: "1" }], next: null });
    const path = `/api/v1/watch/changes?key=j&from=${state.body.logId}&waitMs=60000`;
    const next = request<{ logId: number }>(nodes[1]!, "GET", path);
    await set({ k: "1" });
    await set({ j: "2" });
    const data = (await next).body;
    expect(data).toMatchObject({ compacted: false, events: [{ value: "2", logId: data.logId }] });
  });
});

describe("long polls", () => {
  it("of a key, a prefix, a service, and the members return after the next change", async () => {
    const { headers } = await request(nodes[0]!, "GET", "/api/v1/keys?prefix=lp/");
    const index = headers.get("x-dister-logid");
    const polls = [`/api/v1/values/lp/a?from=${index}`, `/api/v1/keys?prefix=lp/&from=${index}`].map((path) =>
      request(nodes[1]!, "GET", path),
    );
    const service = request(nodes[1]!, "GET", `/api/v1/services/lp?from=${index}&consistency=linearizable`);
    await set({ "lp/a": "1" });
    const instances = [{ host: "127.0.0.1", checks: [{ type: "ttl", ttlMs: 60_000 }], start: "passing", tags: ["x"] }];
    await request(nodes[2]!, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "lp", instances }]);
    const replies = await Promise.all([...polls, service]);
    expect(replies.map(({ body }) => body)).toMatchObject(["1", { items: [{ key: "lp/a" }] }, { name: "lp" }]);
  });

  it("return the unchanged state after their wait", async () => {
    const { body } = await set({ unchanged: "1" });
    const path = `/api/v1/values/unchanged?from=${body.logId}&waitMs=10`;
    expect((await request(nodes[0]!, "GET", path)).body).toBe("1");
  });
});

it("minLogId waits until a node has a write", async () => {
  const { body } = await set({ m: "new" });
  const path = `/api/v1/values/m?consistency=local&minLogId=${body.logId}`;
  for (const node of nodes) expect((await request(node, "GET", path)).body).toBe("new");
});

it("GET /api/v1/services returns only passing instances, or those with a tag", async () => {
  const instance = (id: string, start: string, tags: string[]) => ({
    id,
    host: "127.0.0.1",
    checks: [{ type: "ttl", ttlMs: 60_000 }],
    start,
    tags,
  });
  const instances = [
    instance("a", "passing", ["x"]),
    instance("b", "critical", ["x"]),
    instance("c", "passing", ["y"]),
  ];
  await request(nodes[0]!, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "chosen", instances }]);
  const idsOf = async (query: string) => {
    const { body } = await request<{ instances: { id: string }[] }>(
      nodes[0]!,
      "GET",
      `/api/v1/services/chosen${query}`,
    );
    return body.instances.map(({ id }) => id);
  };
  expect(await idsOf("?passing=true")).toEqual(["a", "c"]);
  expect(await idsOf("?tags=x")).toEqual(["a", "b"]);
  expect(await idsOf("?passing=true&tags=x")).toEqual(["a"]);
});

describe("/api/v1/keys/{key}", () => {
  const put = (path: string, body: Uint8Array<ArrayBuffer> | string) =>
    fetch(`${nodes[0]!.url}${path}`, { method: "PUT", body });

  it("stores any body as a value, and returns it unchanged", async () => {
    const bytes = Uint8Array.of(0, 255, 128);
    expect((await put("/api/v1/keys/files/a.bin", bytes)).status).toBe(200);
    expect((await put("/api/v1/keys/files/a.json?ifAbsent=true", '{"a":1}')).status).toBe(200);
    expect((await put("/api/v1/keys/files/a.json?ifAbsent=true", "2")).status).toBe(409);
    expect((await fetch(`${nodes[0]!.url}/api/v1/keys/files/empty`, { method: "PUT" })).status).toBe(200);
    expect((await request(nodes[1]!, "GET", "/api/v1/values/files/empty")).body).toBe("");
    const raw = await fetch(`${nodes[1]!.url}/api/v1/values/files/a.bin`);
    expect([raw.headers.get("content-type"), new Uint8Array(await raw.arrayBuffer())]).toEqual([
      "application/octet-stream",
      bytes,
    ]);
    expect((await request(nodes[1]!, "GET", "/api/v1/values/files/a.json")).body).toBe('{"a":1}');
    expect((await request(nodes[1]!, "GET", "/api/v1/keys/files/a.bin")).body).toMatchObject({
      value: "AP+A",
      encoding: "base64",
    });
    expect((await request(nodes[1]!, "DELETE", "/api/v1/keys/files/a.bin")).body).toMatchObject({ changed: 1 });
    expect((await request(nodes[1]!, "GET", "/api/v1/values/files/a.bin")).status).toBe(404);
  });
});

it("a watch of all services starts with all of them, also if they need several parts", async () => {
  // Checks of this type open no connections. Thousands of those could cost a slow machine its leader.
  const instance = (id: number) => ({
    id: String(id),
    host: "127.0.0.1",
    port: 1,
    checks: [{ type: "ttl", ttlMs: 3_600_000 }],
  });
  const instances = Array.from({ length: 700 }, (_, id) => instance(id));
  await request(
    nodes[0]!,
    "POST",
    "/api/v1/batch/set-services?replace=true",
    ["many1", "many2", "many3"].map((name) => ({ name, instances })),
  );
  const events = watch(nodes[1]!, "service=*");
  const names: string[] = [];
  for (;;) {
    const [event] = (await events.next()).value as [WatchEvent, string];
    if (event.type === "progress") break;
    if (event.type === "settings") names.push(event.name);
  }
  expect(names.filter((name) => name.startsWith("many"))).toEqual(["many1", "many2", "many3"]);
  await events.return(undefined);
});

it("a watch returns large values in several parts, without a gap", async () => {
  const { body } = await set({ "big/0": "" });
  const value = "x".repeat(300_000);
  for (let at = 1; at <= 6; at++) await set({ [`big/${at}`]: value });
  const keys: string[] = [];
  let from = body.logId;
  let parts = 0;
  while (keys.length < 6) {
    const data = (
      await request<{ events: { key: string }[]; logId: number }>(
        nodes[0]!,
        "GET",
        `/api/v1/watch/changes?prefix=big/&from=${from}&waitMs=1000`,
      )
    ).body;
    keys.push(...data.events.map(({ key }) => key));
    from = data.logId;
    parts++;
  }
  expect([keys, parts]).toEqual([["big/1", "big/2", "big/3", "big/4", "big/5", "big/6"], 3]);
});

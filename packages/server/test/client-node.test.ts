import { until } from "@dister/testing/internal";
import { type KvRecord, type Service, STATUS } from "@dister/types/internal";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { MemoryCluster, request, type TestClient, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
beforeEach(() => {
  cluster = new MemoryCluster();
});
afterEach(() => cluster.close());

/** Three servers and a client node with the address of one of them. */
async function withClient(options: { cacheBytes?: number; holdMs?: number } = {}): Promise<{
  servers: TestNode[];
  client: TestClient;
}> {
  const servers = await cluster.bootstrap(3);
  const client = await cluster.startClient(9, { peers: [2], ...options });
  await until(() => client.node.notReady === undefined);
  await until(() => viewOf(client).up.length === 3);
  return { servers, client };
}

function viewOf(client: TestClient): TestClient["node"]["operations"]["view"] {
  return client.node.operations.view;
}

const local = (key: string): string => `/kv?k=${key}&consistency=local`;

/** Waits until a local read has a value; null for a missing key. */
async function hasValue(client: TestClient, key: string, value: string | null): Promise<void> {
  await until(async () => (await request(client, "GET", local(key))).body.data === value);
}

describe("a client node", () => {
  it("discovers all servers through one, does not become a member, and stores only its identity", async () => {
    const { servers, client } = await withClient();
    expect(viewOf(client).up).toEqual(servers.map(({ id }) => id));
    expect(viewOf(client).cluster).toBe(servers[0]!.node.components.identity.current.clusterId);
    const members = servers[0]!.node.status!.membership.members.map(({ id }) => id);
    expect(members).toEqual(servers.map(({ id }) => id));
    await request(client, "POST", "/kv", { a: "1" });
    expect(client.fileSystem.list("/dister.db")).toEqual(["identity.json"]);
  });

  it("supports all calls for keys and services like a server", async () => {
    const { servers, client } = await withClient();
    const put = await request(client, "POST", "/kv", { "app/a": "1", "app/b": "2", other: "3" });
    expect(put).toMatchObject({ status: 200, body: { data: { changed: 3 } } });
    expect((await request(client, "GET", "/kv?k=app/a")).body).toEqual({ result: 1, message: "ok", data: "1" });
    expect((await request(client, "GET", "/kv")).body.data).toEqual({ "app/a": "1", "app/b": "2", other: "3" });
    const page = "/kv?prefix=app/&limit=1&meta=1";
    expect((await request(client, "GET", page)).body).toEqual((await request(servers[0]!, "GET", page)).body);
    expect((await request(client, "DELETE", "/kv", ["app/a"])).body.data).toMatchObject({ changed: 1 });
    const gone = await request(client, "GET", "/kv?k=app/a");
    expect(gone).toMatchObject({ status: 404, body: { code: "DISTER_ERR_KEY_NOT_FOUND" } });

    const db = { name: "db", type: "tcp", instances: [{ host: "127.0.0.5", port: "5432", pass: "secret" }] };
    expect((await request(client, "POST", "/service", [db])).status).toBe(200);
    const shown = await request<Service>(client, "GET", "/service?name=db");
    const atServer = await request(servers[0]!, "GET", "/service?name=db&consistency=linearizable");
    expect(shown.body.data).toEqual(atServer.body.data);
    expect(JSON.stringify(shown.body)).not.toContain("secret");
    expect((await request(client, "GET", "/balance?name=db")).body.code).toBe("DISTER_ERR_NO_HEALTHY_INSTANCE");
    expect((await request(client, "DELETE", "/service", ["db"])).body.data).toMatchObject({ changed: 1 });
    expect((await request(client, "GET", "/service?name=db")).status).toBe(404);
    expect((await request(client, "GET", "/service")).body.data).not.toHaveProperty("db");
  });

  it("returns the same errors as a server", async () => {
    const { servers, client } = await withClient();
    for (const [method, path, body] of [
      ["POST", "/kv", { "": "1" }],
      ["POST", "/service", [{ name: "x", type: "none", instances: [] }]],
      ["DELETE", "/node", ["unknown"]],
      ["GET", "/kv?limit=0", undefined],
      ["POST", "/cluster/transfer", { to: "unknown" }],
    ] as const) {
      const [own, its] = await Promise.all([client, servers[0]!].map((node) => request(node, method, path, body)));
      expect([path, own!.status, own!.body]).toEqual([path, its!.status, its!.body]);
    }
  });

  it("forwards cluster operations: members and leadership transfer", async () => {
    const { servers, client } = await withClient();
    const listed = await request<{ id: string; role: number }[]>(client, "GET", "/node");
    expect(listed.body.data.map(({ id }) => id)).toEqual(servers.map(({ id }) => id));
    const to = servers.find((server) => server !== cluster.leader)!;
    expect((await request(client, "POST", "/cluster/transfer", { to: to.id })).body.data).toEqual({ to: to.id });
    await until(() => cluster.leader === to);
    await until(() => viewOf(client).client.leader === to.id);
    const away = servers.find((server) => server !== to)!;
    expect((await request(client, "DELETE", "/node", [away.id])).status).toBe(200);
    const left = await request<unknown[]>(client, "GET", "/node");
    expect(left.body.data).toHaveLength(2);
  });

  it("forwards status reports of applications to the leader", async () => {
    const { servers, client } = await withClient();
    const node = { host: "worker-1", intervalMs: 100, ttlMs: 60_000 };
    await request(client, "POST", "/service", [{ name: "workers", type: "ttl", instances: [node] }]);
    const report = (name: string) => request(client, "POST", "/service/report", [{ name, host: "worker-1" }]);
    expect((await report("workers")).body).toMatchObject({ result: 1, data: { taken: 1 } });
    await until(() => servers.every(({ state }) => state.service("workers")?.instances[0]?.health === "passing"));
    expect((await report("unknown")).body).toMatchObject({ result: 0, code: "DISTER_ERR_SERVICE_NOT_FOUND" });
  });

  it("is listed as a client of the server that it follows", async () => {
    const { servers, client } = await withClient();
    const followed = servers.find(({ id }) => id === viewOf(client).client.following)!;
    const { body } = await request<{ clients: object[] }>(followed, "GET", "/cluster/status");
    expect(body.data.clients).toEqual([{ id: client.id, name: "client9", ip: "127.0.0.1", version: "0.0.0" }]);
    await client.stop();
    await until(async () => {
      const status = await request<{ clients: object[] }>(followed, "GET", "/cluster/status");
      return status.body.data.clients.length === 0;
    });
  });
});

describe("GET /metrics of a client node", () => {
  it("has samples of the delay of the event loop, as that of a server has", async () => {
    const { servers, client } = await withClient();
    for (const { url } of [client, servers[0]!]) {
      await until(async () => {
        const text = await (await fetch(`${url}/metrics`)).text();
        return Number(/^dister_event_loop_delay_p99_seconds (\S+)$/m.exec(text)![1]) > 0;
      });
    }
  });

  it("has the metrics of a server and its own, and counts cache hits", async () => {
    const { client, servers } = await withClient();
    await request(client, "POST", "/kv", { a: "1" });
    await until(async () => {
      await request(client, "GET", local("a"));
      return /^dister_client_cache_hits_total 1$/m.test(await client.node.metrics.text());
    });
    const text = await (await fetch(`${client.url}/metrics`)).text();
    const sharedMetrics = (scrape: string) => scrape.match(/^# TYPE (?!dister_client_).+$/gm)!;
    expect(sharedMetrics(text)).toEqual(sharedMetrics(await servers[0]!.node.metrics.text()));
    expect(text).toMatch(/^dister_client_cache_hits_total 1$/m);
    expect(text).toMatch(/^dister_client_servers 3$/m);
    expect(text).toMatch(/^dister_ready 1$/m);
  });
});

describe("the cache of a client node", () => {
  it("serves only local reads, marked with age and log id", async () => {
    const { servers, client } = await withClient();
    await request(servers[0]!, "POST", "/kv", { a: "1" });
    const first = await request(client, "GET", "/kv?k=a");
    expect(first.body).toEqual({ result: 1, message: "ok", data: "1" });
    await until(async () => (await request(client, "GET", local("a"))).body.cached === true);
    const cached = await request(client, "GET", local("a"));
    expect(cached.body).toMatchObject({ data: "1", cached: true });
    expect(cached.body.ageMs).toBeGreaterThanOrEqual(0);
    expect(String(cached.body.logId)).toBe(cached.headers.get("x-dister-logid"));
    expect((await request(client, "GET", "/kv?k=a")).body.cached).toBeUndefined();
  });

  it("follows changed keys and stores missing ones", async () => {
    const { servers, client } = await withClient();
    expect((await request(client, "GET", local("a"))).status).toBe(404);
    await until(() => viewOf(client).client.cache.keys === 1);
    for (const [i, server] of servers.entries()) {
      await request(server, "POST", "/kv", { a: String(i) });
      await hasValue(client, "a", String(i));
    }
    await request(servers[1]!, "DELETE", "/kv", ["a"]);
    await hasValue(client, "a", null);
    expect((await request(client, "GET", local("a"))).status).toBe(404);
  });

  it("includes a write of the client in its next local read", async () => {
    const { client } = await withClient();
    for (let i = 0; i < 30; i++) {
      await request(client, "POST", "/kv", { a: String(i) });
      expect((await request(client, "GET", local("a"))).body.data).toBe(String(i));
    }
  });

  it("is disabled with 0 bytes", async () => {
    const { client } = await withClient({ cacheBytes: 0 });
    await request(client, "POST", "/kv", { a: "1" });
    for (let i = 0; i < 3; i++) {
      expect((await request(client, "GET", local("a"))).body).toEqual({ result: 1, message: "ok", data: "1" });
    }
    expect(viewOf(client).client.cache).toMatchObject({ keys: 0, bytes: 0 });
  });
});

describe("a client node whose servers fail", () => {
  it("continues with the remaining servers without losing acknowledged writes", async () => {
    const { client } = await withClient();
    await request(client, "POST", "/kv", { before: "1" });
    await cluster.leader!.kill();
    const reply = await request(client, "POST", "/kv", { after: "1" });
    expect(reply.status).toBe(200);
    expect((await request(client, "GET", "/kv?k=before")).body.data).toBe("1");
    expect((await request(client, "GET", "/kv?k=after")).body.data).toBe("1");
  });

  it("retries a write with a lost reply on another server, and it is applied once (C2)", async () => {
    const { client } = await withClient({ holdMs: 6_000 });
    const leader = cluster.leader!;
    await until(() => viewOf(client).client.leader === leader.id);
    // The leader applies the write, but its reply is lost.
    cluster.network.cut(leader.id, client.id);
    const reply = await request(client, "POST", "/kv", { once: "1" });
    expect(reply).toMatchObject({ status: 200, body: { data: { changed: 1 } } });
    const read = await request<KvRecord>(client, "GET", "/kv?k=once&meta=1");
    expect(read.body.data).toMatchObject({ value: "1", version: 1 });
    cluster.network.heal(leader.id, client.id);
  });

  it("returns an unknown outcome for a write that can have been applied, and the outcome on a retry (C2)", async () => {
    const { servers, client } = await withClient({ holdMs: 1_000 });
    for (const server of servers) cluster.network.cut(server.id, client.id);
    const id = { "idempotency-key": "my-own" };
    const unknown = await request(client, "POST", "/kv", { once: "1" }, id);
    expect(unknown).toMatchObject({ status: 504, body: { code: "DISTER_ERR_UNKNOWN_OUTCOME" } });
    for (const server of servers) cluster.network.heal(server.id, client.id);
    const again = await request(client, "POST", "/kv", { once: "1" }, id);
    expect(again.status).toBe(200);
    const read = await request<KvRecord>(servers[0]!, "GET", "/kv?k=once&meta=1");
    expect(read.body.data).toMatchObject({ version: 1 });
  });

  it.each([
    ["only reads", { op: "get", key: "a" }, "DISTER_ERR_TIMEOUT"],
    ["writes", { op: "put", key: "a", value: "1" }, "DISTER_ERR_UNKNOWN_OUTCOME"],
  ])("a transaction that %s and gets no reply fails with the error that fits it", async (_what, operation, code) => {
    const { servers, client } = await withClient({ holdMs: 1_000 });
    for (const server of servers) cluster.network.cut(server.id, client.id);
    const reply = await request(client, "POST", "/txn", { else: [operation] });
    expect(reply.body.code).toBe(code);
    for (const server of servers) cluster.network.heal(server.id, client.id);
  });

  it("follows another server from the same log id when its server fails", async () => {
    const { servers, client } = await withClient();
    await request(client, "POST", "/kv", { a: "1" });
    await hasValue(client, "a", "1");
    const followed = servers.find(({ id }) => id === viewOf(client).client.following)!;
    await followed.kill();
    await until(() => viewOf(client).client.following !== null && viewOf(client).client.following !== followed.id);
    const left = servers.find((server) => server !== followed)!;
    expect((await request(left, "POST", "/kv", { a: "2" })).status).toBe(200);
    await hasValue(client, "a", "2");
  });

  it("gives the same answer for /kv/<key> as for /kv?k=<key> if no server is reachable", async () => {
    const { servers, client } = await withClient({ holdMs: 300 });
    await request(client, "POST", "/kv", { a: "1" });
    await until(async () => (await request(client, "GET", local("a"))).body.cached === true);
    for (const server of servers) await server.kill();
    await until(() => client.node.notReady !== undefined);

    for (const path of [local("a"), "/kv/a?consistency=local"]) {
      expect(await request(client, "GET", path), path).toMatchObject({ status: 200, body: { data: "1", stale: true } });
      expect((await request(client, "GET", `${path}&meta=1`)).body, path).toMatchObject({
        data: { value: "1" },
        stale: true,
      });
    }
    const raw = await fetch(`${client.url}/kv/a?consistency=local&raw=1`);
    expect([raw.status, raw.headers.has("x-dister-stale"), await raw.text()]).toEqual([200, true, "1"]);
    for (const path of ["/kv?k=a", "/kv/a"]) {
      expect(await request(client, "GET", path), path).toMatchObject({
        status: 503,
        body: { code: "DISTER_ERR_NO_SERVER" },
      });
    }
  });

  it("returns the last known services as stale and rejects writes if no server is reachable", {
    tags: "slow",
  }, async () => {
    const { servers, client } = await withClient({ holdMs: 300 });
    const db = { name: "db", type: "tcp", instances: [{ host: "127.0.0.1", port: String(new URL(client.url).port) }] };
    await request(client, "POST", "/service", [db]);
    await until(async () => (await request(client, "GET", "/balance?name=db")).status === 200);
    await request(client, "GET", "/service");
    for (const server of servers) await server.kill();
    await until(() => client.node.notReady !== undefined);

    const shown = await request<Service>(client, "GET", "/service?name=db");
    expect(shown).toMatchObject({
      status: 200,
      body: { stale: true, data: { instances: [{ status: STATUS.alive }] } },
    });
    expect(shown.body.ageMs).toBeGreaterThanOrEqual(0);
    expect((await request(client, "GET", "/balance?name=db")).body).toMatchObject({ stale: true });
    expect((await request(client, "GET", "/service")).body).toMatchObject({ stale: true });
    for (const call of ["/service?name=new", "/balance?name=new"]) {
      const unknown = await request(client, "GET", call);
      expect(unknown).toMatchObject({ status: 503, body: { code: "DISTER_ERR_BEHIND" } });
      expect(unknown.body.message).toMatch(
        /it answered "no service named 'new'", but its data is stale\. Try again, or use another node$/,
      );
    }
    const health = await request(client, "GET", "/health");
    expect(health).toMatchObject({ status: 503, body: { code: "DISTER_ERR_NO_SERVER" } });
    expect(health.body.message).toMatch(/^not connected to a server .* the cache was last updated \d+ ms ago$/);
    const refusal = { status: 503, body: { code: "DISTER_ERR_NO_SERVER" } };
    expect(await request(client, "POST", "/kv", { a: "1" })).toMatchObject(refusal);
    expect(await request(client, "GET", "/kv?k=a")).toMatchObject(refusal);
    expect(await request(client, "GET", "/service?consistency=linearizable")).toMatchObject(refusal);
    expect(await request(client, "GET", "/node")).toMatchObject(refusal);
    expect((await request(client, "GET", "/cluster/status")).status).toBe(200);

    await Promise.all(servers.map(({ number }) => cluster.start(number, { minNode: 3, peers: [1, 2, 3] })));
    await until(() => client.node.notReady === undefined);
    expect((await request(client, "GET", "/service?name=db")).body.stale).toBeUndefined();
    expect((await request(client, "POST", "/kv", { a: "1" })).status).toBe(200);
  });
});

describe("a client node whose cluster was restored", () => {
  it("follows the new cluster and discards the data of the old one", { tags: "slow" }, async () => {
    const { servers, client } = await withClient();
    const service = (name: string) => ({ name, type: "tcp", instances: [{ host: "127.0.0.1", port: 9 }] });
    for (const value of ["1", "2", "3"]) await request(client, "POST", "/kv", { a: value });
    await request(client, "POST", "/service", [service("old")]);
    expect((await request(client, "GET", local("a"))).body.data).toBe("3");
    expect((await request(client, "GET", "/service?name=old")).status).toBe(200);

    await Promise.all(servers.map((server) => server.kill()));
    const restored = await cluster.restoreEmpty(servers[1]!);
    await until(() => restored.node.notReady === undefined);
    await request(restored, "POST", "/service", [service("new")]);
    await until(() => viewOf(client).cluster === restored.node.components.identity.current.clusterId);
    await until(() => client.node.notReady === undefined);
    expect(await request(client, "GET", local("a"))).toMatchObject({ status: 404, body: { result: 0 } });
    expect(Object.keys((await request<object>(client, "GET", "/service")).body.data)).toEqual(["new"]);
    expect((await request(client, "GET", "/balance?name=old")).status).toBe(404);
    expect((await request(client, "POST", "/kv", { a: "4" })).status).toBe(200);
    expect((await request(client, "GET", local("a"))).body.data).toBe("4");
  });
});

describe("a client node that meets two clusters of its group", () => {
  it("serves neither of them and reports both", async () => {
    await cluster.start(1, { minNode: 1 });
    await cluster.start(2, { minNode: 1 });
    await until(() => [...cluster.nodes.values()].every(({ node }) => node.notReady === undefined));
    const client = await cluster.startClient(9, { peers: [1, 2], holdMs: 300 });
    await until(() => (client.node.notReady ?? "").includes("found 2 clusters of this group"));
    expect((await request(client, "POST", "/kv", { a: "1" })).body.code).toBe("DISTER_ERR_NO_SERVER");
  });

  it("stays with its first cluster and says how to move if only the other is reachable", async () => {
    const first = await cluster.start(1, { minNode: 1 });
    const client = await cluster.startClient(9, { peers: [1, 2], holdMs: 300 });
    await until(() => client.node.notReady === undefined);
    const second = await cluster.start(2, { minNode: 1 });
    await until(() => second.node.notReady === undefined);
    expect((await request(client, "POST", "/kv", { a: "1" })).status).toBe(200);
    await first.kill();
    await until(() => (client.node.notReady ?? "").includes("dister node reset"));
    expect((await request(client, "POST", "/kv", { b: "1" })).body.code).toBe("DISTER_ERR_NO_SERVER");
    expect(second.state.kvCount()).toBe(0);
  });
});

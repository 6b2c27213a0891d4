import { until } from "@dister/testing/internal";
import type { KvRecord, Service } from "@dister/types";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { MemoryCluster, ready, request, type TestClient, type TestNode } from "./memory-cluster.ts";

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

const local = (key: string): string => `/api/v1/values/${key}?consistency=local`;

/** Waits until a local read has a value; null for a missing key. */
async function hasValue(client: TestClient, key: string, value: string | null): Promise<void> {
  await until(async () => {
    const { status, body } = await request(client, "GET", local(key));
    return (status === 404 ? null : body) === value;
  });
}

describe("a client node", () => {
  it("discovers all servers through one, does not become a member, and stores only its identity", async () => {
    const { servers, client } = await withClient();
    expect(viewOf(client).up).toEqual(servers.map(({ id }) => id));
    expect(viewOf(client).cluster).toBe(servers[0]!.node.components.identity.current.clusterId);
    const members = servers[0]!.node.status!.membership.members.map(({ id }) => id);
    expect(members).toEqual(servers.map(({ id }) => id));
    await request(client, "POST", "/api/v1/batch/set-keys", { a: "1" });
    expect(client.fileSystem.list("/dister.db")).toEqual(["identity.json"]);
  });

  it("supports all calls for keys and services like a server", async () => {
    const { servers, client } = await withClient();
    const put = await request(client, "POST", "/api/v1/batch/set-keys", { "app/a": "1", "app/b": "2", other: "3" });
    expect(put).toMatchObject({ status: 200, body: { changed: 3 } });
    expect((await request(client, "GET", "/api/v1/values/app/a")).body).toEqual("1");
    expect((await request(client, "GET", "/api/v1/keys")).body).toMatchObject({
      items: [
        { key: "app/a", value: "1" },
        { key: "app/b", value: "2" },
        { key: "other", value: "3" },
      ],
    });
    const page = "/api/v1/keys?prefix=app/&limit=1";
    expect((await request(client, "GET", page)).body).toEqual((await request(servers[0]!, "GET", page)).body);
    expect((await request(client, "POST", "/api/v1/batch/delete-keys", ["app/a"])).body).toMatchObject({ changed: 1 });
    const gone = await request(client, "GET", "/api/v1/values/app/a");
    expect(gone).toMatchObject({ status: 404, body: { code: "DISTER_ERR_KEY_NOT_FOUND" } });

    const db = {
      name: "db",
      instances: [{ host: "127.0.0.5", port: 5432, checks: [{ type: "redis", fall: 100, pass: "secret" }] }],
    };
    expect((await request(client, "POST", "/api/v1/batch/set-services?replace=true", [db])).status).toBe(200);
    const shown = await request<Service>(client, "GET", "/api/v1/services/db");
    const atServer = await request(servers[0]!, "GET", "/api/v1/services/db?consistency=linearizable");
    expect(shown.body).toEqual(atServer.body);
    expect(JSON.stringify(shown.body)).not.toContain("secret");
    expect((await request(client, "GET", "/api/v1/services/db/balance")).body.code).toBe(
      "DISTER_ERR_NO_HEALTHY_INSTANCE",
    );
    expect((await request(client, "DELETE", "/api/v1/services/db")).body).toMatchObject({ changed: 1 });
    expect((await request(client, "GET", "/api/v1/services/db")).status).toBe(404);
    expect((await request(client, "GET", "/api/v1/services")).body).toEqual({ items: [], next: null });
  });

  it("returns the same errors as a server", async () => {
    const { servers, client } = await withClient();
    for (const [method, path, body] of [
      ["POST", "/api/v1/batch/set-keys", { "": "1" }],
      ["POST", "/api/v1/batch/set-services?replace=true", [{ name: "x", type: "none", instances: [] }]],
      ["DELETE", "/api/v1/members/unknown", undefined],
      ["GET", "/api/v1/keys?limit=0", undefined],
      ["POST", "/api/v1/cluster/transfer", { to: "unknown" }],
    ] as const) {
      const [own, its] = await Promise.all([client, servers[0]!].map((node) => request(node, method, path, body)));
      expect([path, own!.status, own!.body]).toEqual([path, its!.status, its!.body]);
    }
  });

  it("forwards cluster operations: members and leadership transfer", async () => {
    const { servers, client } = await withClient();
    const listed = await request<{ items: { id: string }[] }>(client, "GET", "/api/v1/members");
    expect(listed.body.items.map(({ id }) => id)).toEqual(servers.map(({ id }) => id));
    const to = servers.find((server) => server !== cluster.leader)!;
    expect((await request(client, "POST", "/api/v1/cluster/transfer", { to: to.id })).body).toEqual({ to: to.id });
    await until(() => cluster.leader === to);
    await until(() => viewOf(client).client.leader === to.id);
    const away = servers.find((server) => server !== to)!;
    expect((await request(client, "DELETE", `/api/v1/members/${away.id}`)).status).toBe(204);
    const left = await request<{ items: unknown[] }>(client, "GET", "/api/v1/members");
    expect(left.body.items).toHaveLength(2);
  });

  it("forwards status reports of applications to the leader", async () => {
    const { servers, client } = await withClient();
    const worker = { id: "a", host: "worker-1", checks: [{ type: "ttl", intervalMs: 100, ttlMs: 60_000 }] };
    await request(client, "POST", "/api/v1/batch/set-services?replace=true", [
      { name: "workers", instances: [worker] },
    ]);
    const report = (name: string) => request(client, "POST", `/api/v1/services/${name}/instances/a/report`, {});
    expect((await report("workers")).status).toBe(204);
    await until(() => servers.every(({ state }) => state.service("workers")?.instances[0]?.health === "passing"));
    expect((await report("unknown")).body).toMatchObject({ code: "DISTER_ERR_SERVICE_NOT_FOUND" });
  });

  it("is listed as a client of the server that it follows", async () => {
    const { servers, client } = await withClient();
    const followed = servers.find(({ id }) => id === viewOf(client).client.following)!;
    const { body } = await request(followed, "GET", "/api/v1/cluster/clients");
    const items = [{ id: client.id, name: "client9", ip: "127.0.0.1", version: "0.0.0", problems: [] }];
    expect(body).toEqual({ items, next: null, total: 1 });
    await client.stop();
    await until(async () => {
      const status = await request<{ clients: number }>(followed, "GET", "/api/v1/cluster/status");
      return status.body.clients === 0;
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
    await request(client, "POST", "/api/v1/batch/set-keys", { a: "1" });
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
    const written = await request<{ logId: number }>(servers[0]!, "POST", "/api/v1/batch/set-keys", { a: "1" });
    const first = await request(client, "GET", "/api/v1/values/a");
    expect(first).toMatchObject({ body: "1", isCached: false, isStale: false });
    await until(async () => (await request(client, "GET", local("a"))).isCached);
    const cached = await request(client, "GET", local("a"));
    expect(cached.body).toBe("1");
    expect(cached.headers.get("x-dister-cached")).toMatch(/^\d+$/);
    expect(Number(cached.headers.get("x-dister-logid"))).toBeGreaterThanOrEqual(written.body.logId);
    expect((await request(client, "GET", "/api/v1/values/a")).isCached).toBe(false);
  });

  it("follows changed keys and stores missing ones", async () => {
    const { servers, client } = await withClient();
    expect((await request(client, "GET", local("a"))).status).toBe(404);
    await until(() => viewOf(client).client.cache.keys === 1);
    for (const [i, server] of servers.entries()) {
      await request(server, "POST", "/api/v1/batch/set-keys", { a: String(i) });
      await hasValue(client, "a", String(i));
    }
    await request(servers[1]!, "POST", "/api/v1/batch/delete-keys", ["a"]);
    await hasValue(client, "a", null);
    expect((await request(client, "GET", local("a"))).status).toBe(404);
  });

  it("includes a write of the client in its next local read", async () => {
    const { client } = await withClient();
    for (let i = 0; i < 30; i++) {
      await request(client, "POST", "/api/v1/batch/set-keys", { a: String(i) });
      expect((await request(client, "GET", local("a"))).body).toBe(String(i));
    }
  });

  it("is disabled with 0 bytes", async () => {
    const { client } = await withClient({ cacheBytes: 0 });
    await request(client, "POST", "/api/v1/batch/set-keys", { a: "1" });
    for (let i = 0; i < 3; i++) {
      expect(await request(client, "GET", local("a"))).toMatchObject({ body: "1", isCached: false, isStale: false });
    }
    expect(viewOf(client).client.cache).toMatchObject({ keys: 0, bytes: 0 });
  });
});

describe("a client node whose servers fail", () => {
  it("continues with the remaining servers without losing acknowledged writes", async () => {
    const { client } = await withClient();
    await request(client, "POST", "/api/v1/batch/set-keys", { before: "1" });
    await cluster.leader!.kill();
    const reply = await request(client, "POST", "/api/v1/batch/set-keys", { after: "1" });
    expect(reply.status).toBe(200);
    expect((await request(client, "GET", "/api/v1/values/before")).body).toBe("1");
    expect((await request(client, "GET", "/api/v1/values/after")).body).toBe("1");
  });

  it("retries a write with a lost reply on another server, and it is applied once (C2)", async () => {
    const { client } = await withClient({ holdMs: 6_000 });
    const leader = cluster.leader!;
    await until(() => viewOf(client).client.leader === leader.id);
    // The leader applies the write, but its reply is lost.
    cluster.network.cut(leader.id, client.id);
    const reply = await request(client, "POST", "/api/v1/batch/set-keys", { once: "1" });
    expect(reply).toMatchObject({ status: 200, body: { changed: 1 } });
    const read = await request<KvRecord>(client, "GET", "/api/v1/keys/once");
    expect(read.body).toMatchObject({ value: "1", version: 1 });
    cluster.network.heal(leader.id, client.id);
  });

  it("returns an unknown outcome for a write that can have been applied, and the outcome on a retry (C2)", async () => {
    const { servers, client } = await withClient({ holdMs: 1_000 });
    for (const server of servers) cluster.network.cut(server.id, client.id);
    const id = { "idempotency-key": "my-own" };
    const unknown = await request(client, "POST", "/api/v1/batch/set-keys", { once: "1" }, id);
    expect(unknown).toMatchObject({ status: 504, body: { code: "DISTER_ERR_UNKNOWN_OUTCOME" } });
    for (const server of servers) cluster.network.heal(server.id, client.id);
    const again = await request(client, "POST", "/api/v1/batch/set-keys", { once: "1" }, id);
    expect(again.status).toBe(200);
    const read = await request<KvRecord>(servers[0]!, "GET", "/api/v1/keys/once");
    expect(read.body).toMatchObject({ version: 1 });
  });

  it.each([
    ["only reads", { op: "get", key: "a" }, "DISTER_ERR_TIMEOUT"],
    ["writes", { op: "put", key: "a", value: "1" }, "DISTER_ERR_UNKNOWN_OUTCOME"],
  ])("a transaction that %s and gets no reply fails with the error that fits it", async (_what, operation, code) => {
    const { servers, client } = await withClient({ holdMs: 1_000 });
    for (const server of servers) cluster.network.cut(server.id, client.id);
    const reply = await request(client, "POST", "/api/v1/transactions", { else: [operation] });
    expect(reply.body.code).toBe(code);
    for (const server of servers) cluster.network.heal(server.id, client.id);
  });

  it("follows another server from the same log id when its server fails", async () => {
    const { servers, client } = await withClient();
    await request(client, "POST", "/api/v1/batch/set-keys", { a: "1" });
    await hasValue(client, "a", "1");
    const followed = servers.find(({ id }) => id === viewOf(client).client.following)!;
    await followed.kill();
    await until(() => viewOf(client).client.following !== null && viewOf(client).client.following !== followed.id);
    const left = servers.find((server) => server !== followed)!;
    expect((await request(left, "POST", "/api/v1/batch/set-keys", { a: "2" })).status).toBe(200);
    await hasValue(client, "a", "2");
  });

  it("gives the same answer for a key in the path as for a key in the query if no server is reachable", async () => {
    const { servers, client } = await withClient({ holdMs: 300 });
    await request(servers[0]!, "POST", "/api/v1/batch/set-keys", { a: "1" });
    await hasValue(client, "a", "1");
    await until(async () => (await request(client, "GET", local("a"))).isCached);
    for (const server of servers) await server.kill();
    await until(() => client.node.notReady !== undefined);

    for (const end of ["a?consistency=local", "-?key=a&consistency=local"]) {
      expect(await request(client, "GET", `/api/v1/values/${end}`), end).toMatchObject({
        status: 200,
        body: "1",
        isStale: true,
      });
      expect(await request(client, "GET", `/api/v1/keys/${end}`), end).toMatchObject({
        body: { value: "1" },
        isStale: true,
      });
    }
    for (const path of ["/api/v1/values/a", "/api/v1/values/-?key=a", "/api/v1/keys/a"]) {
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
    const db = { name: "db", instances: [{ host: "127.0.0.1", port: Number(new URL(client.url).port) }] };
    await request(servers[0]!, "POST", "/api/v1/batch/set-services?replace=true", [db]);
    await until(async () => (await request(client, "GET", "/api/v1/services/db/balance")).status === 200);
    await request(client, "GET", "/api/v1/services");
    for (const server of servers) await server.kill();
    await until(() => client.node.notReady !== undefined);

    const shown = await request<Service>(client, "GET", "/api/v1/services/db");
    expect(shown).toMatchObject({
      status: 200,
      body: { instances: [{ inUse: true }] },
    });
    expect(shown.headers.get("x-dister-stale")).toMatch(/^\d+$/);
    expect((await request(client, "GET", "/api/v1/services/db/balance")).isStale).toBe(true);
    expect((await request(client, "GET", "/api/v1/services")).isStale).toBe(true);
    for (const call of ["/api/v1/services/new", "/api/v1/services/new/balance"]) {
      const unknown = await request(client, "GET", call);
      expect(unknown).toMatchObject({ status: 503, body: { code: "DISTER_ERR_BEHIND" } });
      expect(unknown.body.detail).toMatch(
        /it answered "no service named 'new'", but its data is stale\. Try again, or use another node$/,
      );
    }
    const health = await request(client, "GET", "/health/ready");
    expect(health).toMatchObject({ status: 503, body: { code: "DISTER_ERR_NO_SERVER" } });
    expect(health.body.detail).toMatch(/^not connected to a server .* the cache was last updated \d+ ms ago$/);
    const refusal = { status: 503, body: { code: "DISTER_ERR_NO_SERVER" } };
    expect(await request(client, "POST", "/api/v1/batch/set-keys", { a: "1" })).toMatchObject(refusal);
    expect(await request(client, "GET", "/api/v1/values/a")).toMatchObject(refusal);
    expect(await request(client, "GET", "/api/v1/services?consistency=linearizable")).toMatchObject(refusal);
    expect(await request(client, "GET", "/api/v1/members")).toMatchObject(refusal);
    expect((await request(client, "GET", "/api/v1/cluster/status")).status).toBe(200);

    const restarted = await Promise.all(
      servers.map(({ number }) => cluster.start(number, { minNode: 3, peers: [1, 2, 3] })),
    );
    await ready(...restarted, client);
    expect((await request(client, "GET", "/api/v1/services/db")).isStale).toBe(false);
    expect((await request(client, "POST", "/api/v1/batch/set-keys", { a: "1" })).status).toBe(200);
  });
});

describe("a client node whose cluster was restored", () => {
  it("follows the new cluster and discards the data of the old one", { tags: "slow" }, async () => {
    const { servers, client } = await withClient();
    const service = (name: string) => ({ name, instances: [{ host: "127.0.0.1", port: 9 }] });
    for (const value of ["1", "2", "3"]) await request(client, "POST", "/api/v1/batch/set-keys", { a: value });
    await request(client, "POST", "/api/v1/batch/set-services?replace=true", [service("old")]);
    expect((await request(client, "GET", local("a"))).body).toBe("3");
    expect((await request(client, "GET", "/api/v1/services/old")).status).toBe(200);

    await Promise.all(servers.map((server) => server.kill()));
    const restored = await cluster.restoreEmpty(servers[1]!);
    await until(() => restored.node.notReady === undefined);
    await request(restored, "POST", "/api/v1/batch/set-services?replace=true", [service("new")]);
    await until(() => viewOf(client).cluster === restored.node.components.identity.current.clusterId);
    await until(() => client.node.notReady === undefined);
    expect(await request(client, "GET", local("a"))).toMatchObject({
      status: 404,
      body: { code: "DISTER_ERR_KEY_NOT_FOUND" },
    });
    expect((await request(client, "GET", "/api/v1/services")).body).toMatchObject({ items: [{ name: "new" }] });
    expect((await request(client, "GET", "/api/v1/services/old/balance")).status).toBe(404);
    expect((await request(client, "POST", "/api/v1/batch/set-keys", { a: "4" })).status).toBe(200);
    expect((await request(client, "GET", local("a"))).body).toBe("4");
  });
});

describe("a client node that meets two clusters of its group", () => {
  it("serves neither of them and reports both", async () => {
    const servers = [await cluster.start(1, { minNode: 1 }), await cluster.start(2, { minNode: 1 })];
    await ready(...servers);
    const client = await cluster.startClient(9, { peers: [1, 2], connectedTo: servers, holdMs: 300 });
    await until(() => (client.node.notReady ?? "").includes("found 2 clusters of this group"));
    expect((await request(client, "POST", "/api/v1/batch/set-keys", { a: "1" })).body.code).toBe(
      "DISTER_ERR_NO_SERVER",
    );
  });

  it("stays with its first cluster and says how to move if only the other is reachable", async () => {
    const first = await cluster.start(1, { minNode: 1 });
    const client = await cluster.startClient(9, { peers: [1, 2], holdMs: 300 });
    await until(() => client.node.notReady === undefined);
    const second = await cluster.start(2, { minNode: 1 });
    await until(() => second.node.notReady === undefined);
    expect((await request(client, "POST", "/api/v1/batch/set-keys", { a: "1" })).status).toBe(200);
    await first.kill();
    await until(() => (client.node.notReady ?? "").includes("dister node reset"));
    expect((await request(client, "POST", "/api/v1/batch/set-keys", { b: "1" })).body.code).toBe(
      "DISTER_ERR_NO_SERVER",
    );
    expect(second.state.kvCount()).toBe(0);
  });
});

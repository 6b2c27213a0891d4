import { until } from "@dister/testing/internal";
import type { LockView } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, ready, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let nodes: TestNode[];
beforeAll(async () => {
  cluster = new MemoryCluster();
  nodes = await cluster.bootstrap(3);
});
afterAll(() => cluster.close());

interface Data {
  readonly id: number;
  readonly lease: number;
  readonly token: number;
  readonly value: string;
}
const call = <T = Data>(method: string, path: string, body?: unknown, at = 0) =>
  request<T>(nodes[at]!, method, path, body);
const isMissing = async (key: string): Promise<boolean> => (await call("GET", `/api/v1/values/${key}`)).status === 404;
const lockOf = async (name: string) => (await call<LockView>("GET", `/api/v1/locks/${name}`)).body;

describe("a lease", () => {
  it("deletes its keys when it expires, and not while it is renewed (C4)", async () => {
    const { body: written } = await call("POST", "/api/v1/batch/set-keys?ttlMs=1000", { short: "1" });
    const { body: kept } = await call("POST", "/api/v1/batch/set-keys?ttlMs=1000", { kept: "1" }, 1);
    expect(await call("GET", "/api/v1/keys/short")).toMatchObject({ body: { lease: written.lease } });
    await until(async () => {
      expect(await call("POST", `/api/v1/leases/${kept.lease}/renew`, undefined, 2)).toMatchObject({
        body: { ttlMs: 1_000 },
      });
      return isMissing("short");
    });
    expect(await isMissing("kept")).toBe(false);
    expect(await call("POST", `/api/v1/leases/${written.lease}/renew`)).toMatchObject({
      status: 404,
      body: { code: "DISTER_ERR_LEASE_NOT_FOUND" },
    });
    expect(await call("DELETE", `/api/v1/leases/${kept.lease}`)).toMatchObject({ body: { changed: 1 } });
    expect(await isMissing("kept")).toBe(true);
  });

  it("does not delete a key that was written without it later", async () => {
    const { body: data } = await call("POST", "/api/v1/leases", { ttlMs: 60_000 });
    await call("POST", `/api/v1/batch/set-keys?lease=${data.id}`, { "l/1": "1", "l/2": "1" });
    await call("POST", "/api/v1/batch/set-keys", { "l/2": "2" });
    await call("DELETE", `/api/v1/leases/${data.id}`);
    expect([await isMissing("l/1"), await isMissing("l/2")]).toEqual([true, false]);
  });

  it("removes its instances when it ends", async () => {
    const { body: data } = await call("POST", "/api/v1/leases", { ttlMs: 60_000 });
    const instances = [
      { id: "leased", host: "127.0.0.1", port: 1, lease: data.id },
      { id: "permanent", host: "127.0.0.1", port: 2 },
    ];
    await call("POST", "/api/v1/batch/set-services?replace=true", [{ name: "web", instances }]);
    await call("DELETE", `/api/v1/leases/${data.id}`);
    const { body: service } = await call<{ instances: { id: string }[] }>("GET", "/api/v1/services/web");
    expect(service.instances.map(({ id }) => id)).toEqual(["permanent"]);
    expect(await call("POST", "/api/v1/batch/set-services?replace=true", [{ name: "web", instances }])).toMatchObject({
      status: 404,
    });
  });

  it("that a missing leader granted continues at the next one (C4)", async () => {
    const at = nodes.findIndex((node) => node !== cluster.leader);
    const { body: data } = await call("POST", "/api/v1/batch/set-keys?ttlMs=1500", { survives: "1" }, at);
    const old = cluster.leader!;
    await old.kill();
    await until(() => cluster.leader !== undefined && cluster.leader !== old);
    const number = cluster.leader!.number - 1;
    expect(await call("POST", `/api/v1/leases/${data.lease}/renew`, undefined, number)).toMatchObject({ status: 200 });
    await until(async () => (await call("GET", "/api/v1/values/survives", undefined, number)).status === 404);
    nodes[old.number - 1] = await cluster.start(old.number, { minNode: 3, peers: [1, 2, 3] });
    await ready(...nodes);
  });
});

describe("a lock", () => {
  it.each([
    ["lease", 200],
    ["lease token", 200],
    ["lease force", 409],
    ["lease token force", 409],
  ])("that is released with %s answers the next claim with %i", async (fields, status) => {
    const path = `/api/v1/locks/${fields.replaceAll(" ", "-")}`;
    const { body } = await call("POST", path, { ttlMs: 60_000, delayMs: 3_600_000 });
    const values: Record<string, unknown> = { ...body, force: true };
    const query = fields.split(" ").map((field) => `${field}=${String(values[field])}`);
    expect(await call("DELETE", `${path}?${query.join("&")}`)).toMatchObject({ body: { changed: 1 } });
    expect(await call("POST", path, { ttlMs: 60_000 })).toMatchObject({ status });
  });

  it("is not called held during its delay", async () => {
    const path = "/api/v1/locks/taken";
    const { body } = await call("POST", path, { ttlMs: 60_000, delayMs: 3_600_000 });
    await call("DELETE", `${path}?lease=${body.lease}&force=true`);
    expect((await call("GET", path)).body).toEqual({ name: "taken", holder: null, waiting: 0, isDelayed: true });
    for (const query of ["", "?waitMs=1"]) {
      expect((await call("POST", path + query, { ttlMs: 60_000 })).body).toMatchObject({
        code: "DISTER_ERR_LOCK_HELD",
        detail: "lock 'taken' has no holder, but stays blocked until its last holder has had time to stop",
        details: { name: "taken", isDelayed: true },
      });
    }
  });

  it("has one holder, and waiting requests get it in their order, with increasing tokens (C4)", async () => {
    const first = await call("POST", "/api/v1/locks/l", { ttlMs: 60_000, value: "first" });
    expect(await call("POST", "/api/v1/locks/l", { ttlMs: 60_000 }, 1)).toMatchObject({
      status: 409,
      body: { code: "DISTER_ERR_LOCK_HELD" },
    });
    const order: string[] = [];
    const acquire = async (value: string, at: number) => {
      const { body: data } = await call("POST", "/api/v1/locks/l?waitMs=60000", { ttlMs: 60_000, value }, at);
      order.push(value);
      return data;
    };
    const second = acquire("second", 1);
    await until(async () => (await lockOf("l")).waiting === 1);
    const third = acquire("third", 2);
    await until(async () => (await lockOf("l")).waiting === 2);
    expect(await lockOf("l")).toMatchObject({ holder: { value: "first", token: first.body.token } });
    await call("DELETE", `/api/v1/locks/l?lease=${first.body.lease}`);
    const held = await second;
    expect(held.token).toBeGreaterThan(first.body.token);
    expect(order).toEqual(["second"]);
    await call("DELETE", `/api/v1/leases/${held.lease}`);
    expect((await third).token).toBeGreaterThan(held.token);
    await call("DELETE", `/api/v1/leases/${(await third).lease}`);
    expect(await lockOf("l")).toEqual({ name: "l", holder: null, waiting: 0 });
  });

  it("fences writes of a former holder", async () => {
    const { body: old } = await call("POST", "/api/v1/locks/f", { ttlMs: 60_000 });
    expect(await call("POST", `/api/v1/batch/set-keys?fence=f:${old.token}`, { guarded: "old" })).toMatchObject({
      status: 200,
    });
    await call("DELETE", `/api/v1/leases/${old.lease}`);
    const { body: next } = await call("POST", "/api/v1/locks/f", { ttlMs: 60_000 });
    expect(await call("POST", `/api/v1/batch/set-keys?fence=f:${old.token}`, { guarded: "stale" }, 1)).toMatchObject({
      status: 409,
      body: { detail: `condition not met: lock 'f' is not held with token ${old.token}` },
    });
    expect(await call("POST", `/api/v1/batch/set-keys?fence=f:${next.token}`, { guarded: "new" })).toMatchObject({
      status: 200,
    });
    const compare = [{ lock: "f", token: old.token }];
    expect(await call("POST", "/api/v1/transactions", { compare })).toMatchObject({ body: { succeeded: false } });
  });

  it("stays free for its delay after its holder has expired", async () => {
    const { body: old } = await call("POST", "/api/v1/locks/d", { ttlMs: 1_000, delayMs: 1_000 });
    await until(async () => (await lockOf("d")).holder === null);
    expect(await call("POST", "/api/v1/locks/d", { ttlMs: 60_000 })).toMatchObject({ status: 409 });
    const { body: data } = await call("POST", "/api/v1/locks/d?waitMs=60000", { ttlMs: 60_000 });
    expect(data.token).toBeGreaterThan(old.token);
  });

  it("is still claimed when its client has continued to wait at another node", async () => {
    const { body: held } = await call("POST", "/api/v1/locks/c", { ttlMs: 60_000 });
    const gone = new AbortController();
    const body = JSON.stringify({ ttlMs: 1_000 });
    const headers = { "content-type": "application/json", "idempotency-key": "continued" };
    const waitAt = (at: number, signal?: AbortSignal) =>
      fetch(`${nodes[at]!.url}/api/v1/locks/c?waitMs=60000`, {
        method: "POST",
        body,
        headers,
        ...(signal ? { signal } : {}),
      });
    const first = waitAt(0, gone.signal);
    await until(async () => (await lockOf("c")).waiting === 1);
    gone.abort();
    await expect(first).rejects.toThrow();
    const second = waitAt(1);
    // By the end of this lease, the first node has detected that its client is gone.
    await call("POST", "/api/v1/batch/set-keys?ttlMs=2000", { clock: "1" });
    await until(() => isMissing("clock"));
    expect(await lockOf("c")).toMatchObject({ waiting: 1 });
    await call("DELETE", `/api/v1/leases/${held.lease}`);
    const data = (await (await second).json()) as Data;
    expect(data.token).toBeGreaterThan(held.token);
    await call("DELETE", `/api/v1/leases/${data.lease}`);
  });

  it("is still claimed after the wait with keep=true, and not without", async () => {
    const { body: held } = await call("POST", "/api/v1/locks/k", { ttlMs: 60_000 });
    const { body: kept } = await call("POST", "/api/v1/leases", { ttlMs: 60_000 });
    expect(await call("POST", "/api/v1/locks/k?waitMs=1&keep=true", { lease: kept.id })).toMatchObject({ status: 409 });
    expect(await lockOf("k")).toMatchObject({ waiting: 1 });
    const other = call("POST", "/api/v1/locks/k?waitMs=60000", { ttlMs: 60_000 }, 1);
    await until(async () => (await lockOf("k")).waiting === 2);
    await call("DELETE", `/api/v1/leases/${held.lease}`);
    expect(await lockOf("k")).toMatchObject({ holder: { lease: kept.id } });
    expect(await call("POST", "/api/v1/locks/k?waitMs=1&keep=true", { lease: kept.id }, 2)).toMatchObject({
      status: 200,
    });
    await call("DELETE", `/api/v1/leases/${kept.id}`);
    const { body: next } = await other;
    expect(await call("POST", "/api/v1/locks/k?waitMs=1", { ttlMs: 60_000 })).toMatchObject({ status: 409 });
    expect(await lockOf("k")).toMatchObject({ holder: { lease: next.lease }, waiting: 0 });
  });

  it("is not claimed any more when its client has disconnected", async () => {
    const { body: held } = await call("POST", "/api/v1/locks/g", { ttlMs: 60_000 });
    const gone = new AbortController();
    const body = JSON.stringify({ ttlMs: 1_000 });
    const headers = { "content-type": "application/json" };
    const waiting = fetch(`${nodes[0]!.url}/api/v1/locks/g?waitMs=60000`, {
      method: "POST",
      body,
      headers,
      signal: gone.signal,
    });
    await until(async () => (await lockOf("g")).waiting === 1);
    gone.abort();
    await expect(waiting).rejects.toThrow();
    await until(async () => (await lockOf("g")).waiting === 0);
    await call("DELETE", `/api/v1/leases/${held.lease}`);
  });
});

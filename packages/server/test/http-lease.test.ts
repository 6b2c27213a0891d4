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
const call = async <T = Data>(method: string, path: string, body?: unknown, at = 0) => {
  const { status, body: reply } = await request<T>(nodes[at]!, method, path, body);
  return { status, ...reply };
};
const isMissing = async (key: string): Promise<boolean> => (await call("GET", `/kv?k=${key}`)).status === 404;
const lockOf = async (name: string) => (await call<LockView>("GET", `/lock?name=${name}`)).data;

describe("a lease", () => {
  it("deletes its keys when it expires, and not while it is renewed (C4)", async () => {
    const { data: written } = await call("POST", "/kv?ttl=1000", { short: "1" });
    const { data: kept } = await call("POST", "/kv?ttl=1000", { kept: "1" }, 1);
    expect(await call("GET", "/kv?k=short&meta=1")).toMatchObject({ data: { lease: written.lease } });
    await until(async () => {
      expect(await call("POST", "/lease/renew", [kept.lease], 2)).toMatchObject({ data: [{ ttlMs: 1_000 }] });
      return isMissing("short");
    });
    expect(await isMissing("kept")).toBe(false);
    expect(await call("POST", "/lease/renew", [written.lease])).toMatchObject({
      status: 404,
      code: "DISTER_ERR_LEASE_NOT_FOUND",
    });
    expect(await call("DELETE", "/lease", [kept.lease])).toMatchObject({ data: { changed: 1 } });
    expect(await isMissing("kept")).toBe(true);
  });

  it("does not delete a key that was written without it later", async () => {
    const { data } = await call("POST", "/lease", { ttlMs: 60_000 });
    await call("POST", `/kv?lease=${data.id}`, { "l/1": "1", "l/2": "1" });
    await call("POST", "/kv", { "l/2": "2" });
    await call("DELETE", "/lease", [data.id]);
    expect([await isMissing("l/1"), await isMissing("l/2")]).toEqual([true, false]);
  });

  it("removes its instances when it ends", async () => {
    const { data } = await call("POST", "/lease", { ttlMs: 60_000 });
    const instances = [
      { id: "leased", host: "127.0.0.1", port: 1, lease: data.id },
      { id: "permanent", host: "127.0.0.1", port: 2 },
    ];
    await call("POST", "/service", [{ name: "web", type: "tcp", instances }]);
    await call("DELETE", "/lease", [data.id]);
    const { data: service } = await call<{ instances: { id: string }[] }>("GET", "/service?name=web");
    expect(service.instances.map(({ id }) => id)).toEqual(["permanent"]);
    expect(await call("POST", "/service", [{ name: "web", type: "tcp", instances }])).toMatchObject({ status: 404 });
  });

  it("that a missing leader granted continues at the next one (C4)", async () => {
    const at = nodes.findIndex((node) => node !== cluster.leader);
    const { data } = await call("POST", "/kv?ttl=1500", { survives: "1" }, at);
    const old = cluster.leader!;
    await old.kill();
    await until(() => cluster.leader !== undefined && cluster.leader !== old);
    const number = cluster.leader!.number - 1;
    expect(await call("POST", "/lease/renew", [data.lease], number)).toMatchObject({ status: 200 });
    await until(async () => (await call("GET", "/kv?k=survives", undefined, number)).status === 404);
    nodes[old.number - 1] = await cluster.start(old.number, { minNode: 3, peers: [1, 2, 3] });
    await ready(...nodes);
  });
});

describe("a lock", () => {
  it("has one holder, and waiting requests get it in their order, with increasing tokens (C4)", async () => {
    const first = await call("POST", "/lock", { name: "l", ttlMs: 60_000, value: "first" });
    expect(await call("POST", "/lock", { name: "l", ttlMs: 60_000 }, 1)).toMatchObject({
      status: 409,
      code: "DISTER_ERR_LOCK_HELD",
    });
    const order: string[] = [];
    const acquire = async (value: string, at: number) => {
      const { data } = await call("POST", "/lock?wait=60000", { name: "l", ttlMs: 60_000, value }, at);
      order.push(value);
      return data;
    };
    const second = acquire("second", 1);
    await until(async () => (await lockOf("l")).waiting === 1);
    const third = acquire("third", 2);
    await until(async () => (await lockOf("l")).waiting === 2);
    expect(await lockOf("l")).toMatchObject({ holder: { value: "first", token: first.data.token } });
    await call("DELETE", "/lock", [{ name: "l", lease: first.data.lease }]);
    const held = await second;
    expect(held.token).toBeGreaterThan(first.data.token);
    expect(order).toEqual(["second"]);
    await call("DELETE", "/lease", [held.lease]);
    expect((await third).token).toBeGreaterThan(held.token);
    await call("DELETE", "/lease", [(await third).lease]);
    expect(await lockOf("l")).toEqual({ name: "l", holder: null, waiting: 0 });
  });

  it("fences writes of a former holder", async () => {
    const { data: old } = await call("POST", "/lock", { name: "f", ttlMs: 60_000 });
    expect(await call("POST", `/kv?fence=f:${old.token}`, { guarded: "old" })).toMatchObject({ status: 200 });
    await call("DELETE", "/lease", [old.lease]);
    const { data: next } = await call("POST", "/lock", { name: "f", ttlMs: 60_000 });
    expect(await call("POST", `/kv?fence=f:${old.token}`, { guarded: "stale" }, 1)).toMatchObject({
      status: 409,
      message: `condition not met: lock 'f' is not held with token ${old.token}`,
    });
    expect(await call("POST", `/kv?fence=f:${next.token}`, { guarded: "new" })).toMatchObject({ status: 200 });
    const compare = [{ lock: "f", token: old.token }];
    expect(await call("POST", "/txn", { compare })).toMatchObject({ data: { succeeded: false } });
  });

  it("stays free for its delay after its holder has expired", async () => {
    const { data: old } = await call("POST", "/lock", { name: "d", ttlMs: 1_000, delayMs: 1_000 });
    await until(async () => (await lockOf("d")).holder === null);
    expect(await call("POST", "/lock", { name: "d", ttlMs: 60_000 })).toMatchObject({ status: 409 });
    const { data } = await call("POST", "/lock?wait=60000", { name: "d", ttlMs: 60_000 });
    expect(data.token).toBeGreaterThan(old.token);
  });

  it("is still claimed when its client has continued to wait at another node", async () => {
    const { data: held } = await call("POST", "/lock", { name: "c", ttlMs: 60_000 });
    const gone = new AbortController();
    const body = JSON.stringify({ name: "c", ttlMs: 1_000 });
    const headers = { "content-type": "application/json", "idempotency-key": "continued" };
    const waitAt = (at: number, signal?: AbortSignal) =>
      fetch(`${nodes[at]!.url}/lock?wait=60000`, { method: "POST", body, headers, ...(signal ? { signal } : {}) });
    const first = waitAt(0, gone.signal);
    await until(async () => (await lockOf("c")).waiting === 1);
    gone.abort();
    await expect(first).rejects.toThrow();
    const second = waitAt(1);
    // By the end of this lease, the first node has detected that its client is gone.
    await call("POST", "/kv?ttl=2000", { clock: "1" });
    await until(() => isMissing("clock"));
    expect(await lockOf("c")).toMatchObject({ waiting: 1 });
    await call("DELETE", "/lease", [held.lease]);
    const { data } = (await (await second).json()) as { data: Data };
    expect(data.token).toBeGreaterThan(held.token);
    await call("DELETE", "/lease", [data.lease]);
  });

  it("is still claimed after the wait with keep=1, and not without", async () => {
    const { data: held } = await call("POST", "/lock", { name: "k", ttlMs: 60_000 });
    const { data: kept } = await call("POST", "/lease", { ttlMs: 60_000 });
    expect(await call("POST", "/lock?wait=1&keep=1", { name: "k", lease: kept.id })).toMatchObject({ status: 409 });
    expect(await lockOf("k")).toMatchObject({ waiting: 1 });
    const other = call("POST", "/lock?wait=60000", { name: "k", ttlMs: 60_000 }, 1);
    await until(async () => (await lockOf("k")).waiting === 2);
    await call("DELETE", "/lease", [held.lease]);
    expect(await lockOf("k")).toMatchObject({ holder: { lease: kept.id } });
    expect(await call("POST", "/lock?wait=1&keep=1", { name: "k", lease: kept.id }, 2)).toMatchObject({ status: 200 });
    await call("DELETE", "/lease", [kept.id]);
    const { data: next } = await other;
    expect(await call("POST", "/lock?wait=1", { name: "k", ttlMs: 60_000 })).toMatchObject({ status: 409 });
    expect(await lockOf("k")).toMatchObject({ holder: { lease: next.lease }, waiting: 0 });
  });

  it("is not claimed any more when its client has disconnected", async () => {
    const { data: held } = await call("POST", "/lock", { name: "g", ttlMs: 60_000 });
    const gone = new AbortController();
    const body = JSON.stringify({ name: "g", ttlMs: 1_000 });
    const headers = { "content-type": "application/json" };
    const waiting = fetch(`${nodes[0]!.url}/lock?wait=60000`, { method: "POST", body, headers, signal: gone.signal });
    await until(async () => (await lockOf("g")).waiting === 1);
    gone.abort();
    await expect(waiting).rejects.toThrow();
    await until(async () => (await lockOf("g")).waiting === 0);
    await call("DELETE", "/lease", [held.lease]);
  });
});

import { once } from "node:events";
import { type Client, connect, type WatchEvent } from "@dister/client";
import { SteadyClock, until } from "@dister/testing/internal";
import { sleep } from "@dister/types/internal/timers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, ready, request, type TestNode } from "../../../../packages/server/test/memory-cluster.ts";

let cluster: MemoryCluster;
let nodes: TestNode[];
/** Nodes and clients share a clock that leaves out the pauses of this process, in which none of them can renew a lease. */
const clock = new SteadyClock();
beforeAll(async () => {
  cluster = new MemoryCluster({ clock });
  nodes = await cluster.bootstrap(3);
});
afterAll(() => cluster.close());

const textOf = (event: WatchEvent): string => {
  if (event.type === "put") return `${event.key}=${String(event.value)}`;
  return "key" in event ? `${event.type} ${event.key}` : event.type;
};

for (const transport of ["http", "websocket"] as const) {
  describe(`a client over ${transport}`, () => {
    let client: Client;
    const name = transport.slice(-4);
    beforeAll(() => {
      client = connect({ urls: nodes.map(({ url }) => url), transport, platform: { clock } });
    });
    afterAll(() => client.close());

    it("watches only the instances that change, with their previous values", async () => {
      const service = `watched-${name}`;
      const checks = [{ type: "ttl", ttlMs: 86_400_000 }];
      const instance = (id: string, weight = 1) => ({ id, host: "a.invalid", checks, weight });
      const register = (...instances: object[]) => client.services.replace({ name: service, instances });
      await register(instance("a"), instance("b"));
      const events = client.watch({ service }, { previous: true });
      const expectNext = async (event: object) => expect((await events.next()).value).toMatchObject(event);
      await expectNext({ type: "settings", name: service, settings: { name: service } });
      for (const id of ["a", "b"]) await expectNext({ type: "instance", name: service, id, instance: { id } });
      await expectNext({ type: "progress" });

      await register(instance("b"), instance("a"));
      await register(instance("a"), instance("b", 2), instance("c"));
      await client.services.removeInstances({ name: service, id: "a" });
      await client.services.setMode({ name: service, id: "c", mode: "draining" });
      await client.services.remove(service);
      for (const [position, id] of ["b", "a"].entries()) await expectNext({ id, balancing: { position } });
      await expectNext({ id: "a", balancing: { position: 0 } });
      await expectNext({ id: "b", instance: { weight: 2 }, previous: { weight: 1 } });
      await expectNext({ id: "c", previous: null });
      await expectNext({ id: "a", instance: null, previous: { id: "a" } });
      await expectNext({ id: "c", instance: { state: "draining" }, previous: { state: "unknown" } });
      for (const id of ["b", "c"]) await expectNext({ id, instance: null });
      await expectNext({ type: "settings", settings: null, previous: { name: service } });
    });

    it("reads, writes, and compares keys", async () => {
      await client.kv.set(`${name}/a`, "1", { ifAbsent: true });
      await expect(client.kv.set(`${name}/a`, "2", { ifAbsent: true })).rejects.toMatchObject({
        code: "DISTER_ERR_CONFLICT",
        details: { condition: "ifAbsent" },
      });
      const record = await client.kv.record(`${name}/a`);
      expect(record).toMatchObject({ value: "1", version: 1 });
      await client.kv.set(`${name}/a`, "2", { ifModifyIndex: record!.modifyIndex });
      const { succeeded, results } = await client.txn({
        compare: [{ key: `${name}/a`, value: "2" }],
        then: [{ op: "get", key: `${name}/a` }],
      });
      expect([succeeded, results[0]?.version]).toEqual([true, 2]);
      expect(await client.kv.get("missing")).toBeUndefined();
      expect(await client.kv.delete(`${name}/a`)).toMatchObject({ changed: 1 });
    });

    it("sends large values", async () => {
      const value = "ü".repeat(300_000);
      await client.kv.set(`${name}/large`, value);
      expect(await client.kv.get(`${name}/large`)).toBe(value);
    });

    it("follows keys until the loop ends", async () => {
      await client.kv.set(`${name}/w`, "0");
      const seen: string[] = [];
      for await (const event of client.watch({ prefix: `${name}/w` })) {
        seen.push(textOf(event));
        if (event.type === "progress" && seen.length === 2) void client.kv.set(`${name}/w`, "1");
        if (event.type === "put" && event.value === "1") break;
      }
      expect(seen).toEqual([`${name}/w=0`, "progress", `${name}/w=1`]);
    });

    it("ends a watch without an error when its signal aborts", async () => {
      const ended = new AbortController();
      const events = client.watch({ key: "quiet" }, { signal: ended.signal });
      expect((await events.next()).value).toMatchObject({ type: "progress" });
      const next = events.next();
      ended.abort();
      expect(await next).toEqual({ done: true, value: undefined });
    });

    it("holds a lock until its release, and then the next client gets it", async () => {
      const first = await client.lock(`${name}/l`, { value: "first", ttlMs: 1_000 });
      await expect(client.lock(`${name}/l`, { waitMs: 0 })).rejects.toMatchObject({ code: "DISTER_ERR_LOCK_HELD" });
      const second = client.lock(`${name}/l`);
      // Longer than the TTL: the lease renews itself.
      await sleep(clock, 1_500);
      expect(first.signal.aborted).toBe(false);
      await client.kv.set(`${name}/fenced`, "1", { fence: first.fence });
      await first.release();
      const next = await second;
      expect(next.token).toBeGreaterThan(first.token);
      await expect(client.kv.set(`${name}/fenced`, "2", { fence: first.fence })).rejects.toMatchObject({
        code: "DISTER_ERR_CONFLICT",
        details: { condition: "fence" },
      });
      await next[Symbol.asyncDispose]();
    });

    it("reports a lease that someone has ended", async () => {
      const lease = await client.lease({ ttlMs: 1_000 });
      await client.kv.set(`${name}/leased`, "1", { lease: lease.id });
      await nodes[0]!.node.write({ type: "leaseEnd", leases: [lease.id], isExpiry: false });
      await until(() => lease.signal.aborted);
      expect(lease.signal.reason).toMatchObject({ code: "DISTER_ERR_LEASE_NOT_FOUND" });
      expect(await client.kv.get(`${name}/leased`)).toBeUndefined();
    });
  });
}

it("a watch has every change once and in order while nodes stop and start", { tags: "slow" }, async () => {
  // Each node has a new port after its restart.
  const client = connect({
    urls: ["http://node0.invalid", "http://node1.invalid", "http://node2.invalid"],
    fetch: (input, init) => {
      const url = input as string;
      return fetch(
        url.replace(/^http:..node(\d).invalid/, (_all, at: string) => nodes[Number(at)]!.url),
        init,
      );
    },
  });
  const seen: number[] = [];
  const ended = new AbortController();
  const watching = (async () => {
    for await (const event of client.watch({ key: "steady" }, { signal: ended.signal })) {
      if (event.type === "put") seen.push(Number(event.value));
      if (event.type === "compacted") throw new Error("changes are missing");
    }
  })();
  await until(() => client.kv.set("steady", "0").then(() => seen.length > 0));
  let written = 0;
  const write = async (until: number): Promise<void> => {
    while (written < until) await client.kv.set("steady", String(++written));
  };
  for (const at of [0, 1, 2]) {
    await write(written + 50);
    const writing = write(written + 50);
    await nodes[at]!.kill();
    await writing;
    nodes[at] = await cluster.start(at + 1, { minNode: 3, peers: [1, 2, 3] });
    await ready(...nodes);
  }
  await until(() => seen.at(-1) === written, "the last change");
  const changes = seen.filter((value) => value > 0);
  expect(changes).toEqual(Array.from({ length: written }, (_, at) => at + 1));
  ended.abort();
  await watching;
});

it("a tag with commas and spaces is one tag for the policy first, for filters, and for Prometheus", async () => {
  const { url } = nodes[0]!;
  const client = connect({ urls: url });
  const tags = ["a", "a, b", "a%2C b"];
  await client.services.replace({
    name: "tagged",
    instances: tags.map((tag, at) => ({ host: "127.0.0.1", port: at + 1, tags: [tag], checks: [] })),
  });
  const first = async (...order: string[]) => (await client.balance("tagged", { policy: "first", prefer: order })).tags;
  expect(await first("a", " b")).toEqual(["a"]);
  for (const tag of tags) expect(await first(tag)).toEqual([tag]);
  const targets = await fetch(`${url}/api/v1/prometheus/targets?name=tagged&tags=a%252C%20b`);
  expect(await targets.json()).toMatchObject([{ labels: { __meta_dister_tags: ",a%2C b," } }]);
});

it("the settings of a service outlive its last instance, until it is removed by name", async () => {
  const client = connect({ urls: nodes[0]!.url });
  const { services } = client;
  const name = "settings";
  const instances = [{ id: "a", host: "127.0.0.1", port: 1, checks: [{ type: "ttl" as const, ttlMs: 600_000 }] }];
  await services.replace({ name, slowStartMs: 1_000, instances: [{ id: "a", host: "127.0.0.1", port: 1 }] });
  await services.removeInstances({ name, id: "a" });
  const empty = await services.get(name);
  expect(empty).toEqual({ name, slowStartMs: 1_000, instances: [] });
  expect((await fetch(`${nodes[0]!.url}/api/v1/services/${name}/balance`)).status).toBe(503);
  await services.replace(empty!);
  await services.register({ name, instances });
  expect(await services.get(name)).toMatchObject({ slowStartMs: 1_000, instances });
  await services.remove(name);
  expect(await services.get(name)).toBeUndefined();
});

it("the signal of a lock aborts when another program releases it, long before the next renewal", async () => {
  const lock = await connect({ urls: nodes[0]!.url }).lock("taken", { ttlMs: 3_600_000 });
  const aborted = once(lock.signal, "abort");
  await request(nodes[1]!, "DELETE", `/api/v1/locks/taken?lease=${lock.id}`);
  await aborted;
});

it("an unknown option is rejected instead of connecting to the default address", () => {
  expect(() => connect({ endpoints: [] } as object)).toThrow("unknown option endpoints. The options are: urls");
});

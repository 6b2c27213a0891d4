import { LIMITS } from "@dister/types";
import { describe, expect, it } from "vitest";
import { Bench, callOf } from "../../test/cache-bench.ts";
import { HEARTBEAT_MS, HEARTBEAT_SILENT_MS_MAX } from "../peers/client-messages.ts";
import { NOT_CACHED } from "./client-reads.ts";
import { ForwardedWatches } from "./forwarded-watches.ts";

describe("local reads of a client node", () => {
  it("share one watch for each token, and then need no call", async () => {
    const bench = await Bench.start();
    bench.put("a", "1");
    expect(await Promise.all([bench.value("a"), bench.value("a"), bench.value("a", "two")])).toEqual(["1", "1", "1"]);
    bench.put("a", "2");
    await bench.deliver();
    await bench.pass(60_000);
    expect(await bench.value("a")).toBe("2");
    expect([bench.calls, bench.waiting.size]).toEqual([["watch.state", "watch.state"], 2]);
  });

  it("include a write of the node whose event is late", async () => {
    const bench = await Bench.start();
    await Promise.all([bench.value("a"), bench.service("web")]);
    bench.put("a", "1");
    bench.reads.answered(bench.register("web", "active"));
    expect([await bench.value("a"), (await bench.service("web")).value?.name]).toEqual(["1", "web"]);
  });

  it("are not older than an earlier read of another key or token", async () => {
    const bench = await Bench.start();
    await bench.value("a");
    bench.put("a", "1");
    bench.put("b", "1");
    expect([await bench.value("b", "two"), await bench.value("a")]).toEqual(["1", "1"]);
  });

  it("of unchanged keys do not make each other catch up", async () => {
    const bench = await Bench.start();
    await Promise.all([bench.value("a"), bench.value("b")]);
    bench.reads.answered(bench.put("other", "1"));
    for (const key of ["a", "b", "a", "b"]) {
      await bench.value(key);
      bench.put("other", "2");
    }
    expect(bench.calls.filter((call) => call === "watch.changes")).toHaveLength(2);
  });

  it("wait for the missed changes after a pause of the process", async () => {
    const bench = await Bench.start();
    bench.register("web", "active");
    await bench.service("web");
    bench.register("web", "draining");
    bench.clock.advance(HEARTBEAT_SILENT_MS_MAX + 1);
    const read = bench.service("web");
    await bench.pass(1);
    await bench.deliver();
    expect(await read).toMatchObject({ value: { instances: [{ mode: "draining" }] } });
    expect(HEARTBEAT_SILENT_MS_MAX).toBeLessThan(LIMITS.subscriberAbsenceMsMax);
  });
});

describe("local reads of a client node whose heartbeat has failed while a server is connected", () => {
  /** The keys `a` and `b` have changed from 1 to 2, but the server has failed after it delivered the change of `b`. */
  async function afterHalfDelivery(): Promise<Bench> {
    const bench = await Bench.start();
    for (const key of ["a", "b"]) bench.put(key, "1");
    for (const key of ["a", "b"]) await bench.value(key);
    for (const key of ["a", "b"]) bench.put(key, "2");
    [...bench.waiting].find(({ query }) => query["key"] === "b")!.answer();
    await bench.pass(1);
    await bench.fail();
    return bench;
  }

  it("wait for the next server only if their watch is behind an earlier read", async () => {
    const bench = await afterHalfDelivery();
    expect(await bench.value("b")).toBe("2");
    const read = bench.value("a");
    bench.isFailing = false;
    await bench.pass(100);
    expect(await read).toBe("2");
  });

  it("include a change of a service that was made through the node", async () => {
    const bench = await Bench.start();
    bench.register("web", "active");
    await bench.service("web");
    bench.reads.answered(bench.register("web", "draining"));
    await bench.fail();
    const read = bench.service("web");
    bench.isFailing = false;
    await bench.pass(100);
    await bench.deliver();
    expect(await read).toMatchObject({ value: { instances: [{ mode: "draining" }] } });
  });

  it("are answered as stale after a second without a working server, and from then on at once", async () => {
    const bench = await afterHalfDelivery();
    await bench.value("b");
    const read = bench.reads.kv("a", callOf("one"));
    await bench.pass(1_000);
    expect(await read).toMatchObject({ value: { value: "1" }, metadata: { stale: true } });
    expect(await bench.value("a")).toBe("1");
  });
});

describe("a client node with a slow server", () => {
  const NAMES = Array.from({ length: 100 }, (_, at) => `n${at}`);
  const GAPS = {
    "a late heartbeat": (bench: Bench) => bench.clock.advance(HEARTBEAT_SILENT_MS_MAX + 1),
    "a change of the rules"(bench: Bench) {
      bench.rulesLogId = bench.logId;
    },
    async "the loss of its last server"(bench: Bench) {
      await bench.fail();
      await bench.deliver();
      bench.isFailing = false;
    },
  };

  it.each(Object.entries(GAPS))("after %s, asks for few watches at a time, and in the end for all", async (_, gap) => {
    const bench = await Bench.start();
    for (const name of NAMES) await bench.service(name);
    for (const name of NAMES) bench.register(name, "active");
    bench.calls.length = 0;
    await gap(bench);
    bench.stall = Promise.withResolvers();
    await bench.pass(1_500);
    const { length } = bench.calls;
    expect(length).toBeLessThanOrEqual(16);
    void bench.service(NAMES.at(-1)!);
    expect(bench.calls.length, "a reader does not wait for its turn").toBeGreaterThan(length);
    bench.stall.resolve();
    for (const _name of NAMES) await bench.deliver();
    bench.calls.length = 0;
    for (const name of NAMES) await bench.service(name);
    expect(bench.calls).toEqual([]);
    await bench.cutOff();
    for (const name of NAMES) expect((await bench.service(name)).value?.name).toBe(name);
  });

  it("lets DNS answer from its copy within a second", async () => {
    const bench = await Bench.start();
    const watch = bench.cache.keep("dns", () => undefined);
    await bench.reads.ready(watch);
    bench.stall = Promise.withResolvers();
    bench.reads.answered(bench.register("web", "active"));
    expect(await Promise.race([bench.reads.ready(watch), bench.pass(900)])).toMatchObject({
      metadata: { stale: true },
    });
  });
});

describe("the cache of a client node", () => {
  it("acknowledges a drain only when it has the change", async () => {
    const bench = await Bench.start();
    const positions = () => [...bench.waiting].flatMap(({ query }) => (query["logId"] ? Number(query["logId"]) : []));
    const registered = bench.register("web", "active");
    await bench.service("web");
    expect(positions()).toEqual([registered]);
    const drained = bench.register("web", "draining");
    await bench.deliver("subscriber.acknowledge");
    expect(positions()).toEqual([]);
    await bench.deliver();
    expect(positions()).toEqual([drained]);
  });

  it("discards the watches of a revoked token at the next heartbeat, without a read", async () => {
    const bench = await Bench.start();
    await Promise.all([bench.value("a"), bench.service("web"), bench.value("a", "two")]);
    bench.revoked.add("one");
    bench.rulesLogId = ++bench.logId;
    await bench.pass(1_500);
    expect([bench.cache.watchCount, bench.waiting.size]).toEqual([1, 1]);
    await expect(bench.value("a")).rejects.toMatchObject({ code: "DISTER_ERR_TOKEN" });
  });

  it("a token that reads many keys displaces only its own watches", async () => {
    const bench = await Bench.start();
    await bench.value("a", "modest");
    for (let at = 0; at < LIMITS.cacheWatchesMax + 10; at++) await bench.value(`k${at}`);
    await bench.pass(1);
    expect([bench.cache.watchCount, bench.waiting.size]).toEqual([LIMITS.cacheWatchesMax, LIMITS.cacheWatchesMax]);
    await bench.cutOff();
    await expect(bench.value("a", "modest")).resolves.toBeUndefined();
    await expect(bench.value("k0")).rejects.toBe(NOT_CACHED);
  });

  it("stays within its bytes when values grow, and drops only the value that cannot fit", async () => {
    const bench = await Bench.start(100_000);
    for (const key of ["a", "b", "c"]) await bench.value(key);
    bench.put("c", "x".repeat(100_000));
    await bench.deliver();
    expect(bench.cache.watchCount).toBe(2);
    for (const key of ["a", "b"]) bench.put(key, "x".repeat(60_000));
    await bench.deliver();
    expect(bench.cache.watchCount).toBe(1);
    expect(bench.cache.bytes).toBeLessThan(100_000);
  });

  it("the watch of a name that does not exist is closed within two minutes", async () => {
    const bench = await Bench.start();
    bench.put("empty", "");
    await Promise.all([bench.value("empty"), bench.value("missing"), bench.service("missing")]);
    await bench.pass(120_000);
    expect([...bench.waiting].map(({ query }) => query["key"])).toEqual(["empty"]);
  });

  it("an idle watch is closed, that of one service much later, and drains no longer wait for it", async () => {
    const bench = await Bench.start();
    bench.put("a", "1");
    bench.register("web", "active");
    await Promise.all([bench.value("a"), bench.service("web"), bench.reads.services("local", callOf("one"))]);
    await bench.pass(LIMITS.cacheIdleMs / 2);
    await bench.value("a");
    await bench.pass(LIMITS.cacheIdleMs / 2 + 60_000);
    expect(bench.watched).toEqual(expect.arrayContaining(["web"]));
    expect([bench.cache.watchCount, bench.waiting.size]).toEqual([2, 3]);
    expect(bench.calls.at(-1)).toBe("subscriber.acknowledge leave");
    await bench.clock.pass(LIMITS.cacheStaleMsMax, 60_000);
    expect([bench.cache.watchCount, bench.waiting.size]).toEqual([0, 0]);
  });

  it("without a server, a watch answers until it is too old, and only to its token", async () => {
    const bench = await Bench.start();
    bench.register("web", "active");
    await bench.service("web");
    await bench.cutOff();
    bench.clock.advance(LIMITS.cacheStaleMsMax - 10_000);
    const { value, metadata } = await bench.service("web");
    expect([value?.name, metadata?.stale]).toEqual(["web", true]);
    expect(metadata?.ageMs).toBeGreaterThan(LIMITS.cacheStaleMsMax - 10_000);
    await expect(bench.service("web", "two")).rejects.toBe(NOT_CACHED);
    bench.clock.advance(10_000);
    await expect(bench.service("web")).rejects.toBe(NOT_CACHED);
  });

  it("without a server, a key that was served is still served after a read of a newer key", async () => {
    const bench = await Bench.start();
    bench.put("a", "1");
    for (const key of ["a", "b"]) await bench.value(key);
    bench.put("b", "2");
    [...bench.waiting].find(({ query }) => query["key"] === "b")!.answer();
    await bench.pass(1);
    await bench.cutOff();
    expect([await bench.value("a"), await bench.value("b"), await bench.value("a")]).toEqual(["1", "2", "1"]);
  });

  it("without a server, a key that lacks a write of the node is returned as stale", async () => {
    const bench = await Bench.start();
    bench.put("a", "1");
    await bench.value("a");
    bench.reads.answered(bench.put("a", "2"));
    await bench.cutOff();
    expect(await bench.reads.kv("a", callOf("one"))).toMatchObject({
      value: { value: "1" },
      metadata: { stale: true },
    });
  });
});

describe("a client node whose server has delivered a change to only one of two copies", () => {
  const READS = {
    key: (bench: Bench, secret: string) => bench.reads.kv("a", callOf(secret)),
    service: (bench: Bench, secret: string) => bench.service("a", secret),
    list: (bench: Bench, secret: string) => bench.reads.services("local", callOf(secret)),
  };
  const PAIRS = [
    ["key", "key"],
    ["service", "service"],
    ["service", "list"],
    ["list", "service"],
    ["list", "list"],
  ] as const;

  it.each(["service", "list"] as const)(
    "without a server, serves the %s from the copy of DNS if that is the newer one",
    async (older) => {
      const bench = await Bench.start();
      await bench.reads.ready(bench.cache.keep("dns", () => undefined));
      await READS[older](bench, "two");
      bench.register("a", "active");
      [...bench.waiting].find(({ operation }) => operation === "watch.changes")!.answer();
      await bench.pass(1);
      await bench.cutOff();
      expect([(await READS[older](bench, "two")).value].flat()).toMatchObject([{ name: "a" }]);
      await expect(READS[older](bench, "stranger")).rejects.toBe(NOT_CACHED);
    },
  );

  describe.each(["key", "service", "list"] as const)("and whose %s lacks a change that a watch has shown", (older) => {
    async function afterWatchedChange(): Promise<Bench> {
      const bench = await Bench.start();
      await READS[older](bench, "one");
      const logId = older === "key" ? bench.put("a", "1") : bench.register("a", "active");
      const watches = new ForwardedWatches(bench).of({ secret: "two", signal: new AbortController().signal });
      const target = { type: older === "key" ? "key" : "service", name: "a" } as const;
      await watches.changes({ target, previous: false }, 1, 0);
      expect(bench.reads.minLogId).toBe(logId);
      return bench;
    }

    it("fetches the change before it answers", async () => {
      const bench = await afterWatchedChange();
      const { logId, metadata } = await READS[older](bench, "one");
      expect([logId, metadata?.stale]).toEqual([bench.logId, undefined]);
    });

    it("without a server, serves the copy as stale", async () => {
      const bench = await afterWatchedChange();
      await bench.cutOff();
      expect(await READS[older](bench, "one")).toMatchObject({ logId: 1, metadata: { stale: true } });
    });
  });

  it.each(PAIRS)("without a server, serves the newer %s, and to another token the older %s", async (newer, older) => {
    const bench = await Bench.start();
    await READS[newer](bench, "one");
    await READS[older](bench, "two");
    if (newer === "key") bench.put("a", "1");
    else bench.register("a", "active");
    [...bench.waiting].find(({ operation }) => operation === "watch.changes")!.answer();
    await bench.pass(1);
    await bench.cutOff();
    expect(await READS[newer](bench, "one")).toMatchObject({ logId: 2, metadata: { stale: true } });
    expect(await READS[older](bench, "two")).toMatchObject({ logId: 1, metadata: { stale: true } });
  });
});

describe("the size of the cluster", () => {
  const LARGE = LIMITS.smallClusterMachinesMax + 1;

  async function withDns(machineCount: number, bytesMax?: number) {
    const bench = await Bench.start(bytesMax);
    // The bench builds a state from the last change, so that must be of the service that is asked.
    for (const name of ["db", "web"]) bench.register(name, "active");
    await bench.resize(machineCount);
    return { bench, ask: bench.openDns() };
  }

  it("DNS follows everything in a small cluster, and so answers a new name during an outage", async () => {
    const { bench, ask } = await withDns(LARGE - 1);
    await bench.pass(1);
    expect(bench.watched).toEqual(["*"]);
    await bench.cutOff();
    expect(await ask("web")).toBe("active, stale");
  });

  it("DNS follows only the names that it was asked for in a large cluster, and answers those an hour later in an outage", async () => {
    const { bench, ask } = await withDns(LARGE);
    expect(await ask("web")).toBe("active");
    bench.register("web", "draining");
    await bench.deliver();
    expect([await ask("web"), bench.watched]).toEqual(["draining", ["web"]]);
    await bench.pass(3_600_000);
    await bench.cutOff();
    expect([await ask("web"), await ask("db")]).toEqual(["draining, stale", "none, stale"]);
  });

  it("DNS keeps a real name for an outage when a program asks for more made-up names than the cache holds", async () => {
    const { bench, ask } = await withDns(LARGE);
    expect(await ask("web")).toBe("active");
    await bench.pass(1);
    await Promise.all(Array.from({ length: LIMITS.cacheWatchesMax + 10 }, (_, at) => ask(`made-up-${at}`)));
    await bench.cutOff();
    expect(await ask("web")).toBe("active, stale");
  });

  it("DNS keeps what it has answered when the cluster grows, and follows everything again when it shrinks", async () => {
    const { bench, ask } = await withDns(LARGE - 1);
    expect([await ask("web"), await ask("unknown")]).toEqual(["active", "none"]);
    await bench.resize(LARGE);
    expect(bench.watched).toEqual(["web"]);
    await bench.resize(LARGE - 1);
    expect(bench.watched).toContain("*");
  });

  it("DNS without a cache follows everything in a large cluster too", async () => {
    const { bench, ask } = await withDns(LARGE, 0);
    expect([await ask("web"), bench.watched]).toEqual(["active", ["*"]]);
  });

  it("DNS refuses in a large cluster once its token is revoked", async () => {
    const { bench, ask } = await withDns(LARGE);
    expect(await ask("web")).toBe("active");
    bench.revoked.add("dns");
    bench.rulesLogId = ++bench.logId;
    await bench.pass(HEARTBEAT_MS);
    expect(await ask("web")).toBe("refused");
  });

  it.each([
    [LARGE - 1, 10_000, 10_000],
    [LARGE, 150_000, 300_000],
  ])("with %i machines, a long poll waits between %i and %i ms", async (machineCount, least, most) => {
    const { bench, ask } = await withDns(machineCount);
    await ask("web");
    const { query } = [...bench.waiting].find(({ operation }) => operation === "watch.changes")!;
    expect(Number(query["waitMs"])).toBeGreaterThanOrEqual(least);
    expect(Number(query["waitMs"])).toBeLessThanOrEqual(most);
  });

  it("in a large cluster, a watch without a reader learns within half a minute that its token was revoked", async () => {
    const { bench, ask } = await withDns(LARGE);
    await ask("web");
    bench.revoked.add("dns");
    bench.rulesLogId = ++bench.logId;
    await bench.pass(10_000);
    expect(bench.cache.watchCount).toBe(1);
    await bench.pass(22_000);
    expect(bench.cache.watchCount).toBe(0);
  });

  it("the machines of a large cluster ask servers without a leader at most twice a second", async () => {
    const { bench } = await withDns(LARGE);
    await bench.fail();
    const before = bench.heartbeatCount;
    await bench.clock.pass(10_000, 10);
    expect(bench.heartbeatCount - before).toBeLessThanOrEqual(21);
  });
});

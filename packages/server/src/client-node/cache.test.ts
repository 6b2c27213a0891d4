import { LIMITS, logIdOf } from "@dister/types";
import { describe, expect, it } from "vitest";
import { Bench, callOf } from "../../test/cache-bench.ts";
import { HEARTBEAT_MS, HEARTBEAT_SILENT_MS_MAX } from "../peers/client-messages.ts";
import { NOT_CACHED } from "./client-reads.ts";
import { ForwardedWatches } from "./forwarded-watches.ts";

describe("local reads of a client node", () => {
  it("share one subscription for each token, and then need no call", async () => {
    const bench = await Bench.start();
    await bench.put("a", "1");
    expect(await Promise.all([bench.value("a"), bench.value("a"), bench.value("a", "two")])).toEqual(["1", "1", "1"]);
    await bench.put("a", "2");
    await bench.deliver();
    await bench.pass(60_000);
    expect(await bench.value("a")).toBe("2");
    expect(bench.asked.map(({ open, ask }) => [open?.secret, ask?.add])).toEqual([
      ["one", ["key a"]],
      ["two", ["key a"]],
    ]);
  });

  it("include a write of the node whose event is late", async () => {
    const bench = await Bench.start();
    await Promise.all([bench.value("a"), bench.service("web")]);
    await bench.put("a", "1");
    bench.reads.answered(await bench.register("web", "active"));
    const reads = Promise.all([bench.value("a"), bench.service("web")]);
    await bench.deliver();
    expect(await reads).toMatchObject(["1", { value: { name: "web" } }]);
  });

  it("are not older than an earlier read of another key or token", async () => {
    const bench = await Bench.start();
    await bench.value("a");
    await bench.put("a", "1");
    await bench.put("b", "1");
    expect([await bench.value("b", "two"), await bench.value("a")]).toEqual(["1", "1"]);
  });

  it("of unchanged keys do not make each other catch up", async () => {
    const bench = await Bench.start();
    await Promise.all([bench.value("a"), bench.value("b", "two")]);
    bench.reads.answered(await bench.put("other", "1"));
    bench.asked.length = 0;
    for (let round = 0; round < 3; round++) {
      await Promise.all([bench.value("a"), bench.value("b", "two")]);
      await bench.put("other", String(round));
    }
    expect(bench.asked).toHaveLength(2);
  });

  it("wait for the missed changes after a pause of the process", async () => {
    const bench = await Bench.start();
    await bench.register("web", "active");
    await bench.service("web");
    await bench.register("web", "draining");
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
    for (const key of ["a", "b"]) await bench.put(key, "1");
    await Promise.all([bench.value("a"), bench.value("b", "two")]);
    for (const key of ["a", "b"]) await bench.put(key, "2");
    await bench.deliver("two");
    bench.disconnect("S");
    await bench.fail();
    return bench;
  }

  it("wait for the next server only if their copy is behind an earlier read", async () => {
    const bench = await afterHalfDelivery();
    expect(await bench.value("b", "two")).toBe("2");
    const read = bench.value("a");
    bench.isFailing = false;
    await bench.pass(100);
    expect(await read).toBe("2");
  });

  it("include a change of a service that was made through the node", async () => {
    const bench = await Bench.start();
    await bench.register("web", "active");
    await bench.service("web");
    bench.reads.answered(await bench.register("web", "draining"));
    await bench.fail();
    const read = bench.service("web");
    bench.isFailing = false;
    await bench.pass(100);
    await bench.deliver();
    expect(await read).toMatchObject({ value: { instances: [{ mode: "draining" }] } });
  });

  it("are answered as stale after a second without a working server, and from then on at once", async () => {
    const bench = await afterHalfDelivery();
    await bench.value("b", "two");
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
    "a change of the rules": (bench: Bench) => bench.deny("another"),
    async "the loss of its server"(bench: Bench) {
      bench.reachable = ["T"];
      bench.disconnect("S");
    },
  };

  it.each(Object.entries(GAPS))("after %s, brings all its names up to date with one call", async (_, gap) => {
    const bench = await Bench.start();
    for (const name of NAMES) await bench.service(name);
    bench.asked.length = 0;
    await bench.put("other", "1");
    await gap(bench);
    await bench.pass(2_000);
    expect(bench.asked).toHaveLength(1);
    for (const name of NAMES) await bench.register(name, "active");
    await bench.deliver();
    for (const name of NAMES) expect((await bench.service(name)).metadata).toBeUndefined();
    expect(bench.asked).toHaveLength(1);
    await bench.cutOff();
    for (const name of NAMES) expect((await bench.service(name)).value?.name).toBe(name);
  });

  it("lets DNS answer from its copy within a second", async () => {
    const bench = await Bench.start();
    const ask = bench.openDns();
    await ask("web");
    bench.stall = Promise.withResolvers();
    bench.reads.answered(await bench.register("web", "active"));
    expect(await Promise.race([ask("web"), bench.pass(900)])).toBe("none, stale");
  });
});

describe("the cache of a client node", () => {
  it("acknowledges a drain only when it has the change", async () => {
    const bench = await Bench.start();
    await bench.register("web", "active");
    await bench.service("web");
    await bench.register("web", "draining");
    await bench.pass(1);
    expect(bench.drain("web")).toMatchObject({
      acknowledged: 0,
      pending: [{ name: "c at 192.0.2.1 with the token one" }],
    });
    await bench.deliver();
    expect(bench.drain("web")).toMatchObject({ acknowledged: 1, pending: [] });
  });

  it("is awaited only by the drains of its own services", async () => {
    const bench = await Bench.start();
    await bench.service("web");
    await bench.register("db", "draining");
    expect(bench.drain("db")).toMatchObject({ acknowledged: 0, pending: [] });
  });

  it("is awaited at its next server for every name, also one that nobody reads", async () => {
    const bench = await Bench.start();
    await bench.register("web", "active");
    await bench.service("web");
    bench.reachable = ["T"];
    bench.disconnect("S");
    await bench.pass(LIMITS.subscriberAbsenceMsMax + 1_000);
    await bench.register("web", "draining");
    expect(bench.drain("web").pending).toHaveLength(1);
    await bench.deliver();
    expect(bench.drain("web").pending).toEqual([]);
    await bench.cutOff();
    expect((await bench.service("web")).value?.instances[0]?.mode).toBe("draining");
  });

  it("is awaited for five seconds after the loss of its connection, or until it has moved", async () => {
    const bench = await Bench.start();
    await bench.register("web", "active");
    await bench.service("web");
    bench.reachable = ["T"];
    bench.disconnect("S");
    await bench.register("web", "draining");
    const [{ absent = "" } = {}] = bench.drain("web").pending;
    await bench.pass(2_000);
    expect(bench.drain("web", [absent])).toMatchObject({ pending: [{ absent }], moved: [absent] });
    await bench.pass(LIMITS.subscriberAbsenceMsMax - 2_000);
    expect(bench.drain("web")).toMatchObject({ acknowledged: 1, pending: [] });
  });

  it("discards the names of a revoked token at the next heartbeat, without a read", async () => {
    const bench = await Bench.start();
    await Promise.all([bench.value("a"), bench.service("web"), bench.value("a", "two")]);
    await bench.deny("one");
    await bench.pass(1_500);
    expect(bench.cache.size).toBe(1);
    await expect(bench.value("a")).rejects.toMatchObject({ code: "DISTER_ERR_TOKEN" });
  });

  it("gets no change of a name whose right the token has lost, and keeps the other names", async () => {
    const bench = await Bench.start();
    await Promise.all([bench.value("a"), bench.value("b")]);
    await bench.deny("one", "a");
    await bench.put("a", "secret");
    await bench.deliver();
    expect([bench.cache.size, JSON.stringify(bench.replies).includes("secret")]).toEqual([1, false]);
  });

  it("a token that reads many keys displaces only its own names", async () => {
    const bench = await Bench.start();
    await bench.value("a", "modest");
    for (let at = 0; at < LIMITS.cacheWatchesMax + 10; at++) await bench.value(`k${at}`);
    await bench.pass(1);
    expect(bench.cache.size).toBe(LIMITS.cacheWatchesMax);
    await bench.cutOff();
    await expect(bench.value("a", "modest")).resolves.toBeUndefined();
    await expect(bench.value("k0")).rejects.toBe(NOT_CACHED);
  });

  it("stays within its bytes when values grow, and drops only the value that cannot fit", async () => {
    const bench = await Bench.start({ bytesMax: 100_000 });
    for (const key of ["a", "b", "c"]) await bench.value(key);
    await bench.put("c", "x".repeat(100_000));
    await bench.deliver();
    expect(bench.cache.size).toBe(2);
    for (const key of ["a", "b"]) await bench.put(key, "x".repeat(60_000));
    await bench.deliver();
    expect(bench.cache.size).toBe(1);
    expect(bench.cache.bytes).toBeLessThan(100_000);
  });

  it("a name that does not exist leaves within two minutes", async () => {
    const bench = await Bench.start();
    await bench.put("empty", "");
    await Promise.all([bench.value("empty"), bench.value("missing"), bench.service("missing")]);
    await bench.pass(120_000);
    expect([bench.cache.size, bench.cache.find("one", "key empty")?.state]).toEqual([1, "loaded"]);
  });

  it("an idle name leaves, that of one service much later, and drains no longer wait for it", async () => {
    const bench = await Bench.start();
    await bench.put("a", "1");
    await bench.register("web", "active");
    await Promise.all([bench.value("a"), bench.service("web"), bench.reads.services("local", callOf("one"))]);
    const idle = async (ms: number): Promise<void> => {
      for (let passed = 0; passed < ms; passed += 10_000) await bench.pass(10_000).then(() => bench.deliver());
    };
    await idle(LIMITS.cacheIdleMs / 2);
    await bench.value("a");
    await idle(LIMITS.cacheIdleMs / 2 + 60_000);
    expect([bench.cache.size, bench.cache.find("one", "all")]).toEqual([2, undefined]);
    expect([bench.drain("web").acknowledged, bench.drain("db").acknowledged]).toEqual([1, 0]);
    bench.clock.advance(LIMITS.cacheStaleMsMax);
    await idle(60_000);
    expect([bench.cache.size, bench.drain("web").acknowledged]).toEqual([0, 0]);
    expect(bench.servers["S"]!.accounts.budgets.waitBytes.used).toBe(0);
  });

  it("without a server, a copy answers until it is too old, and only to its token", async () => {
    const bench = await Bench.start();
    await bench.register("web", "active");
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
    await bench.put("a", "1");
    await Promise.all([bench.value("a"), bench.value("b", "two")]);
    await bench.put("b", "2");
    await bench.deliver("two");
    await bench.cutOff();
    expect([await bench.value("a"), await bench.value("b", "two"), await bench.value("a")]).toEqual(["1", "2", "1"]);
  });

  it("without a server, a key that lacks a write of the node is returned as stale", async () => {
    const bench = await Bench.start();
    await bench.put("a", "1");
    await bench.value("a");
    bench.reads.answered(await bench.put("a", "2"));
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
  const FIRST = logIdOf(1, 7);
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
      await bench.openDns()("a");
      await READS[older](bench, "two");
      await bench.register("a", "active");
      await bench.deliver("dns");
      await bench.cutOff();
      expect([(await READS[older](bench, "two")).value].flat()).toMatchObject([{ name: "a" }]);
      await expect(READS[older](bench, "stranger")).rejects.toBe(NOT_CACHED);
    },
  );

  describe.each(["key", "service", "list"] as const)("and whose %s lacks a change that a watch has shown", (older) => {
    async function afterWatchedChange(): Promise<Bench> {
      const bench = await Bench.start();
      await READS[older](bench, "one");
      const logId = older === "key" ? await bench.put("a", "1") : await bench.register("a", "active");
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
      expect(await READS[older](bench, "one")).toMatchObject({ logId: FIRST, metadata: { stale: true } });
    });
  });

  it.each(PAIRS)("without a server, serves the newer %s, and to another token the older %s", async (newer, older) => {
    const bench = await Bench.start();
    await READS[newer](bench, "one");
    await READS[older](bench, "two");
    if (newer === "key") await bench.put("a", "1");
    else await bench.register("a", "active");
    await bench.deliver("one");
    await bench.cutOff();
    expect(await READS[newer](bench, "one")).toMatchObject({ logId: bench.logId, metadata: { stale: true } });
    expect(await READS[older](bench, "two")).toMatchObject({ logId: FIRST, metadata: { stale: true } });
  });
});

describe("the size of the cluster", () => {
  const LARGE = LIMITS.smallClusterMachinesMax + 1;

  async function withDns(machineCount: number, bytesMax?: number) {
    const bench = await Bench.start({ bytesMax });
    for (const name of ["db", "web"]) await bench.register(name, "active");
    await bench.resize(machineCount);
    return { bench, ask: bench.openDns() };
  }

  it("DNS follows everything in a small cluster, and so answers a new name during an outage", async () => {
    const { bench, ask } = await withDns(LARGE - 1);
    await bench.pass(1);
    expect(bench.cache.kept?.state).toBe("loaded");
    await bench.cutOff();
    expect(await ask("web")).toBe("active, stale");
  });

  it("DNS follows only the names that it was asked for in a large cluster, and answers those an hour later in an outage", async () => {
    const { bench, ask } = await withDns(LARGE);
    expect(await ask("web")).toBe("active");
    await bench.register("web", "draining");
    await bench.deliver();
    expect([await ask("web"), bench.cache.size]).toEqual(["draining", 1]);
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
    expect([bench.cache.size, bench.cache.find("dns", "named web")?.state]).toEqual([1, "loaded"]);
    await bench.resize(LARGE - 1);
    expect(bench.cache.kept?.state).toBe("loaded");
  });

  it("DNS without a cache follows everything in a large cluster too", async () => {
    const { bench, ask } = await withDns(LARGE, 0);
    expect([await ask("web"), bench.cache.kept?.state, bench.cache.size]).toEqual(["active", "loaded", 1]);
  });

  it.each([LARGE - 1, LARGE])(
    "with %i machines, DNS refuses once its token is revoked, and asks rarely again",
    async (count) => {
      const { bench, ask } = await withDns(count);
      expect(await ask("web")).toBe("active");
      await bench.deny("dns");
      await bench.pass(HEARTBEAT_MS);
      expect(bench.cache.size).toBe(0);
      bench.asked.length = 0;
      expect([await ask("web"), await ask("db"), bench.asked.length]).toEqual(["refused", "refused", 1]);
    },
  );

  it("DNS answers every name although the account at its server is full, and the served names stay", async () => {
    const bench = await Bench.start({ heapBytes: 100_000 });
    const names = Array.from({ length: 100 }, (_, at) => `n${at}`);
    for (const name of names) await bench.register(name, "active");
    await bench.resize(LARGE);
    const ask = bench.openDns();
    for (const name of names) expect(await ask(name)).toBe("active");
    expect(bench.forwardedCount).toBeGreaterThan(0);
    expect(bench.cache.size).toBe(names.length - bench.forwardedCount);
    expect(bench.cache.find("dns", "named n0")?.state).toBe("loaded");
  });

  it.each([LARGE - 1, LARGE])(
    "with %i machines, DNS asks a server of 0.6.0 each time, and keeps nothing",
    async (count) => {
      const { bench, ask } = await withDns(count);
      expect(await ask("web")).toBe("active");
      bench.isOldRelease = true;
      bench.reachable = ["T"];
      await bench.pass(HEARTBEAT_MS);
      await bench.register("web", "draining");
      expect([await ask("web"), await ask("other"), bench.cache.size]).toEqual(["draining", "none", 0]);
      await expect(bench.service("web")).rejects.toBe(NOT_CACHED);
    },
  );

  it("routine work slows down smoothly, so that a fleet does no more of it than 50 machines", async () => {
    const bench = await Bench.start();
    for (const count of [1, 25, 50, 51, 100, 750]) {
      await bench.resize(count);
      expect(bench.heartbeat.routineMs(1_000)).toBeGreaterThanOrEqual(Math.max(1_000, 20 * count));
      expect(bench.heartbeat.routineMs(1_000)).toBeLessThanOrEqual(Math.max(1_000, 40 * count));
    }
  });

  it("the machines of a large fleet ask servers without a leader at most twice a second", async () => {
    const { bench } = await withDns(400);
    await bench.fail();
    const before = bench.heartbeatCount;
    await bench.clock.pass(10_000, 10);
    expect(bench.heartbeatCount - before).toBeLessThanOrEqual(21);
  });
});

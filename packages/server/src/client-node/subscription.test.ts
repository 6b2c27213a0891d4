import { SeededRng } from "@dister/testing";
import { LIMITS, type LogId, type Service, type StateReader } from "@dister/types";
import { describe, expect, it } from "vitest";
import { Bench, callOf } from "../../test/cache-bench.ts";
import { SUBSCRIPTION_BYTES, TARGET_BYTES } from "../features/subscriptions/served-subscription.ts";
import { parseName, type Target } from "../peers/subscription-messages.ts";

const SERVICES = ["web", "Web", "db"];
const TARGETS: readonly Target[] = ["key a", "key b", "service web", "service db", "named web", "all"];
/** It fills a reply. */
const LARGE_VALUE = "x".repeat(70_000);
const idsOf = (count: number): string[] => Array.from({ length: count }, (_, at) => `i${at}`);

type Readable = Pick<StateReader, "kv" | "service" | "services" | "servicesNamed">;

/** Returns what a reader of each target sees. */
function viewsOf(state: Readable): Record<string, unknown> {
  const shown = (service: Service | undefined) =>
    service?.instances.map(({ id, port }) => `${service.name} ${id} ${port}`);
  return {
    "key a": state.kv("a")?.value,
    "key b": state.kv("b")?.value,
    "service web": shown(state.service("web")),
    "service db": shown(state.service("db")),
    "named web": state.servicesNamed("web").map(shown),
    all: state.services().map(shown),
  };
}

/** Lets the oldest reply arrive, and the node make its next call. */
async function deliverOne(bench: Bench): Promise<void> {
  [...bench.underway][0]?.deliver();
  await bench.clock.pass(3, 1);
}

it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])(
  "a copy is always the state at its log id, and no drain passes it (seed %i)",
  async (seed) => {
    const bench = await Bench.start();
    bench.isSlow = seed > 8;
    const rng = new SeededRng(seed);
    const pick = <T>(from: readonly T[]): T => from[Math.floor(rng.next() * from.length)]!;
    const history = new Map<LogId, Record<string, unknown>>([[bench.logId, viewsOf(bench.state)]]);
    const someIds = (): string[] => idsOf(pick([3, 3, 400])).filter((_id, at) => at === 1 || rng.next() < 0.7);
    const steps: (() => unknown)[] = [
      () => bench.put(pick(["a", "b", "c"]), String(rng.next())),
      () => bench.put(pick(["a", "b"]), String(rng.next()) + LARGE_VALUE),
      () => bench.write({ type: "kvDelete", keys: [pick(["a", "b"])] }),
      () => bench.setInstances(pick(SERVICES), someIds(), pick([1, 2])),
      () => bench.setInstances(pick(SERVICES), someIds(), pick([1, 2])),
      () => {
        const service = pick(SERVICES);
        return bench.write({ type: "instanceDelete", instances: ["i0", ...someIds()].map((id) => ({ service, id })) });
      },
      () => bench.write({ type: "serviceDelete", names: [pick(SERVICES)] }),
      () => void bench.cache.use("one", pick(TARGETS)),
      () => void bench.cache.use("one", pick(TARGETS)),
      () => bench.cache.keep("one", () => undefined),
      () => bench.cache.release(),
      () => [...bench.underway][0]?.deliver(),
      () => [...bench.underway][0]?.deliver(),
      () => [...bench.underway].at(-1)?.deliver(),
      () => {
        const target = pick(TARGETS.filter((one) => one !== "all"));
        const entry = bench.cache.find("one", target);
        if (entry === undefined || entry.subscription.size === 1) return;
        void entry.subscription.remove(entry);
        if (rng.next() < 0.5) bench.cache.use("one", target);
      },
      () => bench.cache.find("one", pick(TARGETS))?.subscription.refresh(),
      ...(bench.isSlow ? idsOf(12).map(() => () => deliverOne(bench)) : []),
      () => bench.disconnect(pick(["S", "T"])),
      () => Object.assign(bench, { reachable: pick([["S"], ["T"], ["S", "T"]]) }),
      () => bench.pass(pick([1, 1, 300, 1_100])),
    ];
    let comparedCount = 0;
    for (let step = 0; step < 400; step++) {
      await pick(steps)();
      history.set(bench.logId, viewsOf(bench.state));
      for (const target of TARGETS) {
        const entry = bench.cache.find("one", target);
        if (entry?.state !== "loaded") continue;
        const { copy } = entry.subscription;
        expect(viewsOf(copy)[target], `${target} at step ${step}`).toEqual(history.get(copy.logId)![target]);
        comparedCount++;
        const isDrained = target === "service web" && bench.drain("web").pending.length === 0;
        if (isDrained && entry.subscription.includes(entry, 0))
          expect(viewsOf(copy)[target]).toEqual(history.get(bench.logId)![target]);
      }
    }
    expect(comparedCount).toBeGreaterThan(400);
    await bench.pass(3_000);
    await bench.deliver();
    for (const entry of TARGETS.flatMap((target) => bench.cache.find("one", target) ?? []))
      expect(viewsOf(entry.subscription.copy)[entry.target]).toEqual(viewsOf(bench.state)[entry.target]);
  },
);

/** For each kind of item that can outgrow a reply: its targets, and a change that needs several replies. */
const BUSY: [string, Target[], (bench: Bench, turn: number) => Promise<unknown>][] = [
  [
    "keys",
    ["key a", "key b"],
    async (bench, turn) => [await bench.put("a", turn + LARGE_VALUE), await bench.put("b", turn + LARGE_VALUE)],
  ],
  ["a service", ["service web"], (bench, turn) => bench.setInstances("web", idsOf(1_000), turn)],
];

describe.each(BUSY)("while %s change faster than the connection carries", (_kind, targets, change) => {
  /** Returns a node that follows the busy names and the key `quiet`, and a function that delivers some replies amid changes. */
  async function start() {
    const bench = await Bench.start();
    let turn = 1;
    await change(bench, turn);
    await bench.put("quiet", "old");
    for (const target of [...targets, "key quiet" as const]) bench.cache.use("one", target);
    await bench.deliver();
    bench.isSlow = true;
    const deliver = async (count: number, eachMs: number): Promise<void> => {
      for (const _ of idsOf(count)) {
        await change(bench, ++turn);
        await bench.pass(eachMs);
        await deliverOne(bench);
      }
    };
    await deliver(3, 1);
    return { bench, deliver };
  }

  it("the changes of all names still arrive", async () => {
    const { bench, deliver } = await start();
    const logId = await bench.put("quiet", "new");
    await deliver(12, 1);
    const entry = bench.cache.find("one", "key quiet")!;
    expect(entry.subscription.copy.kv("quiet")?.value).toBe("new");
    expect(entry.subscription.includes(entry, logId)).toBe(true);
  });

  it("a new name counts as loaded only when it has arrived, at whichever reply it was added", async () => {
    const { bench, deliver } = await start();
    const { subscription } = bench.cache.find("one", "key quiet")!;
    const keys = idsOf(5);
    const loaded = (): string[] => keys.filter((key) => subscription.get(`key ${key}`)?.state === "loaded");
    for (const key of keys) await bench.put(key, "there");
    for (const key of [...keys, ...keys, ...keys]) {
      bench.cache.use("one", `key ${key}`);
      await deliver(1, 1);
      expect(loaded()).toEqual(keys.filter((one) => subscription.copy.kv(one) !== undefined));
    }
    expect(loaded()).toEqual(keys);
  });

  it("a copy that lags for seconds says so at once, and is current again when the changes end", async () => {
    const { bench, deliver } = await start();
    const readQuiet = () => bench.reads.kv("quiet", callOf("one"));
    await deliver(12, 3_100);
    await bench.put("quiet", "new");
    const { value, metadata } = await readQuiet();
    expect([value?.value, metadata?.stale]).toEqual(["old", true]);
    expect(metadata?.ageMs).toBeGreaterThan(3_000);
    await bench.deliver();
    expect(await readQuiet()).toMatchObject({ value: { value: "new" }, metadata: { cached: true } });
    expect((await readQuiet()).metadata?.stale).toBeUndefined();
  });

  it("the age of a copy includes the time that its replies were on their way", async () => {
    const { bench, deliver } = await start();
    const { subscription } = bench.cache.find("one", "key quiet")!;
    const replacedMs = new Map<LogId, number>();
    for (const turn of idsOf(20).keys()) {
      // Each call of `deliver` begins with a change.
      replacedMs.set(bench.logId, bench.clock.nowMs());
      await deliver(1, 1_400);
      if (turn < 12) continue;
      expect(subscription.ageMs).toBeGreaterThanOrEqual(bench.clock.nowMs() - replacedMs.get(subscription.copy.logId)!);
    }
  });

  it("a copy that has always lagged knows its age, and answers in an outage", async () => {
    const bench = await Bench.start();
    await change(bench, 1);
    await bench.put("quiet", "old");
    bench.isSlow = true;
    for (const target of ["key quiet" as const, ...targets]) bench.cache.use("two", target);
    for (const turn of idsOf(20).keys()) {
      await change(bench, turn + 2);
      await bench.pass(3_100);
      await deliverOne(bench);
    }
    await bench.cutOff();
    const { value, metadata } = await bench.reads.kv("quiet", callOf("two"));
    expect([value?.value, metadata?.stale]).toEqual(["old", true]);
    expect(metadata?.ageMs).toBeLessThan(40_000);
  });

  it("a drain waits for the node, which has no waiting call, and ends when the node has the change", async () => {
    const { bench, deliver } = await start();
    await bench.register("db", "active");
    const { subscription } = bench.cache.use("one", "service db")!;
    await deliver(12, 500);
    await bench.register("db", "draining");
    for (const _ of idsOf(12)) {
      if (subscription.copy.service("db")?.instances[0]?.mode === "active")
        expect(bench.drain("db").pending).toHaveLength(1);
      await deliver(1, 2_000);
    }
    expect(bench.drain("db")).toMatchObject({ acknowledged: 1, pending: [] });
  });

  it("a token that loses a right gets no rest of that name, and keeps the other names", async () => {
    const { bench, deliver } = await start();
    const { name } = parseName(targets.at(-1)!);
    await bench.deny("one", name);
    bench.replies.length = 0;
    await bench.put("quiet", "new");
    await deliver(6, 1);
    expect(bench.replies.flatMap(({ items }) => items.map((item) => item.name))).not.toContain(name);
    expect(bench.cache.find("one", targets.at(-1)!)).toBeUndefined();
    expect(bench.cache.find("one", "key quiet")!.subscription.copy.kv("quiet")?.value).toBe("new");
  });
});

it("a name costs a server an entry in an index, and no call", async () => {
  const bench = await Bench.start();
  await Promise.all(idsOf(100).map((name) => bench.service(name)));
  expect(bench.asked).toHaveLength(2);
  const { used } = bench.servers["S"]!.accounts.budgets.waitBytes;
  expect(used).toBeLessThan(SUBSCRIPTION_BYTES + 100 * (TARGET_BYTES + 20));
  await bench.pass(60_000);
  expect(bench.replies).toHaveLength(2);
});

it("a large service arrives in small replies, and a move brings only its changed instances", async () => {
  const bench = await Bench.start();
  await bench.setInstances("web", idsOf(2_000));
  const read = bench.service("web");
  await bench.deliver();
  expect((await read).value?.instances).toHaveLength(2_000);
  expect(Math.max(...bench.replies.map((reply) => JSON.stringify(reply).length))).toBeLessThan(70_000);
  bench.reachable = ["T"];
  bench.disconnect("S");
  await bench.setInstances("web", ["i7"], 2);
  bench.replies.length = 0;
  await bench.pass(2_000);
  expect(bench.replies).toMatchObject([{ items: [{ isWhole: false, instances: [["i7", { port: 2 }]] }] }]);
});

it("a move after more changes than the history holds brings the changed services, and ends the deleted ones", async () => {
  const bench = await Bench.start();
  for (const name of ["changed", "deleted", "quiet"]) await bench.register(name, "active");
  await bench.reads.services("local", callOf("one"));
  await bench.cutOff();
  await bench.register("changed", "draining");
  await bench.write({ type: "serviceDelete", names: ["deleted"] });
  const puts = idsOf(LIMITS.changesRetainedMax).map((key) => ({ type: "put", key, value: "" }) as const);
  await bench.write({ type: "txn", compare: [], then: puts, else: [] });
  await bench.put("last", "");
  expect(bench.state.changesSince(0, 1).compacted).toBe(true);
  bench.replies.length = 0;
  bench.reachable = ["T"];
  await bench.pass(2_000);
  expect(bench.replies.flatMap(({ items }) => items.map(({ name }) => name)).sort()).toEqual(["changed", "deleted"]);
  expect((await bench.reads.services("local", callOf("one"))).value).toMatchObject([
    { name: "changed", instances: [{ mode: "draining" }] },
    { name: "quiet" },
  ]);
});

it("the name of a node has the machines below it, so that it is no missing name", async () => {
  const bench = await Bench.start();
  const machine = (name: string) => bench.write({ type: "machineSet", name, address: "192.0.2.9", meta: {} });
  await machine("A.test");
  await machine("other");
  const entry = bench.cache.use("one", "node test");
  await bench.reads.ready(entry);
  await machine("b.test");
  await bench.deliver();
  expect(entry!.subscription.copy.machines().map(({ name }) => name)).toEqual(["A.test", "b.test"]);
});

it.each(["connected", "cut off"])(
  "the name of a node gets the machines below it when its own machine is removed while the node is %s",
  async (state) => {
    const bench = await Bench.start();
    for (const name of ["a.test", "Test"])
      await bench.write({ type: "machineSet", name, address: "192.0.2.9", meta: {} });
    const entry = bench.cache.use("one", "node test");
    await bench.reads.ready(entry);
    if (state === "cut off") await bench.cutOff();
    await bench.write({ type: "machineDelete", name: "Test" });
    bench.reachable = ["S"];
    await bench.pass(2_000);
    await bench.deliver();
    expect(entry!.subscription.copy.machines().map(({ name }) => name)).toEqual(["a.test"]);
  },
);

it("a name that is still loading keeps no item of a removed name, whose deletion it would miss", async () => {
  const bench = await Bench.start();
  await bench.value("other");
  const web = bench.cache.use("one", "service web")!;
  await bench.reads.ready(web);
  await bench.setInstances("web", ["a"]);
  await bench.pass(1);
  // The reply with the new service is on its way. While another call is open, the server learns of no change of the set.
  bench.stall = Promise.withResolvers();
  bench.cache.use("one", "key stalled");
  await bench.pass(1);
  const all = bench.cache.use("one", "all")!;
  await bench.deliver();
  // Another reply is on its way, so the deletion is still unsent when the server removes the name.
  await bench.put("other", "new");
  await bench.pass(1);
  await bench.write({ type: "serviceDelete", names: ["web"] });
  await web.subscription.remove(web);
  bench.stall.resolve();
  await bench.pass(1);
  await bench.deliver();
  expect([all.state, all.subscription.copy.services()]).toEqual(["loaded", []]);
});

it("a name that is removed and added again gets no item from before, whose deletion it would miss", async () => {
  const bench = await Bench.start();
  await bench.value("other");
  const first = bench.cache.use("one", "named web")!;
  await bench.reads.ready(first);
  await bench.setInstances("web", ["a"]);
  await bench.pass(1);
  await bench.write({ type: "serviceDelete", names: ["web"] });
  void first.subscription.remove(first);
  const second = bench.cache.use("one", "named web")!;
  await bench.deliver();
  expect([second.state, second.subscription.copy.services()]).toEqual(["loaded", []]);
});

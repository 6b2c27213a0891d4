import { NEW_LEASE } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { LeaderBench } from "../../test/leader-bench.ts";

const TIMER_MS = 60_000;
const DAY_MS = 86_400_000;

const workers = (ids: readonly string[], more: object = {}, ttlMs = DAY_MS) => ({
  name: "mailer",
  instances: ids.map((id) => ({ id, host: id, checks: [{ type: "ttl", ttlMs }], start: "passing" })),
  ...more,
});
const addLease = (bench: LeaderBench) => bench.write({ type: "leaseAdd", lease: { ttlMs: TIMER_MS } });

/** Each starts a timer of {@link TIMER_MS}, and returns a function that returns whether it is over. */
const TIMERS: Record<string, (bench: LeaderBench) => Promise<() => boolean>> = {
  "a key with a TTL": async (bench) => {
    const put = { type: "put", key: "k", value: "", lease: NEW_LEASE } as const;
    await bench.write({ type: "txn", compare: [], then: [put], else: [], ttlMs: TIMER_MS });
    return () => bench.state.kv("k") === undefined;
  },
  "a lease that was renewed": async (bench) => {
    const id = await addLease(bench);
    await bench.pass(TIMER_MS / 2);
    await bench.elect();
    await bench.leader.leases.renew([id]);
    return () => bench.state.lease(id) === undefined;
  },
  "the delay of a lock": async (bench) => {
    const lock = { type: "lock", name: "l", lease: NEW_LEASE, value: "", delayMs: TIMER_MS, waits: false } as const;
    const id = await bench.write({ type: "txn", compare: [], then: [lock], else: [], ttlMs: DAY_MS });
    await bench.write({ type: "leaseEnd", leases: [id], isExpiry: true });
    return () => bench.state.lock("l") === undefined;
  },
  "a ttl check without any report": async (bench) => {
    await bench.register(workers(["a"], {}, TIMER_MS));
    return () => bench.state.service("mailer")!.instances[0]!.health === "silent";
  },
  "a ttl check after an unchanged report": async (bench) => {
    await bench.register(workers(["a"], {}, TIMER_MS));
    await bench.report({ name: "mailer", id: "a" });
    await bench.elect();
    await bench.pass(TIMER_MS / 2);
    await bench.report({ name: "mailer", id: "a" });
    return () => bench.state.service("mailer")!.instances[0]!.health === "silent";
  },
  "the removal of a critical instance": async (bench) => {
    await bench.register(workers(["a"], { forgetMs: TIMER_MS }));
    await bench.report({ name: "mailer", id: "a", status: "critical" });
    return () => bench.state.service("mailer")!.instances.length === 0;
  },
  "the time limit of a silent instance": async (bench) => {
    await bench.register(workers(["a"], {}));
    const { definedIndex } = bench.state.service("mailer")!;
    await bench.write({
      type: "serviceStatus",
      changes: [{ service: "mailer", id: "a", check: "1", definedIndex, status: "critical" }],
    });
    await bench.pass(120_000 - TIMER_MS);
    return () => bench.state.service("mailer")!.instances[0]!.health === "critical";
  },
};

describe.each(Object.entries(TIMERS))("%s", (_name, start) => {
  test.each([
    ["elect", 300],
    ["elect", 0.7 * TIMER_MS],
    ["restart", 1_500],
    ["restart", 0.7 * TIMER_MS],
  ] as const)("ends, and not early, with %s every %d ms", async (change, everyMs) => {
    const bench = await LeaderBench.open();
    const isOver = await start(bench);
    const startMs = bench.clock.nowMs();
    const elapsedMs = (): number => bench.clock.nowMs() - startMs;
    for (let nextMs = everyMs; !isOver() && elapsedMs() < 3 * TIMER_MS; await bench.pass(100)) {
      if (elapsedMs() < nextMs) continue;
      nextMs += everyMs;
      await bench[change]();
    }
    expect(elapsedMs()).toBeGreaterThanOrEqual(TIMER_MS);
    expect(elapsedMs()).toBeLessThan(2 * TIMER_MS);
  });
});

describe.each(Object.entries(TIMERS).filter(([name]) => /ttl|lease/i.test(name)))("%s", (_name, start) => {
  // In the last case, it is the first timer that fires after the pause.
  test.each([0, TIMER_MS / 2, TIMER_MS - 100])("stands still in a pause of the leader after %d ms", async (afterMs) => {
    const bench = await LeaderBench.open();
    const isOver = await start(bench);
    await bench.pass(afterMs);
    bench.clock.pause(3 * TIMER_MS);
    await bench.pass(TIMER_MS - afterMs - 50);
    expect(isOver()).toBe(false);
    await bench.pass(500);
    expect(isOver()).toBe(true);
  });
});

test("only the first renewals and reports at a leader are in the log, and they share entries", async () => {
  const bench = await LeaderBench.open();
  const ids = [await addLease(bench), await addLease(bench)];
  await bench.register(workers(["a", "b"], {}, TIMER_MS));
  const renewAll = () =>
    Promise.all([
      ...ids.map((id) => bench.leader.leases.renew([id])),
      ...["a", "b"].map((id) => bench.report({ name: "mailer", id })),
    ]);
  await renewAll();
  const count = bench.commandCount;
  const serviceLogId = bench.state.serviceLogId();
  await bench.elect();
  for (let round = 0; round < 5; round++) {
    await renewAll();
    await bench.pass(0.9 * TIMER_MS);
  }
  expect(bench.commandCount - count).toBe(4);
  expect([[...bench.state.leases()].length, bench.state.serviceLogId()]).toEqual([2, serviceLogId]);
});

test("the time left of a lease continues at the next leader", async () => {
  const bench = await LeaderBench.open();
  const id = await addLease(bench);
  const endless = await bench.write({ type: "leaseAdd", lease: { ttlMs: 0 } });
  await bench.pass(20_000);
  await bench.elect();
  expect(bench.leader.leases.left(null)).toEqual([
    [id, expect.closeTo(40_000, -3)],
    [endless, null],
  ]);
  expect(bench.leader.leases.left(7)).toEqual([]);
});

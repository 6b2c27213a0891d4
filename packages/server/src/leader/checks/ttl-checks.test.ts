import { expect, test } from "vitest";
import { LeaderBench } from "../../../test/leader-bench.ts";

const TTL_MS = 10_000;
const WORKER = { name: "mailer", id: "m" };

async function open() {
  const bench = await LeaderBench.open();
  // A registration would refuse `rise` and `fall`, but 0.6.0 has stored them.
  const register = (ttlMs: number) => {
    const checks = [{ type: "ttl" as const, ttlMs, rise: 3, fall: 3 }];
    const instances = [{ id: "m", host: "m", weight: 100, checks }];
    return bench.write({ type: "serviceSet", services: [{ name: "mailer", instances }] });
  };
  await register(TTL_MS);
  return { bench, register, check: () => bench.state.service("mailer")!.instances[0]!.checkStates[0]! };
}

test("each report is in the state when it is acknowledged, despite rise, fall, and damping", async () => {
  const { bench, check } = await open();
  for (const [report, status, output] of [
    [{ status: "passing" }, "passing", "reported alive"],
    [{ status: "critical" }, "critical", "reported dead"],
    [{ status: "warning", output: "a" }, "warning", "reported a warning: a"],
    [{ status: "warning", output: "b" }, "warning", "reported a warning: b"],
    [{ status: "passing" }, "passing", "reported alive"],
  ] as const) {
    await bench.report({ ...WORKER, ...report });
    expect(check()).toMatchObject({ status, output });
  }
});

test("a check is critical one TTL after its last report", async () => {
  const { bench, check } = await open();
  await bench.report(WORKER);
  await bench.pass(TTL_MS - 50);
  expect(check().status).toBe("passing");
  await bench.pass(100);
  expect(check()).toMatchObject({ status: "critical", output: "no report within 10000 ms" });
});

test("a report during the write of an expiry is not lost", async () => {
  const { bench, check } = await open();
  await bench.report(WORKER);
  const { promise, resolve } = Promise.withResolvers<void>();
  bench.committed = promise;
  await bench.pass(TTL_MS + 100);
  const reported = bench.report(WORKER);
  resolve();
  await reported;
  await bench.pass(100);
  expect(check().status).toBe("passing");
});

test("a report during the write of a new definition counts for that definition", async () => {
  const { bench, register, check } = await open();
  await Promise.all([register(2 * TTL_MS), bench.report(WORKER)]);
  expect(check().status).toBe("passing");
});

test("a new definition ends the logged deadline of the old one", async () => {
  const { bench, register, check } = await open();
  await bench.report(WORKER);
  await bench.elect();
  await register(3 * TTL_MS);
  await bench.elect();
  await bench.pass(2 * TTL_MS);
  expect(check().status).toBe("passing");
});

import { isAvailable, protectionOf } from "@dister/model";
import { sampleSize } from "@dister/testing/internal";
import type { Command, Service, ServiceConfig } from "@dister/types/internal";
import fc from "fast-check";
import { expect, test } from "vitest";
import { result } from "./check.ts";
import { commandEntry, open, TIME_MS, transfer } from "./harness.ts";
import { batchesOf, step } from "./history.ts";
import { reviewed } from "./naive-protection.ts";

test("protection: in any history, a retained instance is critical, active, and belongs to a protected service", async () => {
  let seen = 0;
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 60, size: "max" }), async (steps) => {
      const store = await open();
      for (const batch of batchesOf(steps)) {
        await store.apply(batch);
        for (const service of store.services()) {
          assertSound(service);
          seen += service.node.filter(({ retained }) => retained).length;
        }
      }
      await store.close();
    }),
    { numRuns: sampleSize(1_000, 50) },
  );
  expect(seen).toBeGreaterThan(sampleSize(100, 10));
});

function assertSound(service: Service): void {
  for (const { retained, status, checked, mode, failedAtMs, statusChangedAtMs } of service.node) {
    if (retained) expect([status, checked, mode, service.protectedMs > 0]).toEqual([0, true, "active", true]);
    if (failedAtMs > 0) expect([status, checked, failedAtMs <= statusChangedAtMs]).toEqual([0, true, true]);
    if (!checked) expect([statusChangedAtMs, failedAtMs, retained]).toEqual([0, 0, false]);
  }
  if (service.protectedMs === 0) return;
  expect(protectionOf(service)).not.toBeNull();
  expect(service.node.length).toBeGreaterThanOrEqual(3);
  // Another evaluation at the same time changes nothing.
  expect(reviewed(service, service.protectedMs, 1)).toEqual(service);
}

const IDS = ["1", "2", "3", "4", "5", "6"];
const found = fc.record({
  ids: fc.subarray(IDS, { minLength: 1 }),
  status: fc.constantFrom(0 as const, 0 as const, 1 as const),
  laterMs: fc.constantFrom(0, 1, 10_000, 59_999, 60_001, 300_001),
  does: fc.constantFrom("check", "check", "check", "check", "register", "add", "settings", "nothing"),
  percent: fc.integer({ min: 1, max: 99 }).map(String),
});

test("protection: without removals, mode changes, and new definitions, a service that was available remains available", async () => {
  const store = await open();
  let index = 0;
  let timeMs = TIME_MS;
  const apply = async (command: Command) => {
    index++;
    const [outcome] = await store.apply([commandEntry(index, command, { timeMs })]);
    expect(outcome?.error).toBeUndefined();
  };
  await fc.assert(
    fc.asyncProperty(
      fc.integer({ min: 3, max: 6 }),
      fc.array(found, { maxLength: 40, size: "max" }),
      async (count, story) => {
        let wasServed = false;
        let config = configOf(IDS.slice(0, count), "50");
        await apply({ type: "serviceDelete", names: ["s"] });
        await apply({ type: "serviceSet", services: [config] });
        for (const { ids, status, laterMs, does, percent } of story) {
          timeMs += laterMs;
          if (does === "settings")
            config = configOf(
              config.node.map(({ id }) => id),
              percent,
            );
          if (does === "register" || does === "settings") await apply({ type: "serviceSet", services: [config] });
          if (does === "nothing") await apply({ type: "serviceStatus", changes: [] });
          if (does === "add") {
            const known = config.node.map(({ id }) => id);
            config = configOf(
              [...known, ...ids.filter((id) => !known.includes(id))],
              config.protect === "off" ? "50" : (config.protect?.percent ?? "50"),
            );
            await apply({ type: "instanceSet", services: [config] });
          }
          if (does === "check") {
            const changes = store
              .service("s")!
              .node.filter(({ id }) => ids.includes(id))
              .map(({ id, definedIndex }) => ({ service: "s", id, definedIndex, ...result(status) }));
            await apply({ type: "serviceStatus", changes });
          }
          const isAnyServed = store.service("s")!.node.some(isAvailable);
          expect(wasServed && !isAnyServed).toBe(false);
          wasServed = isAnyServed;
        }
      },
    ),
    { numRuns: sampleSize(300) },
  );
  await store.close();
});

test("C5: protections that end together emit events in the same order, also on a restored node", async () => {
  const first = await open();
  const late = await open();
  let index = 0;
  const entry = (command: Command, laterMs = 0) => commandEntry(++index, command, { timeMs: TIME_MS + laterMs });
  const status = (ids: readonly string[], to: 0 | 1): Command => ({
    type: "serviceStatus",
    changes: names.flatMap((service) => ids.map((id) => ({ service, id, definedIndex: 1, ...result(to) }))),
  });
  const names = ["c", "a", "b"];
  const services = names.map((name) => ({ ...configOf(IDS.slice(0, 3), "50"), name }));
  await first.apply([
    entry({ type: "serviceSet", services }),
    entry(status(IDS.slice(0, 3), 1)),
    entry(status(IDS.slice(0, 2), 0)),
  ]);
  expect(first.services().map(({ protectedMs }) => protectedMs)).toEqual([TIME_MS, TIME_MS, TIME_MS]);
  await transfer(first, late);
  const received: string[][] = [[], []];
  for (const [at, store] of [first, late].entries()) {
    store.onChange((event) => event.type === "service" && received[at]!.push(event.name));
  }
  const end = entry({ type: "serviceStatus", changes: [] }, 300_001);
  for (const store of [first, late]) await store.apply([end]);
  expect(received).toEqual([
    ["a", "b", "c"],
    ["a", "b", "c"],
  ]);
  for (const store of [first, late]) await store.close();
});

function configOf(ids: readonly string[], percent: string): ServiceConfig {
  const checks = { priority: "100", interval: "2000", timeout: "2000", rise: "1", fall: "1" };
  const node = ids.map((id) => ({ id, host: "h", port: id, ...checks, status: 0 as const }));
  return { name: "s", type: "tcp", protect: { percent }, node };
}

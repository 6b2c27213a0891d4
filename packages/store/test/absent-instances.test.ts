import { isDependencyMet, stateOf } from "@dister/model/services";
import type { Command } from "@dister/types";
import type { InstanceConfig } from "@dister/types/internal";
import { expect } from "vitest";
import type { Store } from "../src/index.ts";
import { check, type EntryMaker, result, someNode } from "./check.ts";

const name = { service: "web", id: "1" };

/** The commands of a process that registers the installed instance 1, with a new lease at each start. */
function machine(store: Store, make: EntryMaker) {
  const run = async (command: Command) => (await store.apply([make.command(command)]))[0]!;
  const register = (instances: InstanceConfig[], ifLease?: number) =>
    run({ type: "instanceSet", services: [{ name: "web", forgetMs: 60_000, instances }], ifLease });
  let lease = 0;
  return {
    run,
    start: async (more: Partial<InstanceConfig> = {}) => {
      const former = lease || undefined;
      lease = (await run({ type: "leaseAdd", lease: { ttlMs: 0 } })).logId;
      return register([{ ...someNode(1), installed: true, lease: lease, ...more }], former);
    },
    stop: () => run({ type: "leaseEnd", leases: [lease], isExpiry: true }),
    report: (status: 0 | 1, id = "1") => {
      const { definedIndex } = store.instance({ service: "web", id })!;
      return run({ type: "serviceStatus", changes: [{ service: "web", id, definedIndex, ...result(status) }] });
    },
    state: () => stateOf(store.instance(name)!),
  };
}

check("an absent instance ignores results, is not forgotten, and meets no dependency", async (store, make) => {
  const { start, stop, report, state, run } = machine(store, make);
  await start({ start: "passing" });
  await report(0);
  await stop();
  await report(1);
  make.timeMs += 3_600_000;
  await run({ type: "serviceStatus", changes: [] });
  expect([state(), store.instance(name)!.health]).toEqual(["absent", "critical"]);
  expect(isDependencyMet({ ...name, check: "1" }, store.instance(name))).toBe(false);
});

check(
  "a process that has lost its lease registers again, and is a last resort until its results",
  async (store, make) => {
    const { start, stop, report, state } = machine(store, make);
    await start();
    await report(1);
    await stop();
    expect((await start()).error).toBeUndefined();
    expect(store.instance(name)).toMatchObject({ health: "silent", checkStates: [{ status: "unknown" }] });
    expect(state()).toBe("critical");
    await report(1);
    expect(state()).toBe("passing");
  },
);

check("the drain of a lease ends with the lease, and the mode of an operator outlasts it", async (store, make) => {
  const { start, stop, state, run } = machine(store, make);
  await start({ draining: true });
  await stop();
  await start();
  expect(state()).toBe("unknown");
  await run({ type: "instanceMode", changes: [{ ...name, mode: "maintenance" }] });
  await stop();
  expect(state()).toBe("absent");
  await start();
  expect(state()).toBe("maintenance");
});

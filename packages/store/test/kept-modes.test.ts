// The mode that an operator has set outlasts the lease of its instance.
import { listed, MODE_KEPT_MS } from "@dister/model/services";
import type { Command } from "@dister/types";
import type { InstanceMode, MachineJoinCommand } from "@dister/types/internal";
import * as fc from "fast-check";
import { expect } from "vitest";
import { decodeCommand, encodeCommand, type Store, stateHash } from "../src/index.ts";
import { check, type EntryMaker, someNode } from "./check.ts";
import { transfer } from "./harness.ts";

const NAME = { service: "web", id: "1" };
const JOIN: MachineJoinCommand = {
  type: "machineJoin",
  name: "web1",
  agent: "A",
  address: "127.0.1.1",
  aliases: [],
  place: { directory: "1", boot: "1" },
  isMember: false,
  isCopy: false,
  leaseMs: 15_000,
  keepsAddress: false,
};

/** Starts an instance with a lease on a machine with an agent, and returns what can happen to the instance. */
async function started(store: Store, make: EntryMaker) {
  const apply = async (command: Command) => (await store.apply([make.command(command)]))[0]!;
  const loseAgent = () => apply({ type: "leaseEnd", leases: [store.machine("web1")!.lease!], isExpiry: true });
  let lease = 0;
  const steps = {
    /** Registers the instance with a new lease, and returns its mode. */
    start: async () => {
      lease = (await apply({ type: "leaseAdd", lease: { ttlMs: 15_000 } })).logId;
      const instances = [{ ...someNode(1), host: JOIN.address, agent: "A", checks: [], lease: lease }];
      await apply({ type: "instanceSet", services: [{ name: "web", instances }] });
      return store.instance(NAME)!.mode;
    },
    expire: () => apply({ type: "leaseEnd", leases: [lease], isExpiry: true }),
    release: () => apply({ type: "leaseEnd", leases: [lease], isExpiry: false }),
    remove: () => apply({ type: "instanceDelete", instances: [NAME] }),
    setMode: (mode: InstanceMode) => apply({ type: "instanceMode", changes: [{ ...NAME, mode }] }),
    drainItself: () => apply({ type: "instanceMode", changes: [{ ...NAME, mode: "draining", lease }] }),
    moveMachine: async () => {
      for (const address of ["127.0.1.2", JOIN.address]) {
        await loseAgent();
        expect((await apply({ ...JOIN, address })).error).toBeUndefined();
      }
    },
    expireOnDrainedMachine: async () => {
      await apply({ type: "machineMode", name: "web1", mode: "draining" });
      await steps.expire();
      await apply({ type: "machineMode", name: "web1", mode: "active" });
    },
    pass: (ms = 3_600_000) => {
      make.timeMs += ms;
      return apply({ type: "serviceStatus", changes: [] });
    },
  };
  await apply(JOIN);
  await steps.start();
  return steps;
}

check("after any events, an instance returns in the mode that an operator has set last", async (store, make) => {
  const steps = await started(store, make);
  const step = fc.oneof(
    fc.constantFrom(
      "start",
      "expire",
      "release",
      "remove",
      "drainItself",
      "moveMachine",
      "expireOnDrainedMachine",
      "pass",
    ),
    fc.record({ mode: fc.constantFrom("active", "draining", "maintenance") }),
    fc.constantFrom("start", "expire"),
  );
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 10, maxLength: 30 }), async (history) => {
      await steps.remove();
      await steps.start();
      let expected: InstanceMode = "active";
      for (const one of history) {
        if (one === "start") expect(await steps.start()).toBe(expected);
        else if (typeof one === "string") await steps[one]();
        else if ((await steps.setMode(one.mode)).error === undefined) expected = one.mode;
        if (one === "remove") expected = "active";
      }
      await steps.expire();
      await steps.pass(MODE_KEPT_MS);
      expect(store.service("web")).toBeUndefined();
    }),
  );
});

check("a kept mode is not listed, is part of a snapshot, and ends after its time", async (store, make, another) => {
  const { setMode, expire, pass, start } = await started(store, make);
  await setMode("maintenance");
  await expire();
  await pass(MODE_KEPT_MS - 1_000);
  expect([store.instance(NAME)?.mode, listed(store.service("web"))]).toEqual(["maintenance", undefined]);
  const copy = await another();
  await transfer(store, copy);
  expect([copy.instance(NAME), await stateHash(copy)]).toEqual([store.instance(NAME), await stateHash(store)]);
  await pass(1_000);
  expect(await start()).toBe("active");
});

check("an operator can end a drain while its instance is gone, which frees the record", async (store, make) => {
  const { setMode, release, pass } = await started(store, make);
  await setMode("draining");
  await release();
  expect([(await setMode("draining")).changed, (await setMode("active")).changed]).toEqual([0, 1]);
  await pass(0);
  expect(store.service("web")).toBeUndefined();
});

check("the token of another machine can register the id of a kept mode, and gets that mode", async (store, make) => {
  const { setMode, release } = await started(store, make);
  const root = { id: "root", hash: "h", name: "root", rules: ["admin"], roles: [], expiresMs: 0 } as const;
  const ofNode = { ...root, id: "web2", name: "node:web2", rules: [], node: { role: 1, joinedMs: 1 } } as const;
  await store.apply([
    make.command({ ...JOIN, name: "web2", agent: "B", address: "127.0.1.2" }),
    make.command({ type: "tokenAdd", token: root, isFirst: true }),
    make.command({ type: "tokenAdd", token: ofNode, isFirst: false }),
  ]);
  const errorOf = async (command: Command) => {
    const entry = make.command(command);
    const authorization = { token: ofNode.id, rulesIndex: store.access().rulesIndex };
    const payload = encodeCommand({ ...decodeCommand(entry.payload), authorization });
    return (await store.apply([{ ...entry, payload }]))[0]!.error?.code;
  };
  const instances = [{ ...someNode(1), host: "127.0.1.2", agent: "B", checks: [] }];
  const registration: Command = { type: "instanceSet", services: [{ name: "web", instances }] };
  await setMode("maintenance");
  expect(await errorOf(registration)).toBe("DISTER_ERR_FORBIDDEN");
  await release();
  expect(await errorOf({ type: "instanceDelete", instances: [NAME] })).toBe("DISTER_ERR_FORBIDDEN");
  expect([await errorOf(registration), store.instance(NAME)!.mode]).toEqual([undefined, "maintenance"]);
});

check("forget removes a drained instance only when its mode is no longer kept", async (store, make) => {
  const { setMode, pass } = await started(store, make);
  const instances = [{ ...someNode(1), forgetMs: 60_000 }];
  await store.apply([make.command({ type: "instanceSet", services: [{ name: "web", instances }] })]);
  await setMode("draining");
  const { definedIndex, checkStates } = store.instance(NAME)!;
  const failure = { ...NAME, definedIndex, check: checkStates[0]!.id, status: "critical" } as const;
  await store.apply([make.command({ type: "serviceStatus", changes: [failure] })]);
  await pass(MODE_KEPT_MS - 1_000);
  expect(store.instance(NAME)?.mode).toBe("draining");
  await pass(1_000);
  expect(store.instance(NAME)).toBeUndefined();
});

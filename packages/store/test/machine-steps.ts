import { isHealthy, isLastResort } from "@dister/model/services";
import type { Command } from "@dister/types";
import type { InstanceConfig, MachineJoinCommand, StatusChange } from "@dister/types/internal";
import type { Store } from "../src/index.ts";
import { type EntryMaker, someNode } from "./check.ts";

export const NAME = { service: "web", id: "1" };
export const HOUR_MS = 3_600_000;
export const HERE = "127.0.1.1";
export const THERE = "127.0.1.2";
export const PROBE = { id: "probe", type: "tcp" } as const;
export const TTL = { id: "ttl", type: "ttl", ttlMs: 5000 } as const;
const JOIN: MachineJoinCommand = {
  type: "machineJoin",
  name: "web1",
  agent: "A",
  address: HERE,
  aliases: [HERE],
  place: { directory: "1", boot: "1" },
  isMember: false,
  isCopy: false,
  leaseMs: 15_000,
  keepsAddress: false,
};

function stepsOf(store: Store, make: EntryMaker) {
  const apply = async (command: Command) => (await store.apply([make.command(command)]))[0]!;
  const expire = (lease: number) => apply({ type: "leaseEnd", leases: [lease], isExpiry: true });
  return {
    apply,
    expire,
    /** Returns the message of the rejection. */
    join: async (fields: Partial<MachineJoinCommand> = {}) => (await apply({ ...JOIN, ...fields })).error?.message,
    loseAgent: () => expire(store.machine("web1")!.lease!),
    newLease: async (ttlMs = 15_000) => (await apply({ type: "leaseAdd", lease: { ttlMs } })).logId,
    register: (fields: Partial<InstanceConfig> = {}, name = "web") => {
      const instances = [{ ...someNode(1), host: HERE, agent: "A", checks: [], ...fields }];
      return apply({ type: "instanceSet", services: [{ name, instances }] });
    },
    report: (id: string, status: StatusChange["status"], more: Partial<StatusChange> = {}) => {
      const { definedIndex } = store.instance({ ...NAME, ...more })!;
      return apply({ type: "serviceStatus", changes: [{ ...NAME, check: id, definedIndex, status, ...more }] });
    },
    setMode: (mode: "active" | "draining") => apply({ type: "machineMode", name: "WEB1", mode }),
    pass: (ms: number) => {
      make.timeMs += ms;
      return apply({ type: "serviceStatus", changes: [] });
    },
    /** What callers do with an instance. */
    use: (id = NAME.id) => {
      const instance = store.instance({ ...NAME, id });
      if (instance === undefined) return "gone";
      return isHealthy(instance) ? "used" : isLastResort(instance) ? "last resort" : "unused";
    },
  };
}

/** Joins the machine `web1`, and returns the commands that concern it and its instances. */
export async function joined(store: Store, make: EntryMaker) {
  const steps = stepsOf(store, make);
  await steps.join();
  return steps;
}

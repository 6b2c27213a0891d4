import { AGENT_CHECK, type CheckStatus, type Command, type InstanceConfig, LIMITS } from "@dister/types";
import { expect } from "vitest";
import { type Store, stateHash } from "../src/index.ts";
import { check, type EntryMaker, someNode } from "./check.ts";
import { transfer } from "./harness.ts";

const NAME = { service: "web", id: "1" };
const HOUR_MS = 3_600_000;

function stepsOf(store: Store, make: EntryMaker) {
  const apply = (command: Command) => store.apply([make.command(command)]);
  return {
    register: (fields: Partial<InstanceConfig>) =>
      apply({ type: "instanceSet", services: [{ name: "web", node: [{ ...someNode(1), agent: "A", ...fields }] }] }),
    report: (id: string, status: CheckStatus) =>
      apply({
        type: "serviceStatus",
        changes: [{ ...NAME, check: id, definedIndex: store.instance(NAME)!.definedIndex, status }],
      }),
    pass: (ms: number) => {
      make.timeMs += ms;
      return apply({ type: "serviceStatus", changes: [] });
    },
    status: () => store.instance(NAME)?.status,
  };
}

check("an instance is critical while its agent is down, also after a registration", async (store, make) => {
  const { register, report, status } = stepsOf(store, make);
  await register({ checks: [] });
  await report(AGENT_CHECK, "critical");
  await register({ checks: [], tags: ["new"] });
  expect(status()).toBe(0);
  await report(AGENT_CHECK, "passing");
  expect(status()).toBe(1);

  await report(AGENT_CHECK, "critical");
  await register({ checks: [], agent: "B" });
  expect(status()).toBe(1);
});

check("an outage of its agent does not count towards `forget`, but has a limit of its own", async (store, make) => {
  const { register, report, pass, status } = stepsOf(store, make);
  await register({ checks: [{ type: "tcp" }], forget: "60000" });
  await report("1", "critical");
  await report(AGENT_CHECK, "critical");
  await pass(71 * HOUR_MS);
  await report(AGENT_CHECK, "passing");
  await pass(59_000);
  expect(status()).toBe(0);

  await report(AGENT_CHECK, "critical");
  await pass(72 * HOUR_MS);
  expect(status()).toBeUndefined();
});

check("a snapshot has an instance with the most checks whose agent is down", async (store, make, another) => {
  const { register, report } = stepsOf(store, make);
  await register({ checks: Array.from({ length: LIMITS.instanceChecksMax }, () => ({ type: "ttl", ttl: "1000" })) });
  await report(AGENT_CHECK, "critical");
  await store.apply([make.command({ type: "timersStart", kind: "checks" })]);
  const copy = await another();
  await transfer(store, copy);
  expect(copy.instance(NAME)).toEqual(store.instance(NAME));
  expect(await stateHash(copy)).toEqual(await stateHash(store));
});

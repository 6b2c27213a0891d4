import { sampleSize } from "@dister/testing/internal";
import type { ChangeEvent, Command, ServiceSpec } from "@dister/types";
import type { Authorization, CheckStatus, InstanceConfig } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { decodeCommand, encodeCommand, type Store, stateHash } from "../src/index.ts";
import { someNode, someService } from "./check.ts";
import { commandEntry, open, transfer } from "./harness.ts";

/** Applies a command whose log time and wall clock are its index, in seconds and minutes. */
async function run(store: Store, command: Command, authorization?: Authorization): Promise<void> {
  const index = store.applied().index + 1;
  const times = { timeMs: index * 1_000, wallMs: index * 60_000 };
  const payload = encodeCommand({ requestId: `r${index}`, ...times, authorization, command });
  const [outcome] = await store.apply([{ ...commandEntry(index, command), payload }]);
  expect(outcome!.error).toBeUndefined();
}

const register = (...instances: InstanceConfig[]): Command => ({
  type: "instanceSet",
  services: [{ name: "web", instances }],
});
const withChecks = (...ids: string[]) => register({ ...someNode(1), checks: ids.map((id) => ({ id, type: "tcp" })) });
const first = (store: Store) => store.instance({ service: "web", id: "1" })!;

function report(store: Store, check: string, status: CheckStatus, output = ""): Promise<void> {
  const changes = [{ service: "web", id: "1", definedIndex: first(store).definedIndex, check, status, output }];
  return run(store, { type: "serviceStatus", changes });
}

describe("checks", () => {
  const stateOf = (store: Store) => first(store).health;

  test("an instance has the worst status of its checks, and keeps its status while that is unknown", async () => {
    const store = await open();
    await run(store, withChecks("a", "b"));
    for (const [check, status, expected] of [
      ["a", "passing", "unknown"],
      ["a", "critical", "critical"],
      ["a", "passing", "critical"],
      ["b", "warning", "warning"],
      ["missing", "critical", "warning"],
      ["b", "passing", "passing"],
      ["a", "unknown", "passing"],
      ["b", "unknown", "unknown"],
    ] as const) {
      await report(store, check, status);
      expect(stateOf(store), `after ${check} ${status}`).toBe(expected);
    }
  });

  test("a check has the times of its own last status change, and its last output", async () => {
    const store = await open();
    await run(store, withChecks("a", "b"));
    await report(store, "a", "critical", "refused");
    await report(store, "b", "passing", "connected");
    await report(store, "a", "critical", "timed out");
    expect(first(store).checkStates).toEqual([
      { id: "a", status: "critical", statusChangedAtMs: 2_000, sinceMs: 120_000, output: "timed out" },
      { id: "b", status: "passing", statusChangedAtMs: 3_000, sinceMs: 180_000, output: "connected" },
    ]);
  });

  test("a registration keeps the states of checks by their ids, and a removed check no longer counts", async () => {
    const store = await open();
    await run(store, withChecks("a", "b"));
    await report(store, "a", "critical");
    await report(store, "b", "passing");
    await run(store, withChecks("c", "b", "a"));
    expect(first(store).checkStates.map(({ status }) => status)).toEqual(["unknown", "passing", "critical"]);
    await run(store, withChecks("b"));
    expect(stateOf(store)).toBe("passing");
  });

  test("checks with the same id change alike on a restored node", async () => {
    const store = await open();
    const copy = await open();
    for (let count = 0; count < 2; count++) await run(store, withChecks("a", "a"));
    await transfer(store, copy);
    for (const one of [store, copy]) await report(one, "a", "passing");
    expect(await stateHash(copy)).toBe(await stateHash(store));
  });
});

test("the first token that registers a service or an instance is its owner, and the last one its author", async () => {
  const store = await open();
  await run(store, register(someNode(1)));
  expect(first(store)).not.toHaveProperty("owner");
  for (const id of ["a", "b"]) {
    const token = { id, hash: id, name: `user-${id}`, rules: ["admin" as const], roles: [], expiresMs: 0 };
    await run(store, { type: "tokenAdd", token, isFirst: false });
  }
  const as = (token: string) => ({ token, rulesIndex: store.access().rulesIndex });
  await run(store, register(someNode(1), someNode(2), someNode(3)), as("a"));
  await run(store, register(someNode(2), someNode(4)), as("b"));
  await run(store, { type: "instanceMode", changes: [{ service: "web", id: "3", mode: "draining" }] }, as("b"));
  await report(store, "1", "passing");
  const copy = await open();
  await transfer(store, copy);
  const service = copy.service("web")!;
  expect([service, ...service.instances].map(({ owner, author }) => `${owner} ${author}`)).toEqual([
    "user-a user-b",
    "user-a user-a",
    "user-a user-b",
    "user-a user-b",
    "user-b user-b",
  ]);
});

describe("the history", () => {
  test("the event for a change of one instance has no other instance", async () => {
    const store = await open();
    await run(store, { type: "leaseAdd", lease: { ttlMs: 0 } });
    const lease = store.appliedLogId();
    await run(store, { type: "serviceSet", services: [someService("web", [1, 2, 3, 4])] });
    const events: ChangeEvent[] = [];
    store.onChange((event) => events.push(event));
    await report(store, "1", "passing");
    await run(store, { type: "instanceMode", changes: [{ service: "web", id: "2", mode: "draining" }] });
    await run(store, register({ ...someNode(3), lease: lease }));
    await run(store, { type: "instanceDelete", instances: [{ service: "web", id: "4" }] });
    await run(store, { type: "leaseEnd", leases: [lease], isExpiry: true });
    const changes = events.filter((event) => event.type === "service");
    expect(changes.map(({ instances }) => instances.map(({ id }) => id).join())).toEqual(["1", "2", "3", "4", "3"]);
    expect(
      changes.flatMap(({ service, previous }) => [service, previous].filter((one) => "instances" in one!)),
    ).toEqual([]);
  });

  test("leases that end together change each service once", async () => {
    const store = await open();
    const leases: number[] = [];
    for (const port of [1, 2, 3]) {
      await run(store, { type: "leaseAdd", lease: { ttlMs: 0 } });
      leases.push(store.appliedLogId());
      await run(store, register({ ...someNode(port), lease: leases.at(-1) }));
    }
    const events: ChangeEvent[] = [];
    store.onChange((event) => events.push(event));
    await run(store, { type: "leaseEnd", leases, isExpiry: true });
    expect(events.map(({ type }) => type)).toEqual(["service", "lease", "lease", "lease"]);
  });

  test("replaced instances count by their size", { tags: "slow" }, async () => {
    const store = await open();
    for (let count = 0; count < 40; count++) {
      await run(store, register({ ...someNode(1), meta: { large: "x".repeat(1024 * 1024) } }));
    }
    expect(store.changesSince(0, 1).compacted).toBe(true);
  });
});

test("every registration that the schema accepts is stored, and is equal after a snapshot", {
  tags: "slow",
}, async () => {
  const text = fc.string({ unit: "binary", maxLength: 20 });
  const id = fc.oneof(text, fc.constantFrom("a/b", "__proto__", "字".repeat(300), "\uD800"));
  const number = fc.constant(60_000);
  const target = {
    type: fc.constant("http"),
    url: fc.constant("http://h/"),
    equals: fc.constantFrom("", "\uD800", "\0"),
  };
  const check = fc.record({ id, name: text, verify: fc.boolean(), ...target }, { requiredKeys: ["type", "url"] });
  const meta = fc.dictionary(fc.constantFrom("1", "a", "constructor"), text);
  const fixedCheck = fc.record({ id: fc.constant("up"), status: fc.constant("warning"), output: text });
  const consul = fc.record(
    {
      name: text,
      warningWeight: number,
      usesNodeAddress: fc.boolean(),
      taggedAddresses: fc.constant({ wan: { host: "", port: 0 } }),
      checks: fc.array(fixedCheck, { maxLength: 2 }),
    },
    { requiredKeys: [] },
  );
  const file = fc.record({ names: fc.array(text, { minLength: 1, maxLength: 2 }), digest: text });
  const instance = fc.oneof(
    fc.record(
      { id, meta, consul, file, forgetMs: number, host: fc.constant("h"), port: number },
      { requiredKeys: ["host", "port"] },
    ),
    fc.record({ id, tags: fc.array(text), checks: fc.array(check, { maxLength: 9 }) }, { requiredKeys: ["checks"] }),
  );
  const service = fc.record(
    {
      name: fc.constantFrom("__proto__", "a.b:c", "x".repeat(128)),
      instances: fc.array(instance, { maxLength: 2 }),
      lastResort: fc.boolean(),
      slowStartMs: number,
      forgetMs: number,
    },
    { requiredKeys: ["name", "instances"] },
  );
  const accepted = (await fc.sample(service, { numRuns: sampleSize(1_000) })).flatMap((one): ServiceSpec[] => {
    const { data } = ServiceSpecSchema.safeParse(one);
    return data === undefined ? [] : [data];
  });
  expect(accepted.length).toBeGreaterThan(sampleSize(200));
  const store = await open();
  const copy = await open();
  for (const one of accepted) {
    const command: Command = { type: "serviceSet", services: [one] };
    expect(decodeCommand(encodeCommand({ requestId: "r", timeMs: 0, wallMs: 0, command })).command).toEqual(command);
  }
  await run(store, { type: "serviceSet", services: accepted.map((one, at) => ({ ...one, name: `s${at}` })) });
  await transfer(store, copy);
  expect(copy.services()).toEqual(store.services());
  expect(copy.stateBytes()).toBe(store.stateBytes());
});

describe("a large service", () => {
  const PORTS = Array.from({ length: 1_000 }, (_, at) => at + 1);

  test("keeps its instances for a reader that lists them only after later changes", async () => {
    const store = await open();
    await run(store, { type: "serviceSet", services: [someService("web", PORTS)] });
    const before = store.service("web")!;
    await run(store, { type: "serviceSet", services: [someService("web", PORTS.slice(1).reverse())] });
    const ports = [before, store.service("web")!].map(({ instances }) => instances.map(({ port }) => port));
    expect(ports).toEqual([PORTS, PORTS.slice(1).reverse()]);
  });

  test("is not removed by one release of leases with more than 10,000 instances together", {
    tags: "slow",
  }, async () => {
    const store = await open();
    const leases: number[] = [];
    for (const name of "abcdefghijk") {
      await run(store, { type: "leaseAdd", lease: { ttlMs: 0 } });
      leases.push(store.appliedLogId());
      const instances = PORTS.map((port) => ({ ...someNode(port), lease: leases.at(-1) }));
      await run(store, { type: "serviceSet", services: [{ name, instances }] });
    }
    const [outcome] = await store.apply([
      commandEntry(store.applied().index + 1, { type: "leaseEnd", leases, isExpiry: false }),
    ]);
    expect(outcome!.error?.message).toContain("11000 keys and instances");
  });

  test("with many failed instances reads few of them for the next failure", async () => {
    const store = await open();
    await run(store, { type: "serviceSet", services: [someService("web", PORTS)] });
    const reportAll = (ports: readonly number[], status: CheckStatus) => {
      const changes = ports.map((port) => ({ service: "web", id: String(port), definedIndex: 1, check: "1", status }));
      return run(store, { type: "serviceStatus", changes });
    };
    await reportAll(PORTS, "passing");
    await reportAll(PORTS.slice(0, 600), "critical");
    const read = new Set<string>();
    for (const instance of store.service("web")!.instances) {
      const { id, mode } = instance;
      Object.defineProperty(instance, "mode", { get: () => read.add(id) && mode });
    }
    await reportAll([1_000], "critical");
    expect(read.size).toBeLessThan(50);
    expect(store.instance({ service: "web", id: "1000" })!.health).toBe("unreachable");
  });
});

import { isHealthy } from "@dister/model/services";
import { type CommandOutcome, LIMITS, type ServiceSpec } from "@dister/types";
import { type CheckConfig, type InstanceConfig, type ModeChange, REDACTED } from "@dister/types/internal";
import { describe, expect } from "vitest";
import type { Store } from "../src/index.ts";
import { check, type EntryMaker, result, someNode, someService } from "./check.ts";

const web = (...instances: InstanceConfig[]): ServiceSpec => ({ name: "web", instances });
const checked = (port: number, fields: Partial<CheckConfig>): InstanceConfig => ({
  ...someNode(port),
  checks: [{ type: "tcp", ...fields }],
});
const REDIS = { type: "redis" } as const;
const found = (store: Store) =>
  Object.fromEntries(
    store.service("web")!.instances.map(({ id, health, definedIndex }) => [id, [health, definedIndex]]),
  );
const idsOf = (store: Store) => store.service("web")?.instances.map(({ id }) => id);

function alive(make: EntryMaker, definedIndex: number, ...ids: string[]) {
  const changes = ids.map((id) => ({ service: "web", id, definedIndex, ...result(1) }));
  return make.command({ type: "serviceStatus", changes });
}

async function refused(outcome: Promise<readonly (CommandOutcome | undefined)[]>, code: string, named: string) {
  const [one] = await outcome;
  expect(one).toMatchObject({ changed: 0, error: { code, message: expect.stringContaining(named) } });
}

describe("identity", () => {
  check("a registered instance keeps its status by its id, whatever else changes", async (store, make) => {
    await store.apply([
      make.command({ type: "serviceSet", services: [someService("web", [1, 2, 3, 4, 5])] }),
      alive(make, 1, "1", "2", "3", "4", "5"),
      make.command({
        type: "serviceSet",
        services: [
          web(
            {
              ...someNode(2),
              weight: 0,
              checks: [{ type: "tcp", intervalMs: 9000, timeoutMs: 8000, rise: 7, fall: 6, jitter: 5 }],
            },
            { ...someNode(1), tags: ["a"], meta: { a: "b" }, start: "critical", member: "000000000000000A" },
            { ...someNode(3), host: "another" },
            { ...someNode(4), id: "renamed" },
            checked(5, { user: "u" }),
          ),
        ],
      }),
    ]);
    // The targets of 3 and 5 are different, so earlier results no longer count.
    const same = ["passing", 1];
    const changed = ["passing", 3];
    expect(found(store), "instances").toEqual({ 1: same, 2: same, 3: changed, renamed: ["unknown", 3], 5: changed });
    expect(idsOf(store), "order").toEqual(["2", "1", "3", "renamed", "5"]);
    const status = (definedIndex: number) =>
      make.command({ type: "serviceStatus", changes: [{ service: "web", id: "3", definedIndex, ...result(0) }] });
    await store.apply([status(1)]);
    expect(found(store)["3"], "a result for the previous definition").toEqual(changed);
    await store.apply([status(3)]);
    expect(found(store)["3"], "a result for the new definition").toEqual(["unreachable", 3]);
  });

  check("an instance keeps its status when the type of its check changes", async (store, make) => {
    await store.apply([
      make.command({ type: "serviceSet", services: [someService("web", [1])] }),
      alive(make, 1, "1"),
      make.command({ type: "serviceSet", services: [web(checked(1, REDIS))] }),
    ]);
    expect(found(store), "instances").toEqual({ 1: ["passing", 3] });
  });

  check("an instance with start=passing is passing until its first check result", async (store, make) => {
    const starts = { ...someNode(1), start: "passing" as const };
    const status = (to: 0 | 1 | null) =>
      make.command({
        type: "serviceStatus",
        changes: [{ service: "web", id: "1", definedIndex: 1, ...result(to) }],
      });
    await store.apply([make.command({ type: "serviceSet", services: [web(starts, someNode(2))] })]);
    const used = () =>
      store
        .service("web")!
        .instances.filter(isHealthy)
        .map(({ id }) => id);
    expect(found(store), "before").toEqual({ 1: ["unknown", 1], 2: ["unknown", 1] });
    expect(used(), "before").toEqual(["1"]);
    await store.apply([status(0)]);
    expect(found(store), "after a check").toEqual({ 1: ["unreachable", 1], 2: ["unknown", 1] });
    expect(used(), "after a check").toEqual([]);
    await store.apply([status(null)]);
    expect(found(store), "unchecked again").toEqual({ 1: ["unknown", 1], 2: ["unknown", 1] });
    expect(used(), "unchecked again").toEqual(["1"]);
    await store.apply([make.command({ type: "serviceSet", services: [web(someNode(1), someNode(2))] })]);
    expect(found(store), "changed to start as critical").toEqual({ 1: ["unknown", 1], 2: ["unknown", 1] });
    expect(used(), "changed to start as critical").toEqual([]);
  });

  check("statusChangedAtMs is the time of the last status change by checks", async (store, make) => {
    const since = () => store.service("web")!.instances[0]!.statusChangedAtMs - START;
    const START = make.timeMs;
    await store.apply([make.command({ type: "serviceSet", services: [web(someNode(1))] })]);
    expect(store.service("web")!.instances[0]!.statusChangedAtMs, "before any check").toEqual(0);
    const times: number[] = [];
    for (const [second, status] of [
      [1, 0],
      [2, 0],
      [3, 1],
      [4, 1],
      [5, 0],
    ] as const) {
      make.timeMs = START + second * 1_000;
      const changes = [{ service: "web", id: "1", definedIndex: 1, ...result(status) }];
      await store.apply([make.command({ type: "serviceStatus", changes })]);
      times.push(since() / 1_000);
    }
    expect(times, "seconds").toEqual([1, 1, 3, 3, 5]);
  });
});

describe("members", () => {
  check("registering one instance does not change the others", async (store, make) => {
    const settings = { lastResort: true, slowStartMs: 1000 };
    await store.apply([
      make.command({ type: "serviceSet", services: [{ ...someService("web", [1, 2, 3]), ...settings }] }),
      alive(make, 1, "1", "2", "3"),
    ]);
    const [outcome] = await store.apply([
      make.command({ type: "instanceSet", services: [web({ ...someNode(2), host: "another" }, someNode(4))] }),
    ]);
    expect(outcome!.changed, "changed").toEqual(2);
    const kept = ["passing", 1];
    expect(found(store), "instances").toEqual({ 1: kept, 2: ["passing", 3], 3: kept, 4: ["unknown", 3] });
    expect(idsOf(store), "order").toEqual(["1", "2", "3", "4"]);
    const { definedIndex, modifyIndex, lastResort, slowStartMs } = store.service("web")!;
    expect([definedIndex, modifyIndex, { lastResort, slowStartMs }], "service").toEqual([3, 3, settings]);
    // Later results count for the other instances, but not for the previous definition.
    await store.apply([
      make.command({
        type: "serviceStatus",
        changes: [1, 2].map((id) => ({ service: "web", id: `${id}`, definedIndex: 1, ...result(0) })),
      }),
    ]);
    expect(found(store), "later results").toEqual({
      1: ["unreachable", 1],
      2: ["passing", 3],
      3: kept,
      4: ["unknown", 3],
    });
    await store.apply([make.command({ type: "instanceSet", services: [{ ...web(someNode(3)), lastResort: false }] })]);
    expect(store.service("web")!.lastResort, "a setting registered with an instance").toEqual(false);
    expect(found(store)["3"], "an unchanged instance").toEqual(kept);
  });

  check("settings alone cannot create a second spelling of a lower-case service", async (store, make) => {
    await store.apply([make.command({ type: "instanceSet", services: [someService("web", [1])] })]);
    for (const type of ["instanceSet", "serviceSet"] as const) {
      const [result] = await store.apply([
        make.command({ type, services: [{ name: "WEB", lastResort: false, instances: [] }] }),
      ]);
      expect(JSON.stringify(result), type).toContain("web, as registered");
      expect(store.service("WEB"), type).toEqual(undefined);
    }
  });

  check(
    "registering an instance creates a missing service, and one rejection fails the command",
    async (store, make) => {
      const both = [someService("web", [1]), someService("web", [2])];
      const [outcome] = await store.apply([make.command({ type: "instanceSet", services: both })]);
      expect([outcome!.changed, idsOf(store)], "made").toEqual([2, ["1", "2"]]);
      const redis = web(checked(3, { ...REDIS, pass: REDACTED }));
      const set = make.command({ type: "instanceSet", services: [someService("db", [1]), redis] });
      await refused(store.apply([set]), "DISTER_ERR_INVALID", "service web, instance 3");
      expect([store.services().length, idsOf(store)], "after the rejection").toEqual([1, ["1", "2"]]);
      expect(store.serviceLogId(), "service log id after a rejection").toBeLessThan(store.appliedLogId());
    },
  );

  check("registering too many instances fails, and none of them is stored", async (store, make) => {
    const ports = Array.from({ length: LIMITS.serviceInstancesMax }, (_, at) => at + 1);
    await store.apply([make.command({ type: "serviceSet", services: [someService("web", ports)] })]);
    const more = make.command({
      type: "instanceSet",
      services: [someService("web", [1, LIMITS.serviceInstancesMax + 1])],
    });
    await refused(store.apply([more]), "DISTER_ERR_INVALID", "service web, instances");
    const [outcome] = await store.apply([
      make.command({ type: "instanceSet", services: [someService("web", [LIMITS.serviceInstancesMax])] }),
    ]);
    expect([outcome!.error, outcome!.changed], "an existing instance").toEqual([undefined, 1]);
    expect(idsOf(store)!.length, "instances").toEqual(LIMITS.serviceInstancesMax);
  });

  check("registering instances that make a service too large fails", async (store, make) => {
    const filler = "x".repeat(LIMITS.serviceBytesMax - 350);
    const large = { ...someNode(1), meta: { filler } };
    await store.apply([make.command({ type: "serviceSet", services: [web(large)] }), alive(make, 1, "1")]);
    const [fits] = await store.apply([
      make.command({ type: "instanceSet", services: [web(someNode(2), someNode(3))] }),
    ]);
    expect(fits!.error, "two instances within the limit").toBeUndefined();
    const more = make.command({
      type: "instanceSet",
      services: [someService("db", [1]), web(someNode(4), someNode(5))],
    });
    await refused(store.apply([more]), "DISTER_ERR_TOO_LARGE", "service web");
    expect([idsOf(store), store.services().length], "after the rejection").toEqual([["1", "2", "3"], 1]);
    // Redacted secrets are shorter than the stored ones.
    const meta = { filler: "x".repeat(LIMITS.serviceBytesMax - 900) };
    const secret = checked(1, { pass: "p".repeat(1_000) });
    await store.apply([make.command({ type: "serviceSet", services: [web(secret)] })]);
    const grown = make.command({ type: "serviceSet", services: [web({ ...checked(1, { pass: REDACTED }), meta })] });
    await refused(store.apply([grown]), "DISTER_ERR_TOO_LARGE", "service web");
    expect(idsOf(store), "instances").toEqual(["1"]);
  });

  check("deleting the last instance deletes the service, and missing instances are ignored", async (store, make) => {
    const gone = (...ids: string[]) =>
      make.command({ type: "instanceDelete", instances: ids.map((id) => ({ service: "web", id })) });
    await store.apply([
      make.command({ type: "serviceSet", services: [someService("web", [1, 2, 3])] }),
      alive(make, 1, "2"),
    ]);
    const received: unknown[] = [];
    store.onChange((event) =>
      received.push(
        event.type === "service"
          ? [event.service?.name ?? null, event.instances.map(({ id, instance }) => [id, instance])]
          : 0,
      ),
    );
    const first = await store.apply([gone("1", "missing", "1"), gone("missing")]);
    expect([first.map((one) => one!.changed), idsOf(store)], "first").toEqual([
      [1, 0],
      ["2", "3"],
    ]);
    expect(found(store), "remaining instances").toEqual({ 2: ["passing", 1], 3: ["unknown", 1] });
    const last = await store.apply([gone("2", "3"), gone("2")]);
    expect([last.map((one) => one!.changed), store.services()], "last").toEqual([[2, 0], []]);
    expect(received, "received").toEqual([
      ["web", [["1", null]]],
      [
        null,
        [
          ["2", null],
          ["3", null],
        ],
      ],
    ]);
    await store.apply([make.command({ type: "serviceSet", services: [someService("web", [2])] })]);
    expect(found(store), "registered again").toEqual({ 2: ["unknown", 7] });
  });
});

describe("secrets", () => {
  const target = { url: "http://h/", user: "u", script: "/s" };
  const defined = (check: Partial<CheckConfig>, fields: Partial<InstanceConfig> = {}): InstanceConfig => ({
    ...checked(1, { ...target, ...check }),
    member: "A1",
    ...fields,
  });
  const full = defined({ pass: "p", headers: "a: b" });
  const STARS = { pass: REDACTED, headers: REDACTED };
  const starred = defined(STARS);
  const passes = (store: Store) => {
    const { pass, headers } = store.service("web")!.instances[0]!.checks[0]!;
    return [pass, headers];
  };

  check("X11: a redacted secret in a registration keeps the stored one", async (store, make) => {
    await store.apply([make.command({ type: "serviceSet", services: [web(full)] }), alive(make, 1, "1")]);
    await store.apply([make.command({ type: "serviceSet", services: [web(starred)] })]);
    expect([passes(store), found(store)], "complete service").toEqual([["p", "a: b"], { 1: ["passing", 1] }]);
    const other = defined({ ...STARS, database: "other" }, { weight: 7, tags: ["t"] });
    await store.apply([make.command({ type: "instanceSet", services: [web(other)] })]);
    expect(passes(store), "with different settings").toEqual(["p", "a: b"]);
    await store.apply([make.command({ type: "serviceSet", services: [web(defined({ ...STARS, pass: "new" }))] })]);
    expect([passes(store), found(store)], "one of two secrets").toEqual([["new", "a: b"], { 1: ["passing", 5] }]);
  });

  for (const field of ["host", "port", "url", "user", "script", "member"] as const) {
    check(
      `X11: a redacted secret is rejected if ${field} differs, because another target would receive it`,
      async (store, make) => {
        await store.apply([make.command({ type: "serviceSet", services: [someService("db", [9]), web(full)] })]);
        for (const value of [field === "port" ? 2 : "2", undefined]) {
          const changed = { [field]: value };
          const other = field in target ? defined({ ...STARS, ...changed }) : defined(STARS, changed);
          for (const type of ["serviceSet", "instanceSet"] as const) {
            const entry = make.command({ type, services: [someService("db", [10]), web(other)] });
            await refused(store.apply([entry]), "DISTER_ERR_INVALID", "service web, instance 1, check 1, pass");
          }
        }
        expect([passes(store), store.service("web")!.modifyIndex], "stored secrets").toEqual([["p", "a: b"], 1]);
        expect(
          store.service("db")!.instances.map(({ port }) => port),
          "the other service of the command",
        ).toEqual([9]);
      },
    );
  }

  check(
    "X11: a redacted secret is rejected for another type, for another id, and without a stored value",
    async (store, make) => {
      const refuse = async (service: ServiceSpec, named: string) =>
        refused(store.apply([make.command({ type: "serviceSet", services: [service] })]), "DISTER_ERR_INVALID", named);
      await refuse(web(starred), "instance 1, check 1, pass");
      expect(store.services(), "a rejected service").toEqual([]);
      await store.apply([make.command({ type: "serviceSet", services: [web(defined({ pass: "p" }))] })]);
      await refuse(web(defined({ ...STARS, ...REDIS })), "instance 1, check 1, pass");
      await refuse(web({ ...starred, id: "other" }), "instance other, check 1, pass");
      await refuse(web(defined({ pass: "p", headers: REDACTED })), "instance 1, check 1, headers");
      await refuse({ ...web(defined({ pass: REDACTED })), name: "db" }, "service db, instance 1, check 1, pass");
      // Deleting a service deletes its secrets.
      await store.apply([make.command({ type: "serviceDelete", names: ["web"] })]);
      await refuse(web(defined({ pass: REDACTED })), "instance 1, check 1, pass");
    },
  );
});

describe("modes", () => {
  const mode = (make: EntryMaker, to: ModeChange["mode"], ...ids: string[]) =>
    make.command({ type: "instanceMode", changes: ids.map((id) => ({ service: "web", id, mode: to })) });
  const modesOf = (store: Store) => store.service("web")!.instances.map((instance) => instance.mode);

  check("the mode of an instance persists across registrations and check results", async (store, make) => {
    await store.apply([
      make.command({ type: "serviceSet", services: [someService("web", [1, 2, 3])] }),
      alive(make, 1, "1", "2", "3"),
    ]);
    const results = await store.apply([
      mode(make, "draining", "1"),
      mode(make, "maintenance", "2"),
      mode(make, "draining", "1", "1"),
    ]);
    expect(
      results.map((outcome) => outcome!.changed),
      "changed",
    ).toEqual([1, 1, 0]);
    expect([modesOf(store), store.service("web")!.modifyIndex], "set").toEqual([
      ["draining", "maintenance", "active"],
      4,
    ]);
    await store.apply([
      make.command({ type: "serviceSet", services: [web(...[2, 1, 3].map((port) => checked(port, REDIS)))] }),
      make.command({ type: "instanceSet", services: [web({ ...checked(1, REDIS), host: "other" })] }),
      alive(make, 6, "2", "3"),
    ]);
    expect(modesOf(store), "registered again").toEqual(["maintenance", "draining", "active"]);
    await store.apply([mode(make, "active", "1", "2")]);
    expect(modesOf(store), "back in use").toEqual(["active", "active", "active"]);
    expect(found(store), "check results").toEqual({ 2: ["passing", 6], 1: ["passing", 7], 3: ["passing", 6] });
  });

  check("setting the mode of a missing instance fails, and the complete command is rejected", async (store, make) => {
    await store.apply([make.command({ type: "serviceSet", services: [someService("web", [1])] })]);
    await refused(store.apply([mode(make, "draining", "1", "2")]), "DISTER_ERR_INSTANCE_NOT_FOUND", "'2'");
    const elsewhere = [{ service: "missing", id: "1", mode: "draining" as const }];
    await refused(
      store.apply([make.command({ type: "instanceMode", changes: elsewhere })]),
      "DISTER_ERR_INSTANCE_NOT_FOUND",
      "'missing'",
    );
    expect([modesOf(store), store.service("web")!.modifyIndex], "instances").toEqual([["active"], 1]);
  });

  check("a rejection is stored under its request id like any other outcome", async (store, make) => {
    const refusedMode = () =>
      make.command({ type: "instanceMode", changes: [{ service: "web", id: "1", mode: "draining" }] }, "mine");
    const [first] = await store.apply([refusedMode()]);
    const register = make.command({ type: "serviceSet", services: [someService("web", [1])] });
    const [, again] = await store.apply([register, refusedMode()]);
    expect([again, store.outcome("mine")], "outcome").toEqual([first, first]);
    expect(modesOf(store), "modes").toEqual(["active"]);
  });
});

import { describe, expect } from "vitest";
import { check, result, someNode, someService } from "./check.ts";

describe("services", () => {
  check("a registered instance starts as unknown", async (store, make) => {
    const given = { name: "web", instances: [someNode(1)] };
    const [outcome] = await store.apply([make.command({ type: "serviceSet", services: [given] })]);
    expect(outcome!.changed, "changed").toEqual(1);
    const found = {
      definedIndex: 1,
      health: "unknown",
      statusChangedAtMs: 0,
      sinceMs: 0,
      mode: "active" as const,
      position: 0,
      checkStates: [{ id: "1", status: "unknown", statusChangedAtMs: 0, sinceMs: 0, output: "" }],
    };
    const indexes = { definedIndex: 1, modifyIndex: 1, nextPosition: 1 };
    const instances = [{ ...someNode(1), ...found }];
    expect(store.service("web"), "service").toEqual({ name: "web", instances, ...indexes });
  });

  check(
    "a registration keeps the status of every id, regardless of position and check settings",
    async (store, make) => {
      await store.apply([
        make.command({ type: "serviceSet", services: [someService("web", [1, 2, 3, 4])] }),
        make.command({
          type: "serviceStatus",
          changes: ["1", "2", "4"].map((id) => ({ service: "web", id, definedIndex: 1, ...result(1) })),
        }),
        make.command({
          type: "serviceSet",
          services: [
            {
              name: "web",
              instances: [
                someNode(3),
                { ...someNode(1), checks: [{ type: "tcp", user: "another" }] },
                someNode(2),
                {
                  ...someNode(4),
                  weight: 0,
                  checks: [{ type: "tcp", intervalMs: 9000, timeoutMs: 8000, rise: 7, fall: 6 }],
                },
              ],
            },
          ],
        }),
      ]);
      const service = store.service("web")!;
      expect(
        service.instances.map((node) => node.health),
        "statuses",
      ).toEqual(["unknown", "passing", "passing", "passing"]);
      expect([service.definedIndex, service.modifyIndex], "indexes").toEqual([3, 3]);
    },
  );

  check("a status applies only to the checked definition, and only if it differs", async (store, make) => {
    const status = (service: string, definedIndex: number, id: string, to: 0 | 1) =>
      ({ service, id, definedIndex, ...result(to) }) as const;
    const results = await store.apply([
      make.command({ type: "serviceSet", services: [someService("web", [1, 2])] }),
      make.command({ type: "serviceStatus", changes: [status("web", 1, "1", 1), status("web", 1, "2", 0)] }),
      make.command({ type: "serviceStatus", changes: [status("web", 1, "3", 1), status("gone", 1, "1", 1)] }),
      make.command({ type: "serviceStatus", changes: [status("web", 2, "2", 1), status("web", 1, "1", 1)] }),
      make.command({ type: "serviceStatus", changes: [status("web", 1, "2", 1), status("web", 1, "2", 0)] }),
    ]);
    expect(
      results.map((outcome) => outcome!.changed),
      "changed",
    ).toEqual([1, 2, 0, 0, 2]);
    const service = store.service("web")!;
    expect(
      service.instances.map((node) => node.health),
      "statuses",
    ).toEqual(["passing", "unreachable"]);
    expect([service.definedIndex, service.modifyIndex], "indexes").toEqual([1, 5]);
  });

  check("services are sorted by name; the last definition of a name in one command counts", async (store, make) => {
    const [outcome] = await store.apply([
      make.command({
        type: "serviceSet",
        services: [
          someService("web", [1]),
          someService("Db", [2]),
          someService("constructor", [3]),
          someService("web", [4]),
        ],
      }),
    ]);
    expect(outcome!.changed, "changed").toEqual(3);
    expect(
      store.services().map((service) => service.name),
      "names",
    ).toEqual(["Db", "constructor", "web"]);
    expect(
      store.service("web")!.instances.map((node) => node.port),
      "ports",
    ).toEqual([4]);
    expect(store.service("toString"), "an unregistered service").toBeUndefined();
  });

  check("serviceDelete counts the existing services", async (store, make) => {
    const results = await store.apply([
      make.command({ type: "serviceSet", services: [someService("a", [1]), someService("b", [1])] }),
      make.command({ type: "serviceDelete", names: ["a", "missing", "a"] }),
    ]);
    expect(
      results.map((outcome) => outcome!.changed),
      "changed",
    ).toEqual([2, 1]);
    expect(
      store.services().map((service) => service.name),
      "names",
    ).toEqual(["b"]);
  });

  check("the service log id changes exactly with changes of services", async (store, make) => {
    const seen: number[] = [];
    for (const entry of [
      make.set(["a", "1"]),
      make.command({ type: "serviceSet", services: [someService("a", [1])] }),
      make.command({ type: "serviceStatus", changes: [{ service: "a", id: "1", definedIndex: 2, ...result(1) }] }),
      make.command({ type: "serviceStatus", changes: [{ service: "a", id: "1", definedIndex: 2, ...result(1) }] }),
      make.command({ type: "serviceDelete", names: ["missing"] }),
      make.command({ type: "serviceDelete", names: ["a"] }),
      make.empty(),
    ]) {
      await store.apply([entry]);
      seen.push(Math.floor(store.serviceLogId() / 10_000));
    }
    expect(seen, "indexes in the service log ids").toEqual([0, 2, 3, 3, 3, 6, 6]);
  });
});

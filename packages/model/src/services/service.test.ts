import type { Service, ServiceInstance, ServiceSpec } from "@dister/types";
import { INSTANCE_MODES, REDACTED } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { describe, expect, it } from "vitest";
import { stateOf, usability, viewService } from "./service.ts";

const NOW_MS = 1_790_000_000_000;

/** A service with the given state. */
function stored(config: ServiceSpec, found: Partial<ServiceInstance> = {}): Service {
  const instances = config.instances.map(
    (instance): ServiceInstance => ({
      ...instance,
      health: "unreachable",
      definedIndex: 7,
      statusChangedAtMs: NOW_MS,
      sinceMs: NOW_MS,
      mode: "active",
      position: 0,
      checkStates: [],
      owner: "first",
      author: "last",
      ...found,
    }),
  );
  return {
    ...config,
    instances,
    definedIndex: 7,
    modifyIndex: 9,
    nextPosition: 1,
    owner: "first",
    author: "last",
  };
}

const FULL = ServiceSpecSchema.parse({
  name: "shop",
  lastResort: true,
  slowStartMs: 5_000,
  instances: [
    {
      id: "one",
      tags: ["blue", "eu"],
      meta: { version: "1.2", "zone/a": "" },
      host: "10.0.0.1",
      port: 80,
      weight: 5,
      start: "passing",
      checks: [
        {
          type: "http",
          url: "http://10.0.0.1/health",
          method: "options",
          expect: "200-299",
          contains: "ok",
          intervalMs: 1_000,
          timeoutMs: 500,
          rise: 2,
          fall: 3,
          jitter: 20,
        },
      ],
    },
    { checks: [{ type: "http", url: "http://h/a" }] },
    { checks: [{ type: "http", url: "http://h/b" }] },
  ],
});

describe("a service in a reply", () => {
  it("a service in a reply can be registered again as the same definition, whatever its state", () => {
    const kinds: Partial<ServiceInstance>[] = [
      {},
      { health: "unknown", statusChangedAtMs: 0, sinceMs: 0 },
      ...INSTANCE_MODES.map((mode) => ({ mode })),
      { health: "passing" },
      { machineChecks: "critical" },
    ];
    for (const found of kinds) {
      const reply: unknown = JSON.parse(JSON.stringify(viewService(stored(FULL, found))));
      const again = ServiceSpecSchema.parse(reply);
      expect(again).toStrictEqual(FULL);
    }
  });

  it("a service in a reply has no number as text", () => {
    expect(JSON.stringify(viewService(stored(FULL)))).not.toMatch(/:"\d+"/);
  });

  it("a service in a reply has stars instead of secrets, which are valid in a registration (X11)", () => {
    const checks = [
      { type: "redis", host: "h", port: 1, pass: "hunter2" },
      { type: "http", url: "http://h/", headers: "authorization: Bearer s3cret" },
    ];
    const instances = [{ checks }];
    const config = ServiceSpecSchema.parse({ name: "s", instances });
    const text = JSON.stringify(viewService(stored(config)));
    expect(text).not.toMatch(/hunter2|s3cret/);
    const [again] = ServiceSpecSchema.parse(JSON.parse(text)).instances;
    expect(again!.checks).toMatchObject([{ pass: REDACTED }, { headers: REDACTED, url: "http://h/" }]);
  });

  it("a service in a reply has the state of its instances and no internal fields", () => {
    const config = ServiceSpecSchema.parse({ name: "s", instances: [{ host: "h", port: 1 }] });
    const shown = viewService(stored(config));
    expect(shown.instances[0]).toEqual({
      ...config.instances[0],
      inUse: false,
      lastResort: true,
      state: "critical",
      since: "2026-09-21T14:13:20.000Z",
    });
    expect(Object.keys(shown).sort()).toEqual(["instances", "name"]);
    const calm = viewService(stored(config, { health: "unknown", statusChangedAtMs: 0, sinceMs: 0 }));
    expect(calm).toEqual({
      ...config,
      instances: [{ ...config.instances[0], inUse: false, state: "unknown" }],
    });
  });
});

describe.each([
  [{ health: "passing" }, "passing", "healthy"],
  [{ health: "warning" }, "warning", "healthy"],
  [{ health: "unknown", start: "passing" }, "unknown", "healthy"],
  [{ health: "unknown" }, "unknown", "none"],
  [{ health: "unreachable" }, "critical", "lastResort"],
  [{ health: "silent" }, "critical", "lastResort"],
  [{ health: "critical", start: "passing" }, "critical", "none"],
] as const)("an instance with %j", (fields, state, use) => {
  it.each([
    [{}, state, use],
    [{ mode: "draining" }, "draining", "none"],
    [{ mode: "maintenance" }, "maintenance", "none"],
    [{ machineChecks: "critical" }, "critical", "none"],
    [{ machineChecks: "unknown" }, "critical", use === "none" ? "none" : "lastResort"],
  ] as const)("and %j has the state %s and the usability %s", (more, ...expected) => {
    const instance = { mode: "active", ...fields, ...more } as const;
    expect([stateOf(instance), usability(instance)]).toEqual(expected);
  });
});

it.each([
  [true, undefined],
  [false, undefined],
  ["off", "lastResort"],
  [0, "lastResort"],
  [null, "lastResort"],
])("with lastResort: %j, the invalid field of a service is %s", (lastResort, field) => {
  expect(ServiceSpecSchema.safeParse({ name: "s", lastResort, instances: [] }).error?.issues[0]?.path[0]).toBe(field);
});

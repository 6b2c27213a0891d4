import {
  type Check,
  checksOf,
  INSTANCE_MODES,
  REDACTED,
  type Service,
  type ServiceInstance,
  type ServiceSpec,
} from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { describe, expect, it } from "vitest";
import { secretAudience } from "./check-secrets.ts";
import { checksIdentity, stateOf, usability, viewService } from "./service.ts";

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
    const checks = [{ type: "http", url: "http://h/", pass: "hunter2", headers: "authorization: Bearer s3cret" }];
    const instances = [{ checks }];
    const config = ServiceSpecSchema.parse({ name: "s", instances });
    const text = JSON.stringify(viewService(stored(config)));
    expect(text).not.toMatch(/hunter2|s3cret/);
    const [again] = ServiceSpecSchema.parse(JSON.parse(text)).instances;
    expect(again!.checks[0]).toMatchObject({ pass: REDACTED, headers: REDACTED, url: "http://h/" });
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

describe("the identity of an instance", () => {
  const [instance] = FULL.instances as [ServiceInstance];

  it("the identity of an instance does not depend on names, check settings, state, or the order of fields", () => {
    const others = { id: "x", tags: ["x"], meta: {}, start: "critical" as const, weight: 1 };
    const checks = [{ ...instance.checks[0]!, intervalMs: 1, timeoutMs: 1, rise: 1, fall: 1, jitter: 1 }];
    const found = stored(FULL).instances[0]!;
    for (const same of [{ ...instance, ...others, checks }, found]) {
      expect(checksIdentity(same)).toBe(checksIdentity(instance));
    }
    const backwards = Object.fromEntries(Object.entries(instance).reverse()) as typeof instance;
    expect(checksIdentity(backwards)).toBe(checksIdentity(instance));
  });

  it.each([
    "host",
    "port",
    "user",
    "pass",
    "database",
    "url",
    "method",
    "headers",
    "expect",
    "contains",
    "equals",
    "service",
    "script",
    "ttlMs",
  ])("the identity of an instance includes its %s", (field) => {
    expect(checksIdentity({ ...instance, checks: [{ ...instance.checks[0]!, [field]: "another" }] })).not.toBe(
      checksIdentity(instance),
    );
  });

  it("the identity of an instance distinguishes values from names", () => {
    const odd = (json: string) => checksIdentity({ ...instance, checks: [JSON.parse(json)] });
    expect(odd(`{"pass":"a,user"}`)).not.toBe(odd(`{"pass":"a","user":""}`));
  });
});

it("the audience of a secret depends exactly on type, host, port, url, user, script, tls, verify, method, and who checks (X11)", () => {
  const [instance] = FULL.instances as [ServiceInstance];
  const [check] = checksOf(instance) as [Check];
  const audience = secretAudience(check, instance);
  for (const field of ["type", "host", "port", "url", "user", "script", "tls", "verify", "method"]) {
    for (const value of ["another", undefined, ""]) {
      if (check[field as "host"] === value) continue;
      expect(secretAudience({ ...check, [field]: value }, instance), `${field} ${value}`).not.toBe(audience);
    }
  }
  for (const field of ["member", "agent"])
    expect(secretAudience(check, { ...instance, [field]: "a" })).not.toBe(audience);
  const others = { pass: "p", headers: "h", database: "d", tls: false, verify: true };
  expect(secretAudience({ ...check, ...others }, { ...instance, weight: 1 })).toBe(audience);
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

import {
  INSTANCE_MODES,
  REDACTED,
  type Service,
  type ServiceConfig,
  type ServiceInstance,
} from "@dister/types/internal";
import { ServiceConfigSchema } from "@dister/types/internal/schemas";
import { describe, expect, it } from "vitest";
import { secretAudience } from "./check-secrets.ts";
import { nodeIdentity, stateOf, usability, viewService } from "./service.ts";

const NOW_MS = 1_790_000_000_000;

/** A service with the given state. */
function stored(config: ServiceConfig, found: Partial<ServiceInstance> = {}): Service {
  const node = config.node.map(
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
    node,
    definedIndex: 7,
    modifyIndex: 9,
    nextPosition: 1,
    owner: "first",
    author: "last",
  };
}

const FULL = ServiceConfigSchema.parse({
  name: "shop",
  type: "web",
  lastResort: true,
  slowstart: 5_000,
  node: [
    {
      id: "one",
      tags: ["blue", "eu"],
      meta: { version: "1.2", "zone/a": "" },
      host: "10.0.0.1",
      port: 80,
      url: "http://10.0.0.1/health",
      method: "options",
      expect: "200-299",
      contains: "ok",
      priority: 5,
      interval: 1_000,
      timeout: 500,
      rise: 2,
      fall: 3,
      jitter: 20,
      start: "passing",
    },
    { url: "http://h/a" },
    { url: "http://h/b" },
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
      const again = ServiceConfigSchema.parse(reply);
      expect(again).toStrictEqual(FULL);
    }
  });

  it("a service in a reply has numbers instead of stored text", () => {
    expect(JSON.stringify(viewService(stored(FULL)))).not.toMatch(/:"\d+"/);
  });

  it("a service in a reply has stars instead of secrets, which are valid in a registration (X11)", () => {
    const node = [{ url: "http://h/", pass: "hunter2", headers: "authorization: Bearer s3cret" }];
    const config = ServiceConfigSchema.parse({ name: "s", type: "web", node });
    const text = JSON.stringify(viewService(stored(config)));
    expect(text).not.toMatch(/hunter2|s3cret/);
    const [again] = ServiceConfigSchema.parse(JSON.parse(text)).node;
    expect(again).toMatchObject({ pass: REDACTED, headers: REDACTED, url: "http://h/" });
  });

  it("a service in a reply has the state of its instances and no internal fields", () => {
    const config = ServiceConfigSchema.parse({ name: "s", type: "tcp", node: [{ host: "h", port: 1 }] });
    const shown = viewService(stored(config));
    const numbers = { port: 1, priority: 100, interval: 2_000, timeout: 2_000, rise: 1, fall: 2 };
    expect(shown.node[0]).toEqual({
      ...config.node[0],
      ...numbers,
      status: 0,
      lastResort: true,
      state: "critical",
      since: "2026-09-21T14:13:20.000Z",
    });
    expect(Object.keys(shown).sort()).toEqual(["name", "node", "type"]);
    const calm = viewService(stored(config, { health: "unknown", statusChangedAtMs: 0, sinceMs: 0 }));
    expect(calm).toEqual({ ...config, node: [{ ...config.node[0], ...numbers, status: 0, state: "unknown" }] });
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
  const [instance] = FULL.node as [ServiceInstance];

  it("the identity of an instance does not depend on names, check settings, state, or the order of fields", () => {
    const others = { id: "x", tags: ["x"], meta: {}, start: "critical" as const, priority: "1" };
    const checks = { interval: "1", timeout: "1", rise: "1", fall: "1", jitter: "1" };
    const found = stored(FULL).node[0]!;
    for (const same of [{ ...instance, ...others, ...checks }, found]) {
      expect(nodeIdentity({ type: "web" }, same)).toBe(nodeIdentity({ type: "web" }, instance));
    }
    const backwards = Object.fromEntries(Object.entries(instance).reverse()) as typeof instance;
    expect(nodeIdentity({ type: "web" }, backwards)).toBe(nodeIdentity({ type: "web" }, instance));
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
    "ttl",
  ])("the identity of an instance includes its %s", (field) => {
    expect(nodeIdentity({ type: "web" }, { ...instance, [field]: "another" })).not.toBe(
      nodeIdentity({ type: "web" }, instance),
    );
  });

  it("the identity of an instance distinguishes values from names and supports a field named __proto__", () => {
    const odd = (json: string) => nodeIdentity({ type: "web" }, JSON.parse(json));
    expect(odd(`{"host":"a,port"}`)).not.toBe(odd(`{"host":"a","port":""}`));
    expect(odd(`{"__proto__":"x"}`)).not.toBe(odd("{}"));
  });
});

it("the audience of a secret depends exactly on type, host, port, url, user, script, tls, verify, method, and member (X11)", () => {
  const [instance] = FULL.node as [ServiceInstance];
  const audience = secretAudience("web", instance);
  expect(secretAudience("tcp", instance)).not.toBe(audience);
  for (const field of ["host", "port", "url", "user", "script", "tls", "verify", "method", "member"]) {
    for (const value of ["another", undefined, ""]) {
      const { [field as "host"]: before, ...other } = instance;
      if (before === value) continue;
      const changed = value === undefined ? other : { ...other, [field]: value };
      expect(secretAudience("web", changed as ServiceInstance), `${field} ${value}`).not.toBe(audience);
    }
  }
  expect(secretAudience("web", { ...instance, pass: "p", headers: "h", database: "d", priority: "1" })).toBe(audience);
});

it.each([
  [true, undefined],
  [false, undefined],
  ["off", "lastResort"],
  [0, "lastResort"],
  [null, "lastResort"],
])("with lastResort: %j, the invalid field of a service is %s", (lastResort, field) => {
  expect(ServiceConfigSchema.safeParse({ name: "s", lastResort, node: [] }).error?.issues[0]?.path[0]).toBe(field);
});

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
import { isAvailable, isProtectionOver, nodeIdentity, protectionOf, stateOf, viewService } from "./service.ts";

const NOW_MS = 1_790_000_000_000;

/** A service with the given state. */
function stored(config: ServiceConfig, found: Partial<ServiceInstance> = {}): Service {
  const node = config.node.map(
    (instance): ServiceInstance => ({
      ...instance,
      status: 0,
      definedIndex: 7,
      checked: true,
      statusChangedAtMs: NOW_MS,
      sinceMs: NOW_MS,
      failedAtMs: NOW_MS,
      mode: "active",
      retained: true,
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
    protectedMs: NOW_MS,
    protectedSinceMs: NOW_MS,
  };
}

const FULL = ServiceConfigSchema.parse({
  name: "shop",
  type: "web",
  protect: { percent: 60, window: "30000", limit: 100_000 },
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
      { checked: false, statusChangedAtMs: 0, sinceMs: 0, retained: false },
      ...INSTANCE_MODES.map((mode) => ({ mode })),
      { status: 1, retained: false },
    ];
    for (const found of kinds) {
      const reply: unknown = JSON.parse(JSON.stringify(viewService(stored(FULL, found))));
      const again = ServiceConfigSchema.parse(reply);
      // The status comes from the reply; a registration does not set it.
      const node = again.node.map((instance) => ({ ...instance, status: 0 }));
      expect({ ...again, node }).toStrictEqual(FULL);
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
    expect(shown.protection).toEqual({ since: "2026-09-21T14:13:20.000Z", retained: ["h:1"] });
    const numbers = { port: 1, priority: 100, interval: 2_000, timeout: 2_000, rise: 1, fall: 2 };
    expect(shown.node[0]).toEqual({
      ...config.node[0],
      ...numbers,
      status: 0,
      retained: true,
      state: "critical",
      since: "2026-09-21T14:13:20.000Z",
    });
    expect(Object.keys(shown).sort()).toEqual(["name", "node", "protection", "type"]);
    const calm = viewService({
      ...stored(config, { checked: false, statusChangedAtMs: 0, sinceMs: 0, retained: false }),
      protectedMs: 0,
      protectedSinceMs: 0,
    });
    expect(calm).toEqual({ ...config, node: [{ ...config.node[0], ...numbers, status: 0, state: "unknown" }] });
  });
});

describe("the state of an instance", () => {
  const [instance] = stored(FULL, { retained: false }).node as [ServiceInstance];

  it.each([
    [{ status: 1, checked: true }, "passing", true],
    [{ status: 0, checked: true }, "critical", false],
    [{ status: 0, checked: true, retained: true }, "critical", true],
    [{ status: 0, checked: false }, "unknown", false],
    [{ status: 1, checked: false }, "unknown", true],
    [{ status: 1, checked: true, mode: "draining" }, "draining", false],
    [{ status: 1, checked: false, mode: "maintenance" }, "maintenance", false],
    [{ status: 0, checked: true, retained: true, mode: "draining" }, "draining", false],
  ] as const)("the state of an instance with %j is %s, and it can be chosen: %s", (found, state, served) => {
    expect([stateOf({ ...instance, ...found }), isAvailable({ ...instance, ...found })]).toEqual([state, served]);
  });
});

describe("the identity of an instance", () => {
  const [instance] = FULL.node as [ServiceInstance];

  it("the identity of an instance does not depend on names, check settings, state, or the order of fields", () => {
    const others = { id: "x", tags: ["x"], meta: {}, status: 1 as const, start: "critical" as const, priority: "1" };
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

describe("the protection of a service", () => {
  it.each([
    [undefined, { percent: 50, windowMs: 60_000, limitMs: 300_000 }],
    [{}, { percent: 50, windowMs: 60_000, limitMs: 300_000 }],
    [{ percent: "1" }, { percent: 1, windowMs: 60_000, limitMs: 300_000 }],
    [
      { window: "1000", limit: "2000" },
      { percent: 50, windowMs: 1_000, limitMs: 2_000 },
    ],
    ["off" as const, null],
  ])("protection settings %j become %j", (protect, expected) => {
    expect(protectionOf(protect === undefined ? {} : { protect })).toEqual(expected);
  });

  it.each<[string, Partial<ServiceInstance>, number, boolean]>([
    ["at the limit", {}, 2_000, false],
    ["after the limit", {}, 2_001, true],
    ["while no instance is passing", { status: 0 }, 9_000, false],
    ["while the only passing instance is draining", { mode: "draining" }, 9_000, false],
    ["while the only passing instance was never checked", { checked: false, statusChangedAtMs: 0 }, 9_000, false],
    ["while the first recovery is less than one window old", { statusChangedAtMs: NOW_MS + 8_001 }, 9_000, false],
    ["when the first recovery is one window old", { statusChangedAtMs: NOW_MS + 8_000 }, 9_000, true],
  ])("protection is over %s: %j, %d ms later: %j", (_when, found, laterMs, over) => {
    const config = ServiceConfigSchema.parse({ name: "s", type: "tcp", node: [{ host: "h", port: 1 }] });
    const service = stored(config, { status: 1, ...found });
    expect(isProtectionOver(service, { percent: 50, windowMs: 1_000, limitMs: 2_000 }, NOW_MS + laterMs)).toBe(over);
  });

  it("protection ends soon after a limit that is shorter than the window", () => {
    const config = ServiceConfigSchema.parse({ name: "s", type: "tcp", node: [{ host: "h", port: 1 }] });
    const service = stored(config, { status: 1, statusChangedAtMs: NOW_MS + 5_000 });
    const isOver = (laterMs: number) =>
      isProtectionOver(service, { percent: 50, windowMs: 60_000, limitMs: 1_000 }, NOW_MS + laterMs);
    expect([isOver(5_999), isOver(6_000)]).toEqual([false, true]);
  });

  const reads = (protect: unknown) =>
    ServiceConfigSchema.safeParse({ name: "s", type: "tcp", protect, node: [{ host: "h", port: 1 }] });

  it.each(["off", {}, { percent: 99 }, { percent: "1", window: 1_000, limit: 2_592_000_000 }])(
    "the protection settings %j are valid",
    (protect) => {
      expect(reads(protect).success).toBe(true);
    },
  );

  it.each([
    "on",
    true,
    null,
    50,
    [],
    { percent: 0 },
    { percent: 100 },
    { percent: "50%" },
    { window: 999 },
    { limit: 1 },
    { share: 1 },
  ])("the protection settings %j are rejected with the name of the field", (protect) => {
    expect(reads(protect).error?.issues[0]?.path[0]).toBe("protect");
  });
});

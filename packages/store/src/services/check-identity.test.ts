import type { ServiceInstance } from "@dister/types";
import { type Check, checksOf } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { describe, expect, it } from "vitest";
import { checksIdentity, secretAudience } from "./check-identity.ts";

const CHECK = { type: "http", url: "http://10.0.0.1/health", method: "options", expect: "200-299", contains: "ok" };
const TIMING = { intervalMs: 1_000, timeoutMs: 500, rise: 2, fall: 3, jitter: 20 };
const NAMES = { id: "one", tags: ["blue", "eu"], meta: { version: "1.2" } };
const FULL = ServiceSpecSchema.parse({
  name: "shop",
  instances: [{ ...NAMES, host: "10.0.0.1", port: 80, weight: 5, start: "passing", checks: [{ ...CHECK, ...TIMING }] }],
});

describe("the identity of an instance", () => {
  const [instance] = FULL.instances as [ServiceInstance];

  it("the identity of an instance does not depend on names, check settings, state, or the order of fields", () => {
    const others = { id: "x", tags: ["x"], meta: {}, start: "critical" as const, weight: 1 };
    const checks = [{ ...instance.checks[0]!, intervalMs: 1, timeoutMs: 1, rise: 1, fall: 1, jitter: 1 }];
    const found = {
      ...instance,
      health: "unreachable",
      mode: "active",
      definedIndex: 7,
      position: 0,
      owner: "first",
    } as const;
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

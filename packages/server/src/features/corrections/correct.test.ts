import { ServiceBalancer } from "@dister/balance/internal";
import { isHealthy, usability } from "@dister/model/services";
import { SeededRng } from "@dister/testing";
import type { Service, ServiceInstance } from "@dister/types";
import { describe, expect, it } from "vitest";
import { serviceOf, withState } from "../../../test/service-of.ts";
import { correct, type Seen } from "./correct.ts";

const NOTHING: Seen = { checks: [], port: undefined };
const RANK = { none: 0, lastResort: 1, healthy: 2 };
const PROBE = { type: "tcp" };
const TTL = { type: "ttl", ttlMs: 10_000 };

function applied(service: Service, seen: readonly Seen[]): ServiceInstance[] {
  const corrections = correct(service, ({ position }) => seen[position] ?? NOTHING);
  return service.instances.map((one) => corrections.find(({ instance }) => instance.id === one.id)?.instance ?? one);
}

/** Returns random services, with what a node may have seen of them. */
function* drawn({ withChecks }: { withChecks: boolean }): Generator<{ service: Service; seen: Seen[] }> {
  for (let seed = 1; seed <= 1_000; seed++) {
    const rng = new SeededRng(seed);
    const pick = <const T>(...values: T[]): T => values[Math.floor(rng.next() * values.length)]!;
    const definitions = Array.from({ length: pick(1, 2, 3, 6) }, (_, at) => ({
      id: `i${at}`,
      host: `192.0.2.${pick(1, 2, 3, 4)}`,
      port: 80,
      weight: pick(0, 1, 100, 100),
      tags: pick([], ["a"], ["b"], ["a", "b"]),
      checks: pick([], [PROBE], [PROBE, TTL], [TTL]),
    }));
    const plain = serviceOf({ name: "web", lastResort: pick(true, true, false), instances: definitions });
    const instances = plain.instances.map((instance) =>
      withState(instance, {
        health: pick("passing", "passing", "passing", "warning", "unknown", "unreachable", "silent", "critical"),
        mode: pick("active", "active", "active", "draining", "maintenance"),
        ...pick({}, {}, {}, {}, { machineChecks: "critical" }, { machineChecks: "unknown" }, { local: "192.0.2.9" }),
      }),
    );
    const seen = instances.map(({ checks }): Seen => {
      const result = () => pick(undefined, "passing", "passing", "warning", "failed", "noAnswer");
      const results = checks.map(({ type }) => (withChecks && type !== "ttl" ? result() : undefined));
      return { checks: results, port: pick(undefined, "open", "closed", "closed") };
    });
    yield { service: { ...plain, instances }, seen };
  }
}

function canPick(instances: readonly ServiceInstance[], tags: readonly string[]): boolean {
  const selection = { policy: "first", tags } as const;
  const balancer = new ServiceBalancer({}, { name: "web", slowStartMs: 0 }, selection);
  balancer.update(instances);
  return balancer.canPick;
}

describe("for random services", () => {
  it("connections never empty an answer, whatever its filter", () => {
    for (const { service, seen } of drawn({ withChecks: false })) {
      for (const tags of [[], ["a"], ["a", "b"]])
        expect(canPick(applied(service, seen), tags)).toBe(canPick(service.instances, tags));
    }
  });

  it("connections only turn an instance with a closed port into a last resort", () => {
    let changedCount = 0;
    for (const { service, seen } of drawn({ withChecks: false })) {
      for (const [at, instance] of applied(service, seen).entries()) {
        const stored = service.instances[at]!;
        if (instance === stored) continue;
        changedCount++;
        expect([usability(stored), seen[at]!.port, usability(instance)]).toEqual(["healthy", "closed", "lastResort"]);
        expect(seen.some(({ port }) => port === "open")).toBe(true);
      }
    }
    expect(changedCount).toBeGreaterThan(20);
  });

  it("an instance rises only by its own checks, and never against a drain, its machine, or a ttl check", () => {
    let risenCount = 0;
    for (const { service, seen } of drawn({ withChecks: true })) {
      for (const [at, instance] of applied(service, seen).entries()) {
        const stored = service.instances[at]!;
        expect({ ...instance, health: stored.health }).toEqual(stored);
        if (RANK[usability(instance)] <= RANK[usability(stored)]) continue;
        risenCount++;
        expect(["passing", "warning"]).toContain(seen[at]!.checks[0]);
        expect([stored.checks.length, stored.mode]).toEqual([1, "active"]);
        expect(stored.health).not.toBe("silent");
      }
    }
    expect(risenCount).toBeGreaterThan(20);
  });

  it("an instance that fails its own check is not in use", () => {
    for (const { service, seen } of drawn({ withChecks: true })) {
      for (const [at, instance] of applied(service, seen).entries()) {
        if (seen[at]!.checks.includes("failed")) expect(usability(instance)).toBe("none");
        if (seen[at]!.checks.includes("noAnswer")) expect(isHealthy(instance)).toBe(false);
      }
    }
  });

  it("a node that has seen nothing corrects nothing", () => {
    for (const { service } of drawn({ withChecks: false })) expect(correct(service, () => NOTHING)).toEqual([]);
  });
});

describe("for two passing instances", () => {
  const instances = [1, 2].map((at) => ({ id: `i${at}`, host: `192.0.2.${at}`, port: 53, checks: [PROBE] }));
  const service = serviceOf({ name: "web", instances }, { health: "passing" });
  const closed: Seen = { checks: [undefined], port: "closed" };

  it("a UDP service keeps its other instances beside the one on this machine", () => {
    const own: Seen = { checks: ["passing"], port: "closed" };
    expect(applied(service, [own, closed]).map(usability)).toEqual(["healthy", "healthy"]);
  });

  it("a closed port leaves beside an open one", () => {
    const open: Seen = { checks: [undefined], port: "open" };
    expect(applied(service, [open, closed]).map(usability)).toEqual(["healthy", "lastResort"]);
  });

  it("an own check without an answer leaves a last resort, unless the service wants none", () => {
    const seen: Seen[] = [{ checks: ["noAnswer"], port: undefined }];
    expect(usability(applied(service, seen)[0]!)).toBe("lastResort");
    expect(usability(applied({ ...service, lastResort: false }, seen)[0]!)).toBe("none");
  });
});

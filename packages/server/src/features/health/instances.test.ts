import { ManualClock, SeededRng } from "@dister/testing";
import type { Service, ServiceInstance } from "@dister/types";
import { HEALTH_STATES } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { changeOf, serviceOf } from "../../../test/service-of.ts";
import { Instances, type KnownCheck } from "./instances.ts";

/** A service with instances on these ports, which are also their ids. */
function web(ports: readonly number[], definedIndex: number, name = "web"): Service {
  const instances = ports.map((port) => ({ id: String(port), host: "h", port }));
  return { ...serviceOf({ name, instances }, { definedIndex, modifyIndex: definedIndex }), definedIndex };
}

function withResult(service: Service, id: string, result: Partial<ServiceInstance>): Service {
  return {
    ...service,
    instances: service.instances.map((one) => (one.id === id ? { ...one, ...result } : one)),
  };
}

const sorted = (instances: Instances): KnownCheck[] => [...instances.checks()].sort((a, b) => (a.key < b.key ? -1 : 1));

describe("Instances", () => {
  it("a change affects the checks that its instances had or have", () => {
    const instances = new Instances(new ManualClock());
    const update = (previous: Service | null, service: Service | null) => [
      ...instances.update(changeOf(previous, service)),
    ];
    const first = web([1, 2, 3], 5);
    expect(update(null, first)).toEqual(["web/1 1", "web/2 1", "web/3 1"]);
    const second = withResult(first, "2", { health: "passing", statusChangedAtMs: 9 });
    expect(update(first, second)).toEqual(["web/2 1"]);
    expect(instances.get("web/2")!.instance).toBe(second.instances[1]);
    const third = web([3, 4], 6);
    expect(update(second, third)).toEqual(["web/3 1", "web/4 1", "web/1 1", "web/2 1"]);
    expect(sorted(instances).map(({ key }) => key)).toEqual(["web/3 1", "web/4 1"]);
    expect(update(third, null)).toEqual(["web/3 1", "web/4 1"]);
    expect(sorted(instances)).toEqual([]);
  });

  it("the instances after any changes equal those of a fresh load", () => {
    const rng = new SeededRng(11);
    const below = (n: number): number => Math.floor(rng.next() * n);
    for (let round = 0; round < 30; round++) {
      const clock = new ManualClock();
      const followed = new Instances(clock);
      const services = new Map<string, Service>();
      followed.load([]);
      for (let index = 1; index <= 60; index++) {
        clock.advance(below(1_000));
        const name = `s${below(3)}`;
        const old = services.get(name);
        const kind = below(10);
        if (old === undefined || kind < 2) {
          const ports = [1, 2, 3, 4, 5].filter(() => rng.next() < 0.6);
          services.set(name, web(ports.length === 0 ? [1] : ports, index, name));
        } else if (kind === 2) services.delete(name);
        else {
          const { id } = old.instances[below(old.instances.length)]!;
          const health = HEALTH_STATES[below(HEALTH_STATES.length)]!;
          services.set(name, withResult(old, id, { health, statusChangedAtMs: clock.wallMs() }));
        }
        followed.update(changeOf(old ?? null, services.get(name) ?? null));
        if (below(20) === 0) followed.load([...services.values()]);
        const fresh = new Instances(clock);
        fresh.load([...services.values()]);
        expect(sorted(followed)).toEqual(sorted(fresh));
      }
    }
  });
});

describe("KnownInstance.changedMs", () => {
  const since = (clock: ManualClock, agoMs: number) => ({
    health: "passing" as const,
    statusChangedAtMs: clock.wallMs() - agoMs,
    sinceMs: clock.wallMs() - agoMs,
  });

  it("the time of a status change is that on this node's clock and is not affected by other changes", () => {
    const clock = new ManualClock();
    const instances = new Instances(clock);
    const service = web([1], 5);
    instances.load([service]);
    expect(instances.get("web/1")!.changedMs).toBe(Number.NEGATIVE_INFINITY);
    clock.advance(1_000);
    const passing = withResult(service, "1", since(clock, -3_600_000));
    instances.update(changeOf(null, passing));
    expect(instances.get("web/1")!.changedMs).toBe(1_000);
    clock.advance(1_000);
    instances.update(changeOf(null, withResult(passing, "1", { mode: "draining" })));
    expect(instances.get("web/1")!.changedMs).toBe(1_000);
    instances.update(changeOf(null, { ...withResult(passing, "1", { weight: 7 }), definedIndex: 6 }));
    expect(instances.get("web/1")!.changedMs).toBe(1_000);
  });

  it("the return of an agent starts no damping, so the first results of its checks count at once", () => {
    const clock = new ManualClock();
    const instances = new Instances(clock);
    const away = withResult(web([1], 5), "1", { ...since(clock, 60_000), health: "silent", away: true });
    instances.load([away]);
    const { changedMs } = instances.get("web/1")!;
    clock.advance(1_000);
    instances.update(changeOf(null, withResult(web([1], 5), "1", { ...since(clock, 0), health: "silent" })));
    expect(instances.get("web/1")!.changedMs).toBe(changedMs);
  });

  it("a new status has a new time, even while log time stands still", () => {
    const clock = new ManualClock();
    const instances = new Instances(clock);
    const service = web([1], 5);
    instances.update(changeOf(null, withResult(service, "1", { health: "passing", statusChangedAtMs: 7 })));
    clock.advance(500);
    instances.update(changeOf(null, withResult(service, "1", { health: "critical", statusChangedAtMs: 7 })));
    expect(instances.get("web/1")!.changedMs).toBe(500);
  });

  it("the time of a change before the load comes from the wall clock and is never in the future", () => {
    const clock = new ManualClock();
    clock.advance(10_000);
    const instances = new Instances(clock);
    instances.load([withResult(web([1], 5), "1", since(clock, 3_000))]);
    expect(instances.get("web/1")!.changedMs).toBe(7_000);
    const ahead = new Instances(clock);
    ahead.load([withResult(web([1], 5), "1", since(clock, -3_600_000))]);
    expect(ahead.get("web/1")!.changedMs).toBe(10_000);
  });
});

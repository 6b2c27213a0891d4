import { ManualClock, SeededRng } from "@dister/testing";
import { type Service, type ServiceInstance, STATUS } from "@dister/types";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { changeOf, serviceOf } from "../../../test/service-of.ts";
import { ServiceBalancers } from "./service-balancers.ts";

/** A service with passing instances on these ports. */
function service(ports: readonly number[], modifyIndex = 1): Service {
  const instances = ports.map((port) => ({ host: "h", port }));
  return serviceOf({ name: "s", instances }, { health: "passing", modifyIndex });
}

it("round-robin continues after a change of the service and restarts after its deletion", () => {
  const balancers = new ServiceBalancers(new SeededRng(1), new ManualClock());
  const next = (of: Service): number | undefined => balancers.of(of, { policy: "round-robin" }).pick().port;
  expect([next(service([1, 2, 3])), next(service([1, 2, 3]))]).toEqual([1, 2]);
  expect(next(service([4, 3, 2, 1], 2))).toBe(3);
  balancers.changed("s", null);
  expect(next(service([1, 2, 3], 3))).toBe(1);
});

describe("slow start", () => {
  const instances = [1, 2].map((port) => ({ host: "h", port }));
  const alive = { health: "passing" } as const;
  const old = serviceOf({ name: "s", instances, slowStartMs: 10_000 }, { ...alive, statusChangedAtMs: 1 });

  /** Balancers of a node and a service whose first instance changes. */
  class Bench {
    readonly clock = new ManualClock();
    readonly #balancers = new ServiceBalancers(new SeededRng(1), this.clock);
    #service = old;

    /** Changes the first instance without a balancing request. */
    update(first: Partial<ServiceInstance>): void {
      const { statusChangedAtMs: sinceMs } = first;
      const changed = sinceMs === undefined ? first : { ...first, sinceMs };
      const instances = [{ ...this.#service.instances[0]!, ...changed }, old.instances[1]!];
      this.#service = { ...this.#service, instances, modifyIndex: this.#service.modifyIndex + 1 };
      this.#balancers.changed("s", this.#service);
    }

    /** Registers the service again in reverse order. */
    reverse(): void {
      const modifyIndex = this.#service.modifyIndex + 1;
      const instances = [...this.#service.instances].reverse();
      this.#service = { ...this.#service, instances, modifyIndex, definedIndex: modifyIndex };
      this.#balancers.changed("s", this.#service);
    }

    weights(): number[] {
      const { candidates } = this.#balancers.of(this.#service, { policy: "weighted" }).explain();
      return candidates.map(({ effectiveWeight }) => Math.round(effectiveWeight));
    }

    ramp(): number[] {
      return [0, 5_000, 5_000].map((passesMs) => {
        this.clock.advance(passesMs);
        return this.weights()[0]!;
      });
    }
  }

  it("gradually restores the weight of a recovered instance", () => {
    const bench = new Bench();
    bench.update({ statusChangedAtMs: bench.clock.wallMs() });
    expect(bench.weights()).toEqual([10, 100]);
    expect(bench.ramp()).toEqual([10, 55, 100]);
  });

  it.each([-3_600_000, -10_000, 10_000, 3_600_000])(
    "has the configured duration if the clock of the leader differs by %i ms",
    (skewMs) => {
      const bench = new Bench();
      bench.update({ health: "critical", statusChangedAtMs: bench.clock.wallMs() + skewMs });
      bench.clock.advance(20_000);
      bench.update({ ...alive, statusChangedAtMs: bench.clock.wallMs() + skewMs });
      expect(bench.ramp()).toEqual([10, 55, 100]);
    },
  );

  it("has the configured duration if the clock of this node is behind or jumps", () => {
    const bench = new Bench();
    bench.update({ statusChangedAtMs: bench.clock.wallMs() + 3_600_000 });
    expect(bench.weights()).toEqual([10, 100]);
    bench.clock.advance(5_000);
    bench.clock.jumpWall(-86_400_000);
    expect(bench.weights()).toEqual([55, 100]);
    bench.update({ tags: ["another"] });
    expect(bench.weights()).toEqual([55, 100]);
    bench.clock.advance(5_000);
    expect(bench.weights()).toEqual([100, 100]);
  });

  it("continues after a registration in another order", () => {
    const bench = new Bench();
    bench.update({ health: "critical" });
    bench.update({ ...alive, statusChangedAtMs: bench.clock.wallMs() + 3_600_000 });
    bench.clock.advance(5_000);
    bench.reverse();
    expect(bench.weights()).toEqual([100, 55]);
  });

  it("restarts with each recovery, also if the log time does not advance", () => {
    const bench = new Bench();
    const statusChangedAtMs = bench.clock.wallMs();
    bench.update({ statusChangedAtMs });
    expect(bench.ramp()).toEqual([10, 55, 100]);
    bench.update({ health: "critical", statusChangedAtMs });
    bench.update({ ...alive, statusChangedAtMs });
    expect(bench.ramp()).toEqual([10, 55, 100]);
  });

  it("starts for a recovery without an observed failure", () => {
    const bench = new Bench();
    bench.update({});
    bench.clock.advance(60_000);
    bench.update({ statusChangedAtMs: bench.clock.wallMs() - 30_000 });
    expect(bench.ramp()).toEqual([10, 55, 100]);
  });

  it("does not apply to an instance that was used before its first check", () => {
    const bench = new Bench();
    bench.update({ health: "unknown", start: "passing", sinceMs: 0 });
    bench.clock.advance(60_000);
    bench.update({ ...alive, statusChangedAtMs: bench.clock.wallMs() });
    expect(bench.weights()).toEqual([100, 100]);
  });

  it.each(["unreachable", "silent"] as const)("applies to an instance that was %s", (health) => {
    const bench = new Bench();
    bench.update({ health });
    bench.update({ ...alive, statusChangedAtMs: bench.clock.wallMs() });
    expect(bench.ramp()).toEqual([10, 55, 100]);
  });

  it("applies to instances that were unknown and not in use", () => {
    const bench = new Bench();
    bench.update({ health: "unknown", statusChangedAtMs: 0 });
    bench.update({ ...alive, statusChangedAtMs: bench.clock.wallMs() });
    expect(bench.ramp()).toEqual([10, 55, 100]);
  });
});

it("policy first prefers instances by the requested tag order", () => {
  const balancers = new ServiceBalancers(new SeededRng(1), new ManualClock());
  const instances = ["x", "y"].map((tag, at) => ({ host: "h", port: at + 1, tags: [tag] }));
  const of = serviceOf({ name: "s", instances }, { health: "passing" });
  const first = (prefer: string[]) => balancers.of(of, { policy: "first", prefer }).pick().id;
  expect([first(["y", "x"]), first(["x"]), first(["y"]), first(["none"])]).toEqual(["h:2", "h:1", "h:2", "h:1"]);
});

it("balancers are cached for a limited number of filters and preferences, and those in use remain", () => {
  const balancers = new ServiceBalancers(new SeededRng(1), new ManualClock());
  const by = (...tags: string[]) => balancers.of(service([1, 2]), { policy: "first", tags });
  const turns = balancers.of(service([1, 2]), { policy: "round-robin" });
  expect(by("a", "b")).toBe(by("a", "b"));
  expect(by("a", "b")).not.toBe(by("a"));
  expect(by("")).not.toBe(balancers.of(service([1, 2]), { policy: "first" }));
  const first = by("first");
  for (let nth = 0; nth < 100; nth++) {
    by(`t${nth}`);
    balancers.of(service([1, 2]), { policy: "round-robin" });
  }
  expect(by("t99")).toBe(by("t99"));
  expect(by("first")).not.toBe(first);
  expect(balancers.of(service([1, 2]), { policy: "round-robin" })).toBe(turns);
});

describe("beyond their memory, the least recently used balancers are removed", () => {
  const named = (name: string, of: Service): Service => ({ ...of, name });
  function withTwoBalancers() {
    const balancers = new ServiceBalancers(new SeededRng(1), new ManualClock());
    const use = (name: string) => balancers.of(named(name, service([1])), { policy: "round-robin" });
    const idle = use("idle");
    const busy = use("busy");
    return { balancers, use, kept: () => [use("idle") === idle, use("busy") === busy] };
  }

  it("with many instances, also if they are not eligible", { tags: "slow" }, () => {
    const { balancers, use, kept } = withTwoBalancers();
    const large = service(Array.from({ length: 1_000 }, () => 1));
    for (let at = 0; at < 100; at++) {
      balancers.of(named(`s${at}`, large), { policy: "weighted" });
      use("busy");
    }
    expect(kept()).toEqual([false, true]);
  });

  it("with large instances that changes have replaced", () => {
    const { balancers, use, kept } = withTwoBalancers();
    const small = service([1], 2);
    const large = {
      ...service([1]),
      instances: [{ ...small.instances[0]!, meta: { large: "x".repeat(1024 * 1024) } }],
    };
    for (let at = 0; at < 60; at++) {
      const before = named(`s${at}`, large);
      const after = named(`s${at}`, small);
      balancers.of(before, { policy: "weighted" });
      balancers.changed(after.name, after, changeOf(before, after));
      use("busy");
    }
    expect(kept()).toEqual([false, true]);
  });
});

describe("a balancer that follows changes", () => {
  const base = service([1]);
  const anyInstance = fc.record({
    id: fc.constantFrom(..."abcdef".split("")),
    port: fc.constantFrom(1, 2, 3),
    weight: fc.constantFrom(0, 1, 5),
    status: fc.constantFrom(STATUS.dead, STATUS.alive, STATUS.alive),
  });
  const anyStep = fc.record({
    given: anyInstance,
    does: fc.constantFrom("set", "set", "set", "remove", "reverse"),
    isAsked: fc.boolean(),
  });

  function after(old: Service, given: Partial<ServiceInstance>, does: string): Service {
    const next = { ...old, modifyIndex: old.modifyIndex + 1, nextPosition: old.nextPosition + 1 };
    if (does === "reverse")
      return { ...next, instances: old.instances.toReversed().map((one, position) => ({ ...one, position })) };
    const others = old.instances.filter(({ id }) => id !== given.id);
    const position = old.instances.find(({ id }) => id === given.id)?.position ?? old.nextPosition;
    const added = { ...base.instances[0]!, ...given, position, definedIndex: next.modifyIndex };
    return {
      ...next,
      instances: does === "remove" ? others : [...others, added].sort((a, b) => a.position - b.position),
    };
  }

  it("has the same candidates as a new one, also with duplicates and in a new order", async () => {
    const candidatesOf = (balancers: ServiceBalancers, current: Service) =>
      balancers.of(current, { policy: "first" }).explain(9).candidates;
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 40, size: "max" }), (steps) => {
        const balancers = new ServiceBalancers(new SeededRng(1), new ManualClock());
        let current = base;
        for (const { given, does, isAsked } of steps) {
          const next = after(current, given, does);
          balancers.changed("s", next, changeOf(current, next));
          current = next;
          if (!isAsked) continue;
          expect(candidatesOf(balancers, next)).toEqual(
            candidatesOf(new ServiceBalancers(new SeededRng(1), new ManualClock()), next),
          );
        }
      }),
    );
  });

  it("does not read the list of instances again after a change", () => {
    const balancers = new ServiceBalancers(new SeededRng(1), new ManualClock());
    const request = { policy: "weighted" } as const;
    balancers.of(base, request);
    const next = after(base, { ...base.instances[0]!, id: "new", port: 2 }, "set");
    const unlisted = Object.defineProperty({ ...next }, "instances", { get: () => expect.fail("read all instances") });
    balancers.changed("s", unlisted, changeOf(base, next));
    expect(balancers.of(unlisted, request).size).toBe(2);
  });
});

describe("instances at one address", () => {
  const alive = { health: "passing" } as const;
  const candidatesOf = (service: Service, tags?: string[]) =>
    new ServiceBalancers(new SeededRng(1), new ManualClock()).of(service, { policy: "first", tags }).explain()
      .candidates;
  const ids = (service: Service, tags?: string[]) =>
    candidatesOf(service, tags).flatMap(({ candidate, excluded }) => (excluded === null ? candidate.instance.id : []));

  it("have one eligible instance: the one that was registered last", () => {
    const node = ["a", "b", "c"].map((id) => ({ id, host: "h", port: 1 }));
    const service = serviceOf({ name: "s", instances: [...node, { id: "d", host: "h", port: 2 }] }, alive);
    expect(ids(service)).toEqual(["a", "d"]);
    const restarted = service.instances.map((one) => (one.id === "b" ? { ...one, definedIndex: 9 } : one));
    expect(ids({ ...service, instances: restarted })).toEqual(["b", "d"]);
  });

  it("replace an ineligible one", () => {
    const instances = ["a", "b", "c", "d"].map((id) => ({ id, host: "h", port: 1, weight: id === "a" ? 0 : 1 }));
    const service = serviceOf({ name: "s", instances }, alive);
    const [a, b, c, d] = service.instances as [ServiceInstance, ServiceInstance, ServiceInstance, ServiceInstance];
    const changed = {
      ...service,
      instances: [a, { ...b, health: "critical" as const }, { ...c, mode: "draining" as const }, d],
    };
    expect(candidatesOf(changed).map(({ excluded }) => excluded)).toEqual(["weight 0", "critical", "draining", null]);
  });

  it("are each eligible by their own tags", () => {
    const instances = ["v2", "v1"].map((id) => ({ id, host: "h", port: 1, tags: [id] }));
    const service = serviceOf({ name: "s", instances }, alive);
    expect([ids(service, ["v2"]), ids(service, ["v1"])]).toEqual([["v2"], ["v1"]]);
  });

  it("are all eligible if they have different check URLs or no port", () => {
    const urls = serviceOf(
      {
        name: "s",
        instances: [
          { checks: [{ type: "http", url: "http://h/a" }] },
          { checks: [{ type: "http", url: "http://h/b" }] },
        ],
      },
      alive,
    );
    expect(ids(urls)).toHaveLength(2);
    const workers = ["a", "b"].map((id) => ({ id, host: "h", checks: [{ type: "ttl", ttlMs: 1_000 }] }));
    expect(ids(serviceOf({ name: "s", instances: workers }, alive))).toHaveLength(2);
  });
});

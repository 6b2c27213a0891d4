import { ManualClock } from "@dister/testing";
import type { Command, Service } from "@dister/types";
import type { Health } from "@dister/types/internal";
import { afterEach, describe, expect, it } from "vitest";
import { LogLines } from "../../../test/log-lines.ts";
import { serviceOf, withState } from "../../../test/service-of.ts";
import { Term } from "../term.ts";
import { TimeLimits } from "./time-limits.ts";

const LIMIT_MS = 10_000;

class Bench {
  readonly clock = new ManualClock();
  readonly lines = new LogLines();
  readonly written: Command[] = [];
  services: Service[] = [];
  fails = 0;

  watch(): TimeLimits {
    const term = new Term(this.clock);
    const watch = new TimeLimits(term, {
      state: { machines: () => [], services: () => this.services },
      gateway: {
        writeAsLeader: async (command) => {
          this.written.push(command);
          if (this.fails-- > 0) throw new Error("no leader");
          return { logId: 1, changed: 0 };
        },
        logClock: { nowMs: () => this.clock.nowMs() + 1_000, untilLoggingMs: () => Number.POSITIVE_INFINITY },
      },
      logger: this.lines.logger,
      waitsForLogTime: () => false,
    });
    stop = () => term.end();
    return watch;
  }

  /** Four instances. The first is passing, and the others have the given health. */
  service(health: Health): Service {
    const instances = [1, 2, 3, 4].map((port) => ({ id: String(port), host: "h", port }));
    const made = serviceOf({ name: "web", instances }, { health: "passing" });
    const limit = health === "silent" && { lastResortUntilMs: this.clock.nowMs() + 1_001 + LIMIT_MS };
    return {
      ...made,
      instances: made.instances.map((one, at) => (at === 0 ? one : withState(one, { health, ...limit }))),
    };
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, 500);
  }
}

let stop = (): void => {};
afterEach(() => stop());

const END: Command = { type: "serviceStatus", changes: [] };

describe("TimeLimits", () => {
  it("the last resort of a silent instance ends after its time limit, with retries", async () => {
    const bench = new Bench();
    bench.services = [bench.service("silent")];
    bench.fails = 2;
    const watch = bench.watch();
    await bench.pass(LIMIT_MS);
    expect(bench.written).toEqual([]);
    await bench.pass(3_000);
    expect(bench.written).toEqual([END, END, END]);
    expect(
      bench.lines.messages.filter((line) => line === "cannot end last resorts or remove instances, retrying"),
    ).toHaveLength(2);
    watch.serviceChanged("web", bench.service("critical"));
    await bench.pass(10_000);
    expect(bench.written).toHaveLength(3);
  });

  it("an unreachable instance has no time limit", async () => {
    const bench = new Bench();
    bench.services = [bench.service("unreachable")];
    bench.watch();
    await bench.pass(10 * LIMIT_MS);
    expect(bench.written).toEqual([]);
  });

  it("instances that are critical for too long are removed, with retries", async () => {
    const bench = new Bench();
    const service = { ...bench.service("critical"), forgetMs: 60_000 };
    const sinceMs = bench.clock.nowMs() + 1_000;
    bench.services = [
      { ...service, instances: service.instances.map((one) => ({ ...one, statusChangedAtMs: sinceMs })) },
    ];
    bench.fails = 1;
    const watch = bench.watch();
    await bench.pass(59_000);
    expect(bench.written).toEqual([]);
    await bench.pass(2_500);
    expect(bench.written).toEqual([END, END]);
    expect(bench.lines.all[0]).toMatchObject([
      ...["warn", "removing instances that were critical for too long"],
      { count: 3, first: ["web/2", "web/3", "web/4"] },
    ]);
    watch.serviceChanged("web", null);
    await bench.pass(60_000);
    expect(bench.written).toHaveLength(2);
  });

  it("an instance that waits for its removal does not make the periodic check read the other instances", async () => {
    const bench = new Bench();
    const passing = bench.service("critical");
    const watch = bench.watch();
    const unreadable: Service = {
      ...passing,
      forgetMs: 60_000,
      get node(): never {
        throw new Error("the list of all instances was read");
      },
    };
    const record = { ...passing, forgetMs: 60_000 };
    const change = { type: "service", logId: 1, name: "web", service: record, previous: record } as const;
    const instance = { ...passing.instances[1]!, statusChangedAtMs: bench.clock.nowMs() + 1_000 };
    watch.serviceChanged("web", unreadable, { ...change, instances: [{ id: "2", instance, previous: null }] });
    await bench.pass(60_500);
    expect(bench.written).toEqual([END]);
    watch.serviceChanged("web", unreadable, {
      ...change,
      instances: [{ id: "2", instance: null, previous: instance }],
    });
    await bench.pass(10_000);
    expect(bench.written).toEqual([END]);
  });

  it("removes an instance without a lease when its mode is no longer kept", async () => {
    const bench = new Bench();
    const kept = { expired: true, mode: "maintenance", modeKeptUntilMs: bench.clock.nowMs() + LIMIT_MS } as const;
    bench.services = [serviceOf({ name: "web", instances: [{ host: "h", port: 1 }] }, kept)];
    bench.watch();
    await bench.pass(LIMIT_MS / 2);
    expect(bench.written).toEqual([]);
    await bench.pass(LIMIT_MS / 2);
    expect(bench.written).toContainEqual(END);
  });

  it("a stopped watch writes nothing", async () => {
    const bench = new Bench();
    bench.services = [bench.service("silent")];
    bench.watch();
    stop();
    await bench.pass(2 * LIMIT_MS);
    expect([bench.written, bench.clock.pending]).toEqual([[], 0]);
  });
});

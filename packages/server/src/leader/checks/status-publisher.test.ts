import { TurnScheduler } from "@dister/model/scheduling";
import { instanceKey } from "@dister/model/services";
import { encodeCommand } from "@dister/store";
import { ManualClock, SeededRng } from "@dister/testing";
import { type Command, LIMITS, type Service, type ServiceInstance, type Status } from "@dister/types";
import type { StatusChange } from "@dister/types/internal";
import { afterEach, describe, expect, it } from "vitest";
import { LogLines } from "../../../test/log-lines.ts";
import { changeOf, serviceOf, withState } from "../../../test/service-of.ts";
import { Instances } from "../../features/health/instances.ts";
import { Term } from "../term.ts";
import { StatusPublisher, WRITE_INSTANCES } from "./status-publisher.ts";

const DAMPING_MS = 5_000;

let stop = (): void => {};
afterEach(() => stop());

/** One service with the written statuses, and a publisher that gets the results of its checks. */
class Bench {
  readonly clock = new ManualClock();
  readonly lines = new LogLines();
  readonly instances = new Instances(this.clock);
  readonly found = new Map<string, Status | null>();
  readonly writes: (readonly StatusChange[])[] = [];
  /** Published status changes and their times. */
  readonly published: { readonly atMs: number; readonly id: string; readonly status: Status | null }[] = [];
  /** Outcome of a write: applied, refused, or applied with an unknown outcome. */
  outcome: () => "applied" | "refused" | "unknown" = () => "applied";
  service: Service;
  publisher: StatusPublisher;

  constructor(ids: readonly string[], found: Partial<ServiceInstance> = {}) {
    const instances = ids.map((id, at) => ({ id, host: "h", port: (at % 65_535) + 1 }));
    this.service = serviceOf({ name: "web", instances }, found);
    this.instances.load([this.service]);
    this.publisher = this.publish();
  }

  /** A new leader with its own pending decisions and the same state. */
  publish(instances = this.instances): StatusPublisher {
    const term = new Term(this.clock);
    const publisher = new StatusPublisher(
      term,
      {
        gateway: { writeAsLeader: (command) => this.#write(command) },
        scheduler: new TurnScheduler(this.clock),
        logger: this.lines.logger,
        instances,
        decide: ({ key }) => {
          const status = this.found.get(key) ?? null;
          return status === null ? null : { status: status === 1 ? "passing" : "critical", output: `output ${status}` };
        },
      },
      DAMPING_MS,
    );
    stop = () => term.end();
    return publisher;
  }

  find(id: string, status: Status | null): void {
    const key = instanceKey({ service: "web", id });
    this.found.set(`${key} 1`, status);
    this.publisher.schedule(key);
  }

  status(id: string): Status | null {
    const { health } = this.service.instances.find((one) => one.id === id)!;
    return health === "unknown" ? null : health === "passing" ? 1 : 0;
  }

  /** Advances the clock in small steps and runs pending writes. */
  pass(ms: number, stepMs = 10): Promise<void> {
    return this.clock.pass(ms, stepMs);
  }

  async #write(command: Command) {
    if (command.type !== "serviceStatus") throw new Error(command.type);
    this.writes.push(command.changes);
    const outcome = this.outcome();
    if (outcome !== "refused") this.#apply(command.changes);
    if (outcome !== "applied") throw new Error("the outcome is not known");
    return { logId: 1, changed: command.changes.length };
  }

  #apply(changes: readonly StatusChange[]): void {
    const byId = new Map(changes.map((change) => [change.id, change]));
    const statusChangedAtMs = this.clock.wallMs();
    const instances = this.service.instances.map((one): ServiceInstance => {
      const change = byId.get(one.id);
      if (change === undefined || change.definedIndex !== one.definedIndex) return one;
      const status = change.status === "critical" ? 0 : 1;
      if (one.health === change.status) return one;
      // An unknown instance counts as critical.
      if (Number(one.health === "passing") !== status)
        this.published.push({ atMs: this.clock.nowMs(), id: one.id, status });
      return withState(one, { health: change.status, statusChangedAtMs, sinceMs: statusChangedAtMs });
    });
    for (const key of this.put({ ...this.service, instances })) this.publisher.schedule(key);
  }

  put(service: Service): Iterable<string> {
    const change = changeOf(this.service, service);
    this.service = service;
    return this.instances.update(change);
  }
}

describe("StatusPublisher", () => {
  it("only changes of the published status are written", async () => {
    const bench = new Bench(["a", "b", "c"], { health: "passing" });
    bench.find("a", 0);
    bench.find("b", 1);
    bench.find("c", null);
    await bench.pass(1_000);
    expect(bench.writes).toEqual([
      [{ service: "web", id: "a", check: "1", definedIndex: 1, status: "critical", output: "output 0" }],
    ]);
  });

  it("simultaneous changes are written together, up to the size of a part", async () => {
    const ids = Array.from({ length: 300 }, (_, n) => `i${n}`);
    const bench = new Bench(ids);
    for (const [nth, id] of ids.entries()) {
      bench.find(id, 1);
      if (nth % 100 === 50) await bench.pass(5, 5);
    }
    await bench.pass(200);
    expect(bench.writes.map(({ length }) => length)).toEqual([WRITE_INSTANCES, 300 - WRITE_INSTANCES]);
  });

  it("a first result is published at once, also after a redefinition", async () => {
    const bench = new Bench(["a"]);
    bench.find("a", 1);
    await bench.pass(30);
    expect(bench.status("a")).toBe(1);
    bench.put({ ...bench.service, definedIndex: 9, instances: [{ ...bench.service.instances[0]!, definedIndex: 9 }] });
    bench.find("a", 0);
    await bench.pass(130);
    expect(bench.writes.at(-1)).toEqual([
      { service: "web", id: "a", check: "1", definedIndex: 9, status: "critical", output: "output 0" },
    ]);
  });

  it("a first result without a status change starts no damping window", async () => {
    const bench = new Bench(["a"]);
    bench.find("a", 0);
    await bench.pass(500);
    expect(bench.status("a")).toBe(0);
    bench.find("a", 1);
    await bench.pass(50);
    expect(bench.status("a")).toBe(1);
    bench.find("a", 0);
    await bench.pass(500);
    expect(bench.status("a")).toBe(1);
  });

  it("a second change of an instance waits for the end of its damping window", async () => {
    const bench = new Bench(["a", "b"]);
    bench.find("a", 1);
    await bench.pass(1_000);
    bench.find("a", 0);
    bench.find("b", 0);
    await bench.pass(DAMPING_MS - 1_100);
    expect([bench.status("a"), bench.status("b")]).toEqual([1, 0]);
    await bench.pass(300);
    expect(bench.status("a")).toBe(0);
  });

  it("a flap that ends within the damping window is not written", async () => {
    const bench = new Bench(["a"]);
    bench.find("a", 1);
    await bench.pass(1_000);
    bench.find("a", 0);
    await bench.pass(1_000);
    bench.find("a", 1);
    await bench.pass(2 * DAMPING_MS);
    expect(bench.writes).toHaveLength(1);
  });

  it("a failed write is repeated and starts no damping window", async () => {
    const bench = new Bench(["a"]);
    let left = 3;
    bench.outcome = () => (left-- > 0 ? "refused" : "applied");
    bench.find("a", 1);
    await bench.pass(1_000);
    expect([bench.writes.length, bench.status("a")]).toEqual([4, 1]);
    expect(bench.lines.messages.filter((line) => line === "cannot replicate a status change, retrying")).toHaveLength(
      3,
    );
  });

  it("a change with an unknown outcome starts a damping window if it was applied", async () => {
    const bench = new Bench(["a"], { health: "passing" });
    bench.outcome = () => "unknown";
    bench.find("a", 0);
    await bench.pass(200);
    bench.outcome = () => "applied";
    bench.find("a", 1);
    await bench.pass(DAMPING_MS - 400);
    expect(bench.published.map(({ status }) => status)).toEqual([0]);
    await bench.pass(400);
    expect(bench.published.map(({ status }) => status)).toEqual([0, 1]);
  });

  it.each([
    ["equal to that of the previous leader", 0],
    ["an hour ahead", 3_600_000],
    ["an hour behind", -3_600_000],
  ])("the damping window continues on a new leader with a wall clock %s", async (_what, byMs) => {
    const bench = new Bench(["a"]);
    bench.find("a", 1);
    await bench.pass(1_000);
    stop();
    bench.clock.jumpWall(byMs);
    bench.publisher = bench.publish();
    bench.find("a", 0);
    await bench.pass(DAMPING_MS - 1_200);
    expect(bench.status("a")).toBe(1);
    await bench.pass(500);
    expect(bench.status("a")).toBe(0);
  });

  it("after a restart, the damping window follows the wall clock and never exceeds its full length", async () => {
    const bench = new Bench(["a"]);
    bench.find("a", 1);
    await bench.pass(2_000);
    stop();
    for (const [jumpMs, heldMs] of [
      [0, DAMPING_MS - 2_000],
      [-3_600_000, DAMPING_MS],
    ] as const) {
      bench.clock.jumpWall(jumpMs);
      const restarted = new Instances(bench.clock);
      restarted.load([bench.service]);
      expect(restarted.get("web/a")!.changedMs + DAMPING_MS - bench.clock.nowMs()).toBeCloseTo(heldMs, -2);
    }
  });

  it("changes beyond the maximum of one write are published in several writes", { tags: "slow" }, async () => {
    const ids = Array.from({ length: LIMITS.serviceInstancesMax + 2_500 }, (_, n) => `i${n}`);
    const bench = new Bench(ids.slice(0, LIMITS.serviceInstancesMax));
    const all = ids.slice(0, LIMITS.serviceInstancesMax);
    const more = serviceOf({
      name: "more",
      instances: ids.slice(LIMITS.serviceInstancesMax).map((id) => ({ id, host: "h", port: 1 })),
    });
    bench.instances.update(changeOf(null, more));
    for (const id of all) bench.find(id, 1);
    for (const { id } of more.instances) {
      bench.found.set(`more/${id} 1`, 0);
      bench.publisher.schedule(instanceKey({ service: "more", id }));
    }
    await bench.pass(1_000, 10);
    expect(Math.max(...bench.writes.map(({ length }) => length))).toBeLessThanOrEqual(WRITE_INSTANCES);
    expect(new Set(bench.writes.flat().map(({ service, id }) => `${service}/${id}`)).size).toBe(ids.length);
    expect(bench.published).toHaveLength(all.length);
  });

  it("the largest write fits an entry, even with the longest names", () => {
    const change = {
      service: "s".repeat(128),
      id: "字".repeat(LIMITS.instanceIdCharsMax),
      definedIndex: 2 ** 40,
      check: "字".repeat(LIMITS.instanceIdCharsMax),
      status: "passing" as const,
      output: "字".repeat(LIMITS.checkOutputCharsMax),
    };
    const command: Command = {
      type: "serviceStatus",
      changes: Array.from({ length: WRITE_INSTANCES * LIMITS.instanceChecksMax }, () => change),
    };
    const bytes = encodeCommand({ requestId: "r".repeat(128), timeMs: 1_700_000_000_000, wallMs: 0, command });
    expect(bytes.length).toBeLessThan(LIMITS.entryPayloadBytesMax);
  });

  it("a stopped publisher writes nothing and has no timer", async () => {
    const bench = new Bench(["a"]);
    bench.find("a", 1);
    stop();
    bench.find("a", 0);
    await bench.pass(1_000);
    expect([bench.writes, bench.clock.pending]).toEqual([[], 0]);
  });

  it("decisions about removed instances are dropped", async () => {
    const bench = new Bench(["a"]);
    bench.find("a", 1);
    bench.instances.update(changeOf(bench.service, null));
    await bench.pass(1_000);
    expect([bench.writes, bench.clock.pending]).toEqual([[], 0]);
  });
});

describe("log lines of StatusPublisher", () => {
  const changes = (bench: Bench) => bench.lines.all.filter(([, message]) => message === "instance changed");

  it("each published change is logged once with its reason, even after several writes", async () => {
    const bench = new Bench(["a"]);
    let left = 2;
    bench.outcome = () => (left-- > 0 ? "refused" : "unknown");
    bench.find("a", 0);
    await bench.pass(1_000);
    expect(changes(bench)).toEqual([
      ["info", "instance changed", { service: "web", instance: "a", health: "critical", output: "output 0" }],
    ]);
  });

  it("a change that was never published is not logged", async () => {
    const bench = new Bench(["a"], { health: "passing" });
    bench.outcome = () => "refused";
    bench.find("a", 0);
    await bench.pass(500);
    bench.find("a", 1);
    bench.outcome = () => "applied";
    await bench.pass(500);
    expect(changes(bench)).toEqual([]);
    bench.find("a", 0);
    await bench.pass(500);
    expect(changes(bench)).toHaveLength(1);
  });
});

describe("StatusPublisher during an hour of random flapping, failed writes, leader changes, and clock changes", () => {
  it.each([1, 2, 3])(
    "each damping window has at most one change per instance, and the final status is published (seed %i)",
    async (seed) => {
      const rng = new SeededRng(seed);
      const ids = ["a", "b", "c", "d", "e"];
      const bench = new Bench(ids);
      bench.outcome = () => {
        const drawn = rng.next();
        return drawn < 0.1 ? "refused" : drawn < 0.2 ? "unknown" : "applied";
      };
      for (let passed = 0; passed < 3_600_000; passed += 200) {
        // Some instances flap constantly, others rarely.
        ids.forEach((id, at) => {
          if (rng.next() < 0.3 / 4 ** at) bench.find(id, rng.next() < 0.5 ? 0 : 1);
        });
        if (rng.next() < 0.002) bench.clock.jumpWall((rng.next() - 0.5) * 100_000);
        if (rng.next() < 0.005) {
          stop();
          bench.publisher = bench.publish();
          for (const id of ids) bench.publisher.schedule(instanceKey({ service: "web", id }));
        }
        await bench.pass(200, 100);
      }
      bench.outcome = () => "applied";
      await bench.pass(2 * DAMPING_MS);
      for (const id of ids) {
        const times = bench.published.filter((one) => one.id === id).map(({ atMs }) => atMs);
        const gaps = times.slice(1).map((atMs, nth) => atMs - times[nth]!);
        expect(times.length).toBeGreaterThan(1);
        expect(Math.min(...gaps)).toBeGreaterThanOrEqual(DAMPING_MS);
        expect(bench.status(id)).toBe(bench.found.get(`web/${id} 1`));
      }
    },
  );
});

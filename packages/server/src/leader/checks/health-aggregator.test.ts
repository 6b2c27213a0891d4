import { TurnScheduler } from "@dister/model/scheduling";
import { ManualClock } from "@dister/testing";
import type { Command, NodeId, Service, Status } from "@dister/types";
import type { Health, StatusChange } from "@dister/types/internal";
import { afterEach, describe, expect, it } from "vitest";
import { LogLines } from "../../../test/log-lines.ts";
import { changeOf, serviceOf, withState } from "../../../test/service-of.ts";
import { Instances } from "../../features/health/instances.ts";
import { Term } from "../term.ts";
import { HealthAggregator } from "./health-aggregator.ts";
import type { ObserverReport } from "./observer-reports.ts";

let stop = (): void => {};
afterEach(() => stop());

/** A leader with three observers and one service whose instances are passing. */
class Bench {
  readonly clock = new ManualClock();
  readonly lines = new LogLines();
  readonly instances = new Instances(this.clock);
  readonly writes: (readonly StatusChange[])[] = [];
  readonly own = new Map<string, ObserverReport>();
  observers: NodeId[] = ["A", "B", "C"];
  readonly silentMs = new Map<NodeId, number>();
  service: Service;
  aggregator: HealthAggregator;

  constructor(ids: readonly string[] = ["1", "2"]) {
    const instances = ids.map((id) => ({ id, host: "h", port: 1 }));
    this.service = serviceOf({ name: "web", instances }, { health: "passing" });
    this.instances.load([this.service]);
    this.aggregator = this.lead();
  }

  lead(): HealthAggregator {
    const term = new Term(this.clock);
    const aggregator = new HealthAggregator(
      term,
      {
        self: "A",
        state: { machines: () => [], services: () => [this.service], service: () => this.service },
        gateway: {
          writeAsLeader: (command) => this.#write(command),
          caughtUp: async () => {},
          logClock: { nowMs: () => this.clock.nowMs(), untilLoggingMs: () => Number.POSITIVE_INFINITY },
        },
        waitsForLogTime: () => false,
        presence: { heardMs: () => undefined },
        scheduler: new TurnScheduler(this.clock),
        logger: this.lines.logger,
        instances: this.instances,
        checker: { vote: (key) => this.own.get(key) },
        observersOf: () => this.observers,
        peers: () => this.observers.map((id) => ({ id, silentMs: this.silentMs.get(id) ?? 0 })),
      },
      { dampingMs: 5_000 },
    );
    stop = () => term.end();
    return aggregator;
  }

  vote(id: string, status: Status | null, output = "refused"): ObserverReport {
    return { key: `web/${id} 1`, definedIndex: 1, status, output, latencyMs: null, checks: 1 };
  }

  checkHere(id: string, status: Status): void {
    this.own.set(`web/${id} 1`, this.vote(id, status));
    this.aggregator.schedule(`web/${id} 1`);
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, 20);
  }

  async #write(command: Command) {
    if (command.type !== "serviceStatus") throw new Error(command.type);
    this.writes.push(command.changes);
    const instances = this.service.instances.map((one) => {
      const change = command.changes.find(({ id }) => id === one.id);
      return change === undefined
        ? one
        : withState(one, { health: change.status, statusChangedAtMs: this.clock.wallMs() });
    });
    const change = changeOf(this.service, { ...this.service, instances });
    this.service = { ...this.service, instances };
    for (const key of this.instances.update(change)) this.aggregator.schedule(key);
    return { requestId: "r", logId: 1, changed: command.changes.length };
  }
}

const dead = (id: string): StatusChange[] => [
  { service: "web", id, check: "1", definedIndex: 1, status: "critical", output: expect.any(String) },
];

describe("HealthAggregator with three observers", () => {
  it("a result of only one observer is not published, even if it is the leader", async () => {
    const bench = new Bench();
    bench.checkHere("1", 0);
    bench.aggregator.record("B", [bench.vote("1", 1)]);
    await bench.pass(10_000);
    expect(bench.writes).toEqual([]);
  });

  it("a result of two observers is published and logged with their number", async () => {
    const bench = new Bench();
    bench.checkHere("1", 0);
    bench.aggregator.record("C", [bench.vote("1", 0, "timed out")]);
    await bench.pass(200);
    expect(bench.writes).toEqual([dead("1")]);
    expect(bench.lines.all).toContainEqual([
      "info",
      "instance changed",
      { service: "web", instance: "1", health: "critical", output: "refused (critical for 2 of 3)" },
    ]);
  });

  it("the leader requests all reports only at the first contact with an observer", () => {
    const bench = new Bench();
    expect(bench.aggregator.record("B", [])).toBe(true);
    expect(bench.aggregator.record("B", [])).toBe(false);
    expect(bench.aggregator.record("C", [])).toBe(true);
  });

  it("the reports of a silent observer are dropped, and all are requested when it returns", async () => {
    const bench = new Bench();
    bench.aggregator.record("B", [bench.vote("1", 0)]);
    bench.aggregator.record("C", []);
    for (let nth = 0; nth < 5; nth++) {
      await bench.pass(2_000);
      bench.aggregator.record("C", []);
    }
    // The report of B may be outdated, and A alone is no majority.
    bench.checkHere("1", 0);
    await bench.pass(1_000);
    expect(bench.writes).toEqual([]);
    expect(bench.aggregator.record("C", [])).toBe(false);
    expect(bench.aggregator.record("B", [])).toBe(true);
    bench.aggregator.record("B", [bench.vote("1", 0)]);
    await bench.pass(200);
    expect(bench.writes).toEqual([dead("1")]);
  });

  it("empty reports keep the previous ones of an observer valid", async () => {
    const bench = new Bench();
    bench.aggregator.record("B", [bench.vote("1", 0)]);
    for (let nth = 0; nth < 20; nth++) {
      await bench.pass(2_000);
      bench.aggregator.record("B", []);
    }
    bench.checkHere("1", 0);
    await bench.pass(200);
    expect(bench.writes).toEqual([dead("1")]);
  });

  it("a new leader publishes nothing before a majority has reported", async () => {
    const bench = new Bench();
    bench.aggregator.record("B", [bench.vote("1", 0)]);
    stop();
    bench.aggregator = bench.lead();
    bench.checkHere("1", 0);
    await bench.pass(10_000);
    expect(bench.writes).toEqual([]);
    bench.aggregator.record("B", [bench.vote("1", 0)]);
    await bench.pass(200);
    expect(bench.writes).toEqual([dead("1")]);
  });

  it("a result is published at once when fewer observers turn it into a majority", async () => {
    const bench = new Bench();
    bench.checkHere("1", 0);
    await bench.pass(1_000);
    expect(bench.writes).toEqual([]);
    bench.observers = ["A"];
    bench.aggregator.assignmentChanged("web/1 1");
    await bench.pass(200);
    expect(bench.writes).toEqual([dead("1")]);
  });

  it("reports from before a reassignment are not counted", async () => {
    const bench = new Bench();
    bench.aggregator.record("C", [bench.vote("1", 0)]);
    for (const observers of [
      ["A", "B", "D"],
      ["A", "B", "C"],
    ]) {
      bench.observers = observers;
      bench.aggregator.assignmentChanged("web/1 1");
    }
    bench.checkHere("1", 0);
    await bench.pass(1_000);
    expect(bench.writes).toEqual([]);
  });

  it("a late report of a former observer is not counted when it observes again", async () => {
    const bench = new Bench();
    bench.observers = ["A", "B", "D"];
    bench.aggregator.record("C", [bench.vote("1", 0)]);
    bench.observers = ["A", "B", "C"];
    bench.aggregator.assignmentChanged("web/1 1");
    bench.checkHere("1", 0);
    await bench.pass(1_000);
    expect(bench.writes).toEqual([]);
  });

  it("observers that are down do not vote, and vote again when they return", async () => {
    const bench = new Bench(["1"]);
    bench.checkHere("1", 0);
    bench.aggregator.record("B", [bench.vote("1", 1)]);
    bench.silentMs.set("C", 6_001);
    await bench.pass(2_200);
    expect(bench.writes).toEqual([]);
    bench.silentMs.set("B", 6_001);
    await bench.pass(2_000);
    expect(bench.writes).toEqual([dead("1")]);
    await bench.pass(6_000);
    bench.aggregator.record("B", [bench.vote("1", 1)]);
    bench.silentMs.delete("B");
    await bench.pass(2_200);
    expect(bench.service.instances[0]!.health).toBe("passing");
  });

  it("a stopped aggregator writes nothing", async () => {
    const bench = new Bench();
    bench.checkHere("1", 0);
    bench.aggregator.record("B", [bench.vote("1", 0)]);
    stop();
    await bench.pass(1_000);
    expect([bench.writes, bench.clock.pending]).toEqual([[], 0]);
  });
});

describe("HealthAggregator with another member that checks loopback addresses", () => {
  it("the result of the checking member is published", async () => {
    const bench = new Bench();
    bench.observers = ["B"];
    bench.aggregator.record("B", [bench.vote("1", 0, "timed out after 100 ms")]);
    await bench.pass(200);
    expect(bench.writes).toEqual([dead("1")]);
  });

  it("instances are critical while the checking member is down", async () => {
    const bench = new Bench(["1"]);
    bench.observers = ["B"];
    bench.aggregator.record("B", [bench.vote("1", 1)]);
    await bench.pass(4_000);
    expect(bench.writes).toEqual([]);
    bench.silentMs.set("B", 6_001);
    await bench.pass(5_000);
    expect(bench.writes).toEqual([dead("1")]);
    bench.silentMs.delete("B");
    bench.aggregator.record("B", [bench.vote("1", 1)]);
    await bench.pass(6_000);
    expect(bench.service.instances[0]!.health).toBe("passing");
  });

  it("instances are critical after the removal of the checking member", async () => {
    const bench = new Bench(["1"]);
    bench.observers = [];
    bench.aggregator.assignmentChanged("web/1 1");
    await bench.pass(200);
    expect(bench.writes).toEqual([dead("1")]);
  });
});

describe("HealthAggregator with a critical instance", () => {
  const reachable = (id: string): StatusChange[] => dead(id).map((change) => ({ ...change, reachable: true }));

  it.each([
    ["it answers all of them", [true, true, true], reachable("1")],
    ["it answers two", [true, true, false], reachable("1")],
    ["it answers one", [true, false, false], dead("1")],
  ])(
    "a majority of the observers decides whether a critical instance is reachable: %s",
    async (_what, answers, written) => {
      const bench = new Bench();
      for (const [at, answered] of answers.entries()) {
        bench.aggregator.record(bench.observers[at]!, [
          { ...bench.vote("1", 0), cause: answered ? "answered" : "noAnswer" },
        ]);
      }
      await bench.pass(200);
      expect(bench.writes).toEqual([written]);
    },
  );

  it("an unreachable instance that starts to refuse is published once", async () => {
    const bench = new Bench(["1"]);
    bench.observers = ["B"];
    const put = (health: Health): void => {
      bench.service = {
        ...bench.service,
        instances: bench.service.instances.map((one) => withState(one, { health })),
      };
      bench.instances.load([bench.service]);
    };
    put("unreachable");
    bench.aggregator.record("B", [{ ...bench.vote("1", 0), cause: "answered" }]);
    await bench.pass(100);
    expect(bench.writes[0]).toEqual(reachable("1"));
    put("critical");
    const { length } = bench.writes;
    await bench.pass(10_000);
    expect(bench.writes).toHaveLength(length);
  });
});

it("a warning needs a majority of observers with a warning or a failure", async () => {
  const bench = new Bench();
  bench.checkHere("1", 1);
  bench.aggregator.record("B", [{ ...bench.vote("1", 1), warning: true }]);
  await bench.pass(100);
  expect(bench.writes).toEqual([]);
  bench.aggregator.record("C", [bench.vote("1", 0)]);
  await bench.pass(100);
  expect(bench.writes[0]).toEqual([{ ...dead("1")[0], status: "warning" }]);
});

it("an agent is asked for all its results until it has sent them, also if a change came first, and again after a silence", async () => {
  const bench = new Bench();
  const { aggregator } = bench;
  const isAsked = (): boolean => aggregator.incomplete(["B"]).length > 0;
  aggregator.recordOfAgent({ agent: "B", votes: [bench.vote("1", 1)], isAll: false });
  expect(isAsked()).toBe(true);
  aggregator.recordOfAgent({ agent: "B", votes: [bench.vote("1", 1), bench.vote("2", 1)], isAll: true });
  expect(isAsked()).toBe(false);
  await bench.pass(10_000);
  expect(isAsked()).toBe(true);
});

import { isAvailable } from "@dister/model";
import type { Command, InstanceMode, ServiceConfig } from "@dister/types/internal";
import { describe, expect } from "vitest";
import type { Store } from "../src/index.ts";
import { check, type EntryMaker, result, someNode, someService } from "./check.ts";

/** A service `s` with its history, one entry per step. */
class Scenario {
  readonly #store: Store;
  readonly #make: EntryMaker;
  readonly #startMs: number;
  readonly #settings: Pick<ServiceConfig, "protect">;

  constructor(store: Store, make: EntryMaker, settings: Pick<ServiceConfig, "protect"> = {}) {
    this.#store = store;
    this.#make = make;
    this.#startMs = make.timeMs;
    this.#settings = settings;
  }

  /** Seconds since the start of the scenario. */
  at(seconds: number): this {
    this.#make.timeMs = this.#startMs + seconds * 1_000;
    return this;
  }

  /** Registers instances 1, 2, …, all passing. */
  async start(count: number): Promise<void> {
    const ports = Array.from({ length: count }, (_, at) => at + 1);
    await this.#apply({ type: "serviceSet", services: [{ ...someService("s", ports), ...this.#settings }] });
    await this.recover(...ports);
  }

  async fail(...ids: number[]): Promise<void> {
    await this.#found(ids, 0);
  }

  /** Like `fail`, but the hosts refuse connections. */
  async refuse(...ids: number[]): Promise<void> {
    await this.#found(ids, 0, true);
  }

  async recover(...ids: number[]): Promise<void> {
    await this.#found(ids, 1);
  }

  async resetChecks(...ids: number[]): Promise<void> {
    await this.#found(ids, null);
  }

  /** A command without changes. */
  async timePasses(): Promise<void> {
    await this.#found([], 0);
  }

  async set(mode: InstanceMode, ...ids: number[]): Promise<void> {
    await this.#apply({ type: "instanceMode", changes: ids.map((id) => ({ service: "s", id: `${id}`, mode })) });
  }

  async remove(...ids: number[]): Promise<void> {
    await this.#apply({ type: "instanceDelete", instances: ids.map((id) => ({ service: "s", id: `${id}` })) });
  }

  /** Registers instances with these numbers, optionally with another host. */
  async register(ids: number[], host = "127.0.0.1"): Promise<void> {
    const node = ids.map((id) => ({ ...someNode(id), host }));
    await this.#apply({ type: "instanceSet", services: [{ name: "s", type: "tcp", node }] });
  }

  /** Registers the complete service again with these settings. */
  async settings(settings: Pick<ServiceConfig, "protect">): Promise<void> {
    const ports = this.#store.service("s")!.node.map(({ id }) => Number(id));
    await this.#apply({ type: "serviceSet", services: [{ ...someService("s", ports), ...settings }] });
  }

  /** @param since - second of the scenario at which protection started, null for none. */
  expectState(expected: { served: number[]; retained: number[]; since: number | null }, when: string): void {
    const { node, protectedMs } = this.#store.service("s")!;
    const numbers = (some: typeof node) => some.map(({ id }) => Number(id));
    const served = numbers(node.filter(isAvailable));
    const retained = numbers(node.filter((instance) => instance.retained));
    const since = protectedMs === 0 ? null : (protectedMs - this.#startMs) / 1_000;
    expect({ served, retained, since }, when).toEqual(expected);
  }

  async #found(ids: readonly number[], status: 0 | 1 | null, isReachable = false): Promise<void> {
    const instances = new Map(this.#store.service("s")?.node.map((instance) => [instance.id, instance]));
    const changes = ids.map((id) => {
      const definedIndex = instances.get(`${id}`)?.definedIndex ?? 0;
      const change = { service: "s", id: `${id}`, definedIndex, ...result(status) };
      return isReachable ? { ...change, reachable: true as const } : change;
    });
    await this.#apply({ type: "serviceStatus", changes });
  }

  async #apply(command: Command): Promise<void> {
    const [outcome] = await this.#store.apply([this.#make.command(command)]);
    expect(outcome!.error, "rejection").toBeUndefined();
  }
}

const ALL_OF_4 = [1, 2, 3, 4];

function scenarioTest(settings?: Pick<ServiceConfig, "protect">) {
  return (name: string, run: (scenario: Scenario) => Promise<void>) =>
    check(name, async (store, make) => run(new Scenario(store, make, settings)));
}

describe("start of protection", () => {
  const testScenario = scenarioTest();

  testScenario("protection: three of four instances that fail within the window are retained", async (scenario) => {
    await scenario.start(4);
    await scenario.at(10).fail(1);
    await scenario.at(20).fail(2);
    scenario.expectState({ served: [3, 4], retained: [], since: null }, "exactly half");
    await scenario.at(30).fail(3);
    scenario.expectState({ served: ALL_OF_4, retained: [1, 2, 3], since: 30 }, "more than half");
    await scenario.at(40).fail(4);
    scenario.expectState({ served: ALL_OF_4, retained: ALL_OF_4, since: 30 }, "all");
  });

  testScenario("protection: starts when three of four instances fail exactly one window apart", async (scenario) => {
    await scenario.start(4);
    await scenario.at(10).fail(1);
    await scenario.at(70).fail(2, 3);
    scenario.expectState({ served: ALL_OF_4, retained: [1, 2, 3], since: 70 }, "60 s later");
  });

  testScenario(
    "protection: a slow decay over more than the window does not start it before the last instance fails",
    async (scenario) => {
      await scenario.start(4);
      await scenario.at(10).fail(1);
      await scenario.at(71).fail(2);
      await scenario.at(132).fail(3);
      scenario.expectState({ served: [4], retained: [], since: null }, "three of four");
      await scenario.at(193).fail(4);
      scenario.expectState({ served: [4], retained: [4], since: 193 }, "the last instance");
    },
  );

  testScenario("protection: reachable critical instances neither start it nor are retained", async (scenario) => {
    await scenario.start(4);
    await scenario.at(10).refuse(1, 2, 3);
    scenario.expectState({ served: [4], retained: [], since: null }, "three of four refuse connections");
    await scenario.at(11).refuse(4);
    scenario.expectState({ served: [], retained: [], since: null }, "all four");
    await scenario.at(20).recover(...ALL_OF_4);
    await scenario.at(21).refuse(1);
    await scenario.at(22).fail(2, 3);
    scenario.expectState(
      { served: [2, 3, 4], retained: [2, 3], since: 22 },
      "two of the three that did not refuse connections",
    );
  });

  testScenario("protection: a service with two instances is never protected", async (scenario) => {
    await scenario.start(2);
    await scenario.at(10).fail(1);
    scenario.expectState({ served: [2], retained: [], since: null }, "one");
    await scenario.at(11).fail(2);
    scenario.expectState({ served: [], retained: [], since: null }, "both");
  });

  testScenario("protection: an instance that never passed does not count as failed", async (scenario) => {
    await scenario.start(3);
    await scenario.register([4, 5, 6, 7]);
    await scenario.at(10).fail(4, 5, 6, 7);
    await scenario.at(11).fail(1);
    scenario.expectState({ served: [2, 3], retained: [], since: null }, "one of three instances in use");
    await scenario.at(12).fail(2);
    scenario.expectState({ served: [1, 2, 3], retained: [1, 2], since: 12 }, "two of three");
  });

  testScenario("protection: draining instances and those in maintenance do not count", async (scenario) => {
    await scenario.start(5);
    await scenario.at(1).set("maintenance", 1, 2, 3);
    await scenario.at(10).fail(1, 2, 3);
    scenario.expectState({ served: [4, 5], retained: [], since: null }, "during maintenance");
    await scenario.at(20).set("active", 1, 2, 3);
    scenario.expectState({ served: [4, 5], retained: [], since: null }, "active again and still critical");
    await scenario.at(21).set("draining", 5);
    await scenario.at(22).fail(4);
    scenario.expectState({ served: [4], retained: [4], since: 22 }, "the last instance in use");
  });

  const percent = scenarioTest({ protect: { percent: "29", window: "5000" } });
  percent("protection: starts above the exact percentage, within the configured window", async (scenario) => {
    await scenario.start(100);
    const first = Array.from({ length: 29 }, (_, at) => at + 1);
    await scenario.at(10).fail(...first);
    scenario.expectState(
      { served: Array.from({ length: 71 }, (_, at) => at + 30), retained: [], since: null },
      "29 of 100",
    );
    await scenario.at(16).fail(30);
    scenario.expectState(
      { served: Array.from({ length: 70 }, (_, at) => at + 31), retained: [], since: null },
      "one more after the window",
    );
    await scenario.at(17).recover(30);
    await scenario.at(18).recover(1);
    await scenario.at(18).fail(30, 31, 32, 33, 34, 35, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51);
    const retained = Array.from({ length: 22 }, (_, at) => at + 30);
    const served = [1, ...Array.from({ length: 71 }, (_, at) => at + 30)];
    scenario.expectState({ served, retained, since: 18 }, "22 of 72 instances in use");
  });

  const off = scenarioTest({ protect: "off" });
  off("protection: does not start if it is off", async (scenario) => {
    await scenario.start(4);
    await scenario.at(10).fail(1, 2, 3);
    scenario.expectState({ served: [4], retained: [], since: null }, "three of four");
    await scenario.at(11).settings({});
    scenario.expectState({ served: ALL_OF_4, retained: [1, 2, 3], since: 11 }, "after it is enabled");
  });
});

describe("during protection", () => {
  const testScenario = scenarioTest();

  testScenario("protection: registering new or existing instances does not change it", async (scenario) => {
    await scenario.start(4);
    await scenario.at(10).fail(1, 2, 3);
    await scenario.at(20).register([1]);
    scenario.expectState({ served: ALL_OF_4, retained: [1, 2, 3], since: 10 }, "one registered again");
    await scenario.at(30).register([5, 6]);
    await scenario.at(31).fail(5, 6);
    scenario.expectState({ served: ALL_OF_4, retained: [1, 2, 3], since: 10 }, "two instances that never passed");
    await scenario.at(40).settings({});
    scenario.expectState({ served: ALL_OF_4, retained: [1, 2, 3], since: 10 }, "all registered again");
  });

  testScenario(
    "protection: an instance with a changed definition remains in use until its first check result",
    async (scenario) => {
      await scenario.start(5);
      await scenario.at(10).fail(1, 2, 3, 4);
      await scenario.at(20).register([1], "10.0.0.1");
      scenario.expectState({ served: [1, 2, 3, 4, 5], retained: [1, 2, 3, 4], since: 10 }, "one of five");
      await scenario.at(21).refuse(1);
      scenario.expectState(
        { served: [2, 3, 4, 5], retained: [2, 3, 4], since: 10 },
        "its new address refuses connections",
      );
    },
  );

  testScenario("protection: ends for instances that become reachable but remain critical", async (scenario) => {
    await scenario.start(5);
    await scenario.at(10).fail(1, 2, 3, 4);
    await scenario.at(20).refuse(1, 2);
    scenario.expectState({ served: [3, 4, 5], retained: [3, 4], since: 10 }, "two of four");
    await scenario.at(21).refuse(3);
    scenario.expectState({ served: [5], retained: [], since: null }, "one of two remaining instances is unreachable");
  });

  testScenario(
    "protection: a draining instance is not in use, and is retained again when it is active",
    async (scenario) => {
      await scenario.start(5);
      await scenario.at(10).fail(1, 2, 3, 4);
      await scenario.at(20).set("draining", 1);
      scenario.expectState({ served: [2, 3, 4, 5], retained: [2, 3, 4], since: 10 }, "drained");
      await scenario.at(21).set("active", 1);
      scenario.expectState({ served: [1, 2, 3, 4, 5], retained: [1, 2, 3, 4], since: 10 }, "active again");
    },
  );

  testScenario("protection: an instance that failed before the window is not retained", async (scenario) => {
    await scenario.start(5);
    await scenario.at(10).fail(1);
    await scenario.at(100).fail(2, 3, 4);
    scenario.expectState({ served: [2, 3, 4, 5], retained: [2, 3, 4], since: 100 }, "three of four");
    await scenario.at(1_000).fail(5);
    scenario.expectState(
      { served: [2, 3, 4, 5], retained: [2, 3, 4, 5], since: 100 },
      "much later, with no instance passing",
    );
  });

  testScenario("protection: changed settings apply immediately", async (scenario) => {
    await scenario.start(5);
    await scenario.at(10).fail(1);
    await scenario.at(20).fail(2, 3);
    scenario.expectState({ served: [1, 2, 3, 4, 5], retained: [1, 2, 3], since: 20 }, "started");
    await scenario.at(21).settings({ protect: { window: "5000", percent: "40" } });
    scenario.expectState(
      { served: [2, 3, 4, 5], retained: [2, 3], since: 20 },
      "a shorter window and a lower percentage",
    );
    await scenario.at(22).settings({ protect: { percent: "60" } });
    scenario.expectState({ served: [4, 5], retained: [], since: null }, "three of five are not more than 60 percent");
    await scenario.at(23).settings({ protect: { percent: "1" } });
    scenario.expectState({ served: [4, 5], retained: [], since: null }, "earlier failures no longer count");
  });
});

describe("ends", () => {
  const testScenario = scenarioTest();

  testScenario(
    "protection: ends when enough instances have recovered, and the others become unavailable",
    async (scenario) => {
      await scenario.start(4);
      await scenario.at(10).fail(1, 2, 3);
      await scenario.at(20).recover(1);
      scenario.expectState({ served: [1, 4], retained: [], since: null }, "half");
      await scenario.at(21).fail(1);
      scenario.expectState({ served: [4], retained: [], since: null }, "one of two fails");
      await scenario.at(22).fail(4);
      scenario.expectState(
        { served: [1, 4], retained: [1, 4], since: 22 },
        "protection starts again for later failures",
      );
    },
  );

  testScenario(
    "protection: ends after its limit if some instances are passing, also by a command without changes",
    async (scenario) => {
      await scenario.start(4);
      await scenario.at(10).fail(1, 2, 3);
      await scenario.at(310).timePasses();
      scenario.expectState({ served: ALL_OF_4, retained: [1, 2, 3], since: 10 }, "at the limit");
      await scenario.at(311).timePasses();
      scenario.expectState({ served: [4], retained: [], since: null }, "after the limit");
      await scenario.at(312).timePasses();
      scenario.expectState({ served: [4], retained: [], since: null }, "earlier failures do not start it again");
      await scenario.at(313).fail(4);
      scenario.expectState({ served: [4], retained: [4], since: 313 }, "the last instance fails");
    },
  );

  testScenario("protection: does not end by its limit if no instance is passing", async (scenario) => {
    await scenario.start(4);
    await scenario.at(10).fail(...ALL_OF_4);
    await scenario.at(10_000).timePasses();
    scenario.expectState({ served: ALL_OF_4, retained: ALL_OF_4, since: 10 }, "no instance passing");
    await scenario.at(10_001).recover(2);
    scenario.expectState(
      { served: ALL_OF_4, retained: [1, 3, 4], since: 10 },
      "one recent recovery: the other instances are checked next",
    );
    await scenario.at(10_060).timePasses();
    scenario.expectState({ served: ALL_OF_4, retained: [1, 3, 4], since: 10 }, "passing for less than a window");
    await scenario.at(10_061).timePasses();
    scenario.expectState({ served: [2], retained: [], since: null }, "passing for a window");
  });

  testScenario("protection: ends when enough instances have recovered, also after its limit", async (scenario) => {
    await scenario.start(4);
    await scenario.at(10).fail(...ALL_OF_4);
    await scenario.at(400).recover(1);
    await scenario.at(401).recover(2);
    scenario.expectState({ served: [1, 2], retained: [], since: null }, "half");
  });

  testScenario("protection: ends when it is disabled, and when too few instances remain", async (scenario) => {
    await scenario.start(4);
    await scenario.at(10).fail(1, 2, 3);
    await scenario.at(11).settings({ protect: "off" });
    scenario.expectState({ served: [4], retained: [], since: null }, "off");
    await scenario.at(12).settings({});
    await scenario.at(13).recover(1, 2, 3);
    await scenario.at(14).fail(1, 2, 3);
    await scenario.at(15).remove(1);
    scenario.expectState({ served: [2, 3, 4], retained: [2, 3], since: 14 }, "three remain");
    await scenario.at(16).remove(2);
    scenario.expectState({ served: [4], retained: [], since: null }, "two remain");
  });

  testScenario("protection: ends when the failed instances are removed or in maintenance", async (scenario) => {
    await scenario.start(5);
    await scenario.at(10).fail(1, 2, 3);
    await scenario.at(11).remove(1);
    scenario.expectState({ served: [4, 5], retained: [], since: null }, "two of four");
    await scenario.at(20).recover(2, 3);
    await scenario.at(21).fail(2, 3, 4);
    await scenario.at(22).set("maintenance", 2, 3);
    scenario.expectState({ served: [5], retained: [], since: null }, "one of two instances in use");
  });

  testScenario("protection: ends when the check results are reset", async (scenario) => {
    await scenario.start(3);
    await scenario.at(10).fail(1, 2, 3);
    await scenario.at(11).resetChecks(1, 2, 3);
    scenario.expectState({ served: [], retained: [], since: null }, "all unchecked");
  });
});

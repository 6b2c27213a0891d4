import { TurnScheduler } from "@dister/model/scheduling";
import { SeededRng } from "@dister/testing";
import { eventually, SteadyClock } from "@dister/testing/internal";
import { type Command, type CommandOutcome, NO_LOGGER, type Service, STATUS } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { systemClock } from "@dister/types/system";
import { afterEach, describe, expect, it } from "vitest";
import { CheckingMember } from "../../../test/checking-member.ts";
import { OneService } from "../../../test/one-service.ts";
import { peersOver } from "../../../test/peers-over.ts";
import { serviceOf, withState } from "../../../test/service-of.ts";
import type { HealthOptions } from "./health-monitor.ts";

/** A service with one instance that counts as passing, on a loopback port without a listener. */
function passingService(): Service {
  const instances = [
    { id: "a", host: "127.0.0.1", port: 1, checks: [{ type: "tcp", intervalMs: 100, timeoutMs: 100, fall: 1 }] },
  ];
  return serviceOf({ name: "gone", instances }, { health: "passing", definedIndex: 5 });
}

let stop = (): void => {};
afterEach(() => stop());

/** One service and its monitor. */
class Bench extends OneService {
  readonly written: Command[] = [];

  /** Applies the written status to all instances. */
  apply(): void {
    this.put({
      ...this.service,
      instances: this.service.instances.map((one) => withState(one, { health: "critical", statusChangedAtMs: 1 })),
    });
  }

  monitor(
    write: (command: Command) => Promise<CommandOutcome>,
    {
      role = "leader" as "leader" | "follower",
      ...options
    }: Partial<HealthOptions> & { role?: "leader" | "follower" } = {},
  ): CheckingMember {
    const membership = membershipOf([]);
    const monitor = new CheckingMember(
      {
        self: "a",
        leases: { graceMs: () => 0 },
        isAfterOutage: () => false,
        hasCaughtUp: () => true,
        raft: { status: () => ({ role, term: 1, leader: role === "leader" ? "a" : "b", membership, progress: [] }) },
        peers: peersOver({ serve: () => undefined, call: () => Promise.reject(new Error("unreachable")) }),
        state: this.reader,
        gateway: {
          writeAsLeader: (command) => {
            this.written.push(command);
            return write(command);
          },
          caughtUp: async () => {},
          logClock: { nowMs: () => 1, untilLoggingMs: () => Number.POSITIVE_INFINITY },
        },
        clock: new SteadyClock(),
        scheduler: new TurnScheduler(systemClock),
        rng: new SeededRng(1),
        logger: NO_LOGGER,
      },
      options,
    );
    stop = () => monitor.stop();
    monitor.start();
    return monitor;
  }
}

const done: CommandOutcome = { logId: 60_000, changed: 1 };
const DEAD = {
  type: "serviceStatus",
  changes: [{ service: "gone", id: "a", check: "1", definedIndex: 5, status: "critical", output: expect.any(String) }],
};
/** A host that refuses a connection is reachable. */
const REFUSED = { ...DEAD, changes: [{ ...DEAD.changes[0], reachable: true }] };

describe("HealthMonitor", () => {
  it("a decision is written once, even if it is repeated during the write", async () => {
    const bench = new Bench(passingService());
    bench.monitor(async () => {
      await new Promise((resolve) => setTimeout(resolve, 350)); // Meanwhile, three checks have the same result.
      bench.apply();
      return done;
    });
    await eventually(() => expect(bench.service.instances[0]!.health).toBe("critical"));
    await new Promise((resolve) => setTimeout(resolve, 250));
    expect(bench.written).toEqual([REFUSED]);
  });

  it("a failed write of a decision is repeated", async () => {
    const bench = new Bench(passingService());
    bench.monitor(() => (bench.written.length < 3 ? Promise.reject(new Error("no leader")) : Promise.resolve(done)));
    await eventually(() => expect(bench.written.length).toBeGreaterThanOrEqual(3));
    expect(bench.written.slice(0, 3)).toEqual([REFUSED, REFUSED, REFUSED]);
  });

  it("a decision about a replaced definition is not written again", async () => {
    const bench = new Bench(passingService());
    bench.monitor(async () => {
      const checks = [{ type: "tcp" as const, intervalMs: 60_000 }];
      const instances = bench.service.instances.map((one) => ({ ...one, definedIndex: 6, checks }));
      bench.put({ ...bench.service, instances, definedIndex: 6 });
      throw new Error("unknown outcome");
    });
    await eventually(() => expect(bench.written).toHaveLength(1));
    await new Promise((resolve) => setTimeout(resolve, 350));
    expect(bench.written).toHaveLength(1);
  });

  it("a follower checks nothing", async () => {
    const bench = new Bench(passingService());
    bench.monitor(() => Promise.resolve(done), { role: "follower" });
    await new Promise((resolve) => setTimeout(resolve, 150));
    expect(bench.written).toEqual([]);
  });

  const withScript = (status: 0 | 1): Bench => {
    const instances = [
      { id: "a", checks: [{ type: "custom", script: "/usr/bin/printf 1", intervalMs: 100, fall: 1, rise: 1 }] },
    ];
    return new Bench(
      serviceOf({ name: "gone", instances }, { health: status === 1 ? "passing" : "critical", definedIndex: 5 }),
    );
  };

  it("the script of a service runs if the configuration of the node allows it (X10)", async () => {
    const bench = withScript(STATUS.dead);
    bench.monitor(async () => done, { custom: ["/usr/bin/printf"] });
    await eventually(() => expect(bench.written.length).toBeGreaterThan(0));
    expect(bench.written[0]).toEqual({ ...DEAD, changes: [{ ...DEAD.changes[0], status: "passing" }] });
  });

  it.each([["off"], [["/bin/printf"]]] as const)(
    "with the scripts %j, another script does not run, and counts as a failure without an answer (X10)",
    async (custom) => {
      const bench = withScript(STATUS.alive);
      const monitor = bench.monitor(async () => done, { custom });
      await eventually(() => expect(bench.written[0]).toEqual(DEAD));
      expect(monitor.problems).toMatchObject([{ type: "check" }]);
    },
  );
});

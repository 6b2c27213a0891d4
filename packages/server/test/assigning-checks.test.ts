import { ManualClock, SeededRng } from "@dister/testing";
import { type Command, type Member, NO_LOGGER, type NodeId, ROLE, type Service } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { afterEach, describe, expect, it } from "vitest";
import type { HealthOptions } from "../src/features/health/health-monitor.ts";
import { CheckingMember } from "./checking-member.ts";
import { OneService } from "./one-service.ts";
import { peersOver } from "./peers-over.ts";
import { serviceOf, withState } from "./service-of.ts";

let stop = (): void => {};
afterEach(() => stop());

const ADDRESS = { host: "h", ports: { raft: 1, repl: 2, api: 3 } };
const member = (id: NodeId, more: Partial<Member> = {}): Member => ({
  id,
  name: id,
  role: ROLE.server,
  voter: true,
  address: ADDRESS,
  ...more,
});

const FAILING = async () => ({ ok: false, answered: false, latencyMs: 0, output: "unreachable" });

const PROGRESS = { match: 0, next: 1, state: "replicate", damaged: false, lostData: false } as const;

/** The monitor of node A; tests use only its list of checks. */
class Bench extends OneService {
  readonly clock = new ManualClock();
  readonly written: Command[] = [];
  /** While it is busy, each slice has one step and takes a millisecond. */
  readonly scheduler = { isBusy: false, next: () => sleep(this.clock, 1) };
  members: Member[];
  leader: NodeId | null = "A";
  /** Silence of unreachable members. */
  readonly silentMs = new Map<NodeId, number>();
  readonly monitor: CheckingMember;

  constructor(service: Service, members: Member[], options: Partial<HealthOptions> = {}) {
    super(service);
    this.members = members;
    this.monitor = new CheckingMember(
      {
        self: "A",
        leases: { graceMs: () => 0 },
        isAfterOutage: () => false,
        hasCaughtUp: () => true,
        raft: {
          status: () => ({
            role: this.leader === "A" ? "leader" : "follower",
            term: 1,
            leader: this.leader,
            membership: membershipOf(this.members),
            progress: this.members.map(({ id }) => ({ ...PROGRESS, id, silentMs: this.silentMs.get(id) ?? 0 })),
          }),
        },
        peers: peersOver({}),
        state: this.reader,
        gateway: {
          writeAsLeader: async (command) => {
            this.written.push(command);
            return { logId: 1, changed: 1 };
          },
          caughtUp: async () => {},
          logClock: { nowMs: () => this.clock.nowMs(), untilLoggingMs: () => Number.POSITIVE_INFINITY },
        },
        clock: this.clock,
        scheduler: this.scheduler,
        rng: new SeededRng(1),
        logger: NO_LOGGER,
      },
      { observers: 3, jitter: 0, probe: FAILING, ...options },
    );
    stop = () => this.monitor.stop();
    this.monitor.start();
  }

  /** Another observer sends its result to this node, the leader. */
  async sendReport(observer: NodeId, id: string, status: 0 | 1): Promise<void> {
    const vote = {
      key: `${this.service.name}/${id} 1`,
      definedIndex: 1,
      status,
      output: "",
      latencyMs: null,
      checks: 1,
    };
    this.monitor.leaderChecks!.receiveVotes(observer, { votes: [vote] });
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, 50);
  }

  get targets(): number {
    return this.monitor.stats().targets;
  }
}

/** An interval that is longer than any test: no check starts. */
const tcp = { host: "127.0.0.1", port: 1, checks: [{ type: "tcp", intervalMs: 86_400_000 }], start: "passing" };

describe("check assignment", () => {
  const many = serviceOf({ name: "web", instances: Array.from({ length: 200 }, (_, n) => ({ ...tcp, id: `i${n}` })) });

  it("a server checks its share, which changes with the servers", async () => {
    const bench = new Bench(
      many,
      ["A", "B", "C", "D", "E", "F"].map((id) => member(id)),
    );
    expect(bench.targets).toBeGreaterThan(70);
    expect(bench.targets).toBeLessThan(130);
    bench.members = bench.members.slice(0, 3);
    bench.monitor.statusChanged();
    expect(bench.targets).toBe(200);
    bench.members = bench.members.slice(1);
    bench.monitor.statusChanged();
    expect(bench.targets).toBe(0);
  });

  it("many checks are started and stopped in slices, also if the leader changes in between", {
    tags: "slow",
  }, async () => {
    const instances = Array.from({ length: 1_100 }, (_, n) => ({ ...tcp, id: `i${n}` }));
    const bench = new Bench(serviceOf({ name: "web", instances }), [member("A"), member("B")], {
      observers: 1,
    });
    bench.scheduler.isBusy = true;
    bench.leader = "B";
    bench.monitor.statusChanged();
    await bench.clock.pass(99, 1);
    expect(bench.targets).toBe(1_000);
    for (const [leader, targets] of [
      ["A", 1_100],
      ["B", 0],
      ["A", 1_100],
    ] as const) {
      bench.leader = leader;
      bench.monitor.statusChanged();
      await bench.clock.pass(1_100, 1);
      expect(bench.targets).toBe(targets);
    }
    bench.scheduler.isBusy = false;
    bench.put({ ...serviceOf({ name: "web", instances: instances.slice(0, 1) }), definedIndex: 2 });
    await bench.pass(500);
    expect(bench.targets).toBe(1);
  });

  it("the assignment does not depend on the leader", () => {
    const bench = new Bench(
      many,
      ["A", "B", "C", "D", "E", "F"].map((id) => member(id)),
    );
    const before = bench.targets;
    for (const leader of [null, "B", "A"]) {
      bench.leader = leader;
      bench.monitor.statusChanged();
      expect(bench.targets).toBe(before);
    }
  });

  it("only voters get checks", () => {
    const others = [
      member("B", { voter: false }),
      member("C", { voter: false, role: ROLE.monitor }),
      member("D", { voter: false }),
    ];
    expect(new Bench(many, [member("A"), ...others]).targets).toBe(200);
    expect(new Bench(many, [member("A", { voter: false }), member("B"), member("C")]).targets).toBe(0);
  });

  it("no member runs the checks of a service that changes to type ttl", async () => {
    const instances = Array.from({ length: 20 }, (_, n) => ({ ...tcp, id: `i${n}` }));
    const bench = new Bench(
      serviceOf({ name: "web", instances }),
      ["A", "B", "C"].map((id) => member(id)),
    );
    bench.leader = "B";
    bench.monitor.statusChanged();
    expect(bench.targets).toBe(20);
    const reported = instances.map((one) => ({ ...one, checks: [{ type: "ttl", ttlMs: 1_000, intervalMs: 100 }] }));
    bench.put({
      ...serviceOf({ name: "web", instances: reported }, { definedIndex: 9 }),
      definedIndex: 9,
    });
    await bench.pass(100);
    expect(bench.targets).toBe(0);
    bench.leader = "A";
    bench.monitor.statusChanged();
    expect(bench.targets).toBe(0);
  });

  it("a snapshot replaces the checks", async () => {
    const bench = new Bench(many, [member("A"), member("B")]);
    bench.reset(serviceOf({ name: "db", instances: ["1", "2"].map((id) => ({ ...tcp, id })) }));
    await bench.pass(100);
    expect(bench.targets).toBe(2);
  });

  it("with several machines, a server checks the loopback addresses that were registered at it", async () => {
    const members = ["A", "B", "C"].map((id, at) => ({ ...member(id), address: { ...ADDRESS, host: `10.0.0.${at}` } }));
    const instances = ["A", "A", "B", "C"].map((at, n) => ({ ...tcp, id: `i${n}`, member: at.padStart(16, "0") }));
    const service = serviceOf({ name: "web", instances });
    const own = { ...service, instances: service.instances.map((one) => ({ ...one, member: one.member!.slice(-1) })) };
    const bench = new Bench(own, members, { observers: 1 });
    expect(bench.targets).toBe(2);
    bench.leader = "B";
    bench.monitor.statusChanged();
    expect(bench.targets).toBe(2);
    bench.members = members.map((one) => ({ ...one, address: ADDRESS }));
    bench.monitor.statusChanged();
    expect(bench.targets).toBe(0);
  });

  it("a stopped monitor checks nothing, even after changes of Raft's status", () => {
    const bench = new Bench(
      many,
      ["A", "B", "C"].map((id) => member(id)),
    );
    bench.monitor.stop();
    for (const leader of ["B", null, "A"]) {
      bench.leader = leader;
      bench.monitor.statusChanged();
    }
    expect([bench.targets, bench.clock.pending]).toEqual([0, 0]);
  });
});

describe("published results", () => {
  /** Every check fails without running anything. */
  const script = { type: "custom", script: "/bin/true", intervalMs: 10_000 };
  const scripts = (more: object = {}) =>
    serviceOf({ name: "job", instances: [{ id: "a", checks: [{ ...script, ...more }] }] }, { health: "passing" });
  const three = ["A", "B", "C"].map((id) => member(id));
  const DEAD = {
    type: "serviceStatus",
    changes: [{ service: "job", id: "a", check: "1", definedIndex: 1, status: "critical", output: expect.any(String) }],
  };

  it("a known result is published when a removal of servers turns its observers into a majority", async () => {
    const bench = new Bench(scripts({ fall: 1 }), three);
    await bench.pass(20_000);
    expect(bench.written).toEqual([]);
    bench.members = bench.members.slice(0, 1);
    bench.monitor.statusChanged();
    await bench.pass(200);
    expect(bench.written[0]).toEqual(DEAD);
  });

  it("reports from before a reassignment are not counted", async () => {
    const bench = new Bench(scripts({ fall: 2, intervalMs: 1_000 }), three);
    await bench.sendReport("B", "a", 0);
    for (const members of [
      ["A", "C"],
      ["A", "B", "C"],
    ]) {
      bench.members = members.map((id) => member(id));
      bench.monitor.statusChanged();
    }
    await bench.pass(3_000);
    expect(bench.written).toEqual([]);
    await bench.sendReport("B", "a", 0);
    await bench.pass(200);
    expect(bench.written[0]).toEqual(DEAD);
  });

  it("a new leader does not publish an outdated status from its state", async () => {
    const bench = new Bench(scripts({ fall: 2 }), three, { observers: 1, dampingMs: 0 });
    // The previous leader published it; this one applies it after its election.
    const instances = bench.service.instances.map((one) =>
      withState(one, { health: "critical", statusChangedAtMs: bench.clock.wallMs() }),
    );
    bench.put({ ...bench.service, instances });
    await bench.pass(60_000);
    expect(bench.written).toEqual([]);
  });

  it("the fall count starts from the published status, even if that changes after the election", async () => {
    const failed = serviceOf(
      { name: "job", instances: [{ id: "a", checks: [{ ...script, fall: 3 }] }] },
      { health: "critical" },
    );
    const bench = new Bench(failed, three, { observers: 1, dampingMs: 0 });
    bench.put({
      ...failed,
      instances: failed.instances.map((one) => withState(one, { health: "passing", statusChangedAtMs: 1 })),
    });
    while (bench.written.length === 0) await bench.pass(50);
    expect(bench.monitor.leaderChecks!.checksOf(bench.service).instances[0]!.checks[0]!.observers[0]!.checks).toBe(3);
  });
});

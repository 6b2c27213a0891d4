import { TurnScheduler } from "@dister/model/scheduling";
import { openStore, type Store } from "@dister/store";
import { STATE_VERSION } from "@dister/store/internal";
import { ManualClock, SeededRng } from "@dister/testing";
import { type Command, DisterError, ENTRY_KIND, type LogEntry, type Member, NO_LOGGER, ROLE } from "@dister/types";
import { DEFAULT_PORTS, membershipOf } from "@dister/types/internal";
import { ServiceReportsSchema, ServiceSpecSchema } from "@dister/types/internal/schemas";
import { onTestFinished } from "vitest";
import type { CheckerOptions } from "../src/features/health/checker.ts";
import { HealthMonitor } from "../src/features/health/health-monitor.ts";
import { Gateway } from "../src/gateway/gateway.ts";
import { Leader } from "../src/leader/leader.ts";
import { WhileLeader } from "../src/leader/term.ts";
import { peersOver } from "./peers-over.ts";

export const SELF: Member = {
  id: "00000000000000A1",
  name: "self",
  role: ROLE.server,
  voter: true,
  address: { host: "127.0.0.1", ports: DEFAULT_PORTS },
};

/** The real gateway, leases, and checks of a sole leader on a real state machine, with a manual clock and without Raft. */
export class LeaderBench {
  readonly clock = new ManualClock();
  readonly state: Store;
  gateway!: Gateway;
  /** Number of commands in the log. */
  commandCount = 0;
  /** While it is pending, entries are appended but not applied. */
  committed: Promise<void> = Promise.resolve();
  /** Returns the result of each check, and of each connection to a port. */
  probe: NonNullable<CheckerOptions["probe"]> = () => Promise.reject(new Error("the test expects no probe"));
  /** A new value takes effect at the next {@link restart}. */
  stateVersion = STATE_VERSION;
  #health!: HealthMonitor;
  #leading!: WhileLeader<Leader>;
  #term = 1;
  #lastIndex = 0;
  isAfterOutage = false;
  hasCaughtUp = true;
  savedPorts: readonly string[] = [];

  static async open(): Promise<LeaderBench> {
    const bench = new LeaderBench(await openStore({ path: ":memory:", logger: NO_LOGGER }));
    onTestFinished(() => {
      bench.#stop();
      return bench.state.close();
    });
    await bench.pass(10);
    return bench;
  }

  private constructor(state: Store) {
    this.state = state;
    this.#start();
  }

  get leader(): Leader {
    return this.#leading.current!;
  }

  /** Starts the next term. This node keeps its memory, like a follower that becomes the leader. */
  async elect(): Promise<void> {
    this.#term++;
    await this.#append(ENTRY_KIND.empty, new Uint8Array(0));
    this.gateway.logClock.update();
    this.#health.statusChanged();
    this.#leading.statusChanged();
    await this.pass(10);
  }

  /** Starts the next term with nothing but the state and the saved ports. */
  restart(): Promise<void> {
    this.#stop();
    this.#term++;
    this.#start();
    return this.pass(10);
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, 50);
  }

  /** @returns the log id. */
  async write(command: Command): Promise<number> {
    return (await this.gateway.writeAsLeader(command)).logId;
  }

  register(service: object): Promise<number> {
    return this.write({ type: "serviceSet", services: [ServiceSpecSchema.parse(service)] });
  }

  report(...reports: object[]): Promise<void> {
    return this.leader.checks.report(ServiceReportsSchema.parse(reports));
  }

  #start(): void {
    const { state, clock } = this;
    const membership = membershipOf([SELF], this.stateVersion);
    const status = () => {
      const { index } = state.applied();
      const indexes = { commitIndex: index, appliedIndex: index, lastIndex: this.#lastIndex };
      return { role: "leader", term: this.#term, leader: SELF.id, membership, progress: [], ...indexes } as const;
    };
    const raft = {
      leader: SELF.id,
      membership,
      status,
      whenApplied: () => this.committed,
      readBarrier: () => Promise.reject(new DisterError("DISTER_ERR_INTERNAL")),
      proposeAll: <T>(payloads: readonly T[], prepare: (payload: T) => Uint8Array) => {
        this.commandCount += payloads.length;
        return Promise.all(payloads.map((payload) => this.#append(ENTRY_KIND.command, prepare(payload))));
      },
    };
    const parts = { self: SELF.id, raft, state, clock, peers: peersOver({}), logger: NO_LOGGER };
    const gateway = new Gateway({ ...parts, isUp: () => true, session: `s${this.#term}` });
    this.gateway = gateway;
    const scheduler = new TurnScheduler(clock);
    const save = (addresses: readonly string[]): void => {
      this.savedPorts = addresses;
    };
    const portStore = { saved: this.savedPorts, save };
    const health = new HealthMonitor(
      { ...parts, scheduler, rng: new SeededRng(1), portStore, hasCaughtUp: () => this.hasCaughtUp },
      { probe: (check) => this.probe(check) },
    );
    this.#health = health;
    this.#leading = new WhileLeader(raft, clock, (term) => {
      return new Leader(term, {
        ...parts,
        gateway,
        health,
        scheduler,
        isAfterOutage: () => this.isAfterOutage,
      });
    });
    health.start();
    this.#leading.start();
  }

  #stop(): void {
    this.#leading.stop();
    this.#health.stop();
  }

  async #append(kind: LogEntry["kind"], payload: Uint8Array): Promise<number> {
    const entry = { index: ++this.#lastIndex, term: this.#term, r: 0, kind, payload };
    await this.committed;
    await this.state.apply([entry]);
    return entry.index;
  }
}

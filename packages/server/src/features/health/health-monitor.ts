import type { CoreStatus } from "@dister/raft/internal";
import type { Clock, Logger, NodeId, Rng, Scheduler, StateReader } from "@dister/types";
import { type Finding, NO_MEMBERSHIP, type ServiceChange } from "@dister/types/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import type { Peers } from "../../peers/peers.ts";
import { CHECKER_DEFAULTS, Checker, type CheckerOptions } from "./checker.ts";
import { Instances, type KnownCheck } from "./instances.ts";
import { isRanked, isSamePool, type ObserverPool, observersOf, poolOf } from "./observers.ts";
import { ReachablePorts, type ReachablePortsParts } from "./reachable-ports.ts";
import { ReportSender } from "./report-sender.ts";

/** Settings for the health checks of services. */
export interface HealthOptions extends CheckerOptions {
  /** Number of servers that check each instance; 1: only the leader. Must be the same on every server. */
  readonly observers: number;
  /** Minimum time between two published changes of an instance, in milliseconds. */
  readonly dampingMs: number;
}

const HEALTH_DEFAULTS: HealthOptions = Object.freeze({
  ...CHECKER_DEFAULTS,
  observers: CONFIG_DEFAULTS.Checks.observers,
  dampingMs: CONFIG_DEFAULTS.Checks.dampingMs,
});

export interface HealthParts extends Pick<ReachablePortsParts, "portStore" | "hasCaughtUp"> {
  readonly self: NodeId;
  readonly raft: { status(): Pick<CoreStatus, "leader" | "membership"> };
  readonly state: Pick<StateReader, "services" | "machineOfAgent" | "onChange" | "onReset">;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** What the monitor of the leader tells the part that decides about the status of checks. */
export interface CheckJudge {
  /** Called after the monitor's instances have been updated. */
  serviceChanged(change: ServiceChange): void;
  /** Called when the definition or the observers of a check may have changed. */
  assignmentChanged(key: string): void;
  /** Called when a check that runs on this node has a new result. */
  resultChanged(key: string): void;
}

/** Runs the health checks that are assigned to this member. Their results go to the leader or, on the leader itself, to `#judge`. */
export class HealthMonitor {
  readonly options: HealthOptions;
  readonly instances: Instances;
  readonly checker: Checker;
  readonly reachable: ReachablePorts;
  readonly #parts: HealthParts;
  readonly #sender: ReportSender;
  #judge: CheckJudge | undefined;
  #pool: ObserverPool;
  /** For each check key, the members that were chosen by hashing to run the check. The cache is cleared when the members change. */
  readonly #ranked = new Map<string, readonly NodeId[]>();
  readonly #stopListening: (() => void)[] = [];
  /** The keys of the checks for which this node has yet to decide whether to start, update, or stop running them. */
  readonly #unassigned = new Set<string>();
  #isAssigning = false;
  #stopped = false;

  constructor(parts: HealthParts, options: Partial<HealthOptions> = {}) {
    this.#parts = parts;
    this.options = { ...HEALTH_DEFAULTS, ...options };
    const { clock, rng, logger } = parts;
    this.instances = new Instances(clock);
    this.#pool = poolOf(NO_MEMBERSHIP, null, this.options.observers);
    const onState = (key: string): void => this.#resultChanged(key);
    this.checker = new Checker({ clock, rng, logger, onState }, this.options);
    this.#sender = this.#makeSender();
    this.reachable = new ReachablePorts({ ...parts, instances: this.instances, checker: this.checker });
  }

  start(): void {
    const { state } = this.#parts;
    this.instances.load(state.services());
    this.#stopListening.push(
      state.onChange((event) => {
        if (event.type === "service") this.#serviceChanged(event);
      }),
      state.onReset(() => {
        this.instances.load(state.services());
        this.#ranked.clear();
        this.reachable.reload();
        void this.#reassign([...this.checker.keys(), ...this.#checkKeys()]);
      }),
    );
    this.statusChanged();
  }

  stop(): void {
    this.#stopped = true;
    for (const end of this.#stopListening) end();
    this.#unassigned.clear();
    this.#sender.stop();
    this.reachable.enable(false);
    this.checker.stop();
  }

  /** Call this after a change of Raft's status: the leader or the observers may have changed. */
  statusChanged(): void {
    // Ignore changes after the stop. Raft stops later than the checks, and can still report some.
    if (this.#stopped) return;
    const { leader, membership } = this.#parts.raft.status();
    const before = this.#pool;
    this.#pool = poolOf(membership, leader, before.observers);
    this.reachable.enable(this.#pool.members.includes(this.#parts.self));
    const sameMembers = isSamePool(before, this.#pool);
    if (before.leader === leader && sameMembers) return;
    if (!sameMembers) this.#ranked.clear();
    void this.#reassign(this.#checkKeys());
    if (before.leader !== leader) this.#sender.sendAll();
  }

  /** Passes results to a judge on this node, and tells it the assignment of every check. @returns a function that ends this. */
  reportTo(judge: CheckJudge): () => void {
    this.#judge = judge;
    void this.#reassign(this.#checkKeys());
    return () => {
      this.#judge = undefined;
    };
  }

  /** The checks that cannot run on this member. */
  get problems(): Finding[] {
    return this.checker.problems;
  }

  /** Statistics of this node's checks. */
  stats(): ReturnType<Checker["stats"]> {
    return this.checker.stats();
  }

  #serviceChanged(change: ServiceChange): void {
    void this.#reassign(this.instances.update(change));
    this.reachable.serviceChanged(change);
    this.#judge?.serviceChanged(change);
  }

  #checkKeys(): string[] {
    return Array.from(this.instances.checks(), ({ key }) => key);
  }

  async #reassign(keys: Iterable<string>): Promise<void> {
    for (const key of keys) this.#unassigned.add(key);
    if (this.#isAssigning) return;
    this.#isAssigning = true;
    const { scheduler } = this.#parts;
    for (const key of this.#unassigned) {
      this.#unassigned.delete(key);
      this.#assign(key);
      if (scheduler.isBusy) await scheduler.next();
    }
    this.#isAssigning = false;
  }

  /** Starts or updates a check if this node is one of the nodes that should run it, and otherwise stops it. */
  #assign(key: string): void {
    const known = this.instances.check(key);
    if (known === undefined) this.#ranked.delete(key);
    if (known !== undefined && this.observersOf(known).includes(this.#parts.self)) this.checker.set(known);
    else this.checker.delete(key);
    this.#judge?.assignmentChanged(key);
  }

  observersOf(known: KnownCheck): readonly NodeId[] {
    if (known.type === "ttl" || !isRanked(known, this.#pool)) return observersOf(known, this.#pool);
    return this.#ranked.getOrInsertComputed(known.key, () => observersOf(known, this.#pool));
  }

  /**
   * Passes on a changed result of a check that this node runs. The leader evaluates the result itself; any other node sends it to
   * the leader.
   */
  #resultChanged(key: string): void {
    if (this.#judge !== undefined) this.#judge.resultChanged(key);
    else this.#sender.changed(key);
  }

  #makeSender(): ReportSender {
    const { peers, clock, logger, self } = this.#parts;
    return new ReportSender({
      clock,
      logger,
      send: async (votes) => {
        const { leader } = this.#pool;
        return leader === null || leader === self ? undefined : peers.call(leader, "health.votes", { votes });
      },
      keys: () => this.checker.keys(),
      vote: (key) => this.checker.vote(key),
    });
  }
}

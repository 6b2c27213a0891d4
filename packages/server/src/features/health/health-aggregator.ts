import type { PeerProgress } from "@dister/raft/internal";
import {
  type Clock,
  type Logger,
  type NodeId,
  type Scheduler,
  type ServiceChange,
  STATUS,
  type StateReader,
  type Timer,
} from "@dister/types/internal";
import type { LeaderGateway } from "../../gateway/leader-timers.ts";
import type { Checker } from "./checker.ts";
import { type Instances, instanceKeyOf, type KnownCheck } from "./instances.ts";
import {
  hasAnswered,
  majorityStatus,
  type NamedReport,
  type ObserverReport,
  ObserverReports,
} from "./observer-reports.ts";
import { ProtectionWatch } from "./protection-watch.ts";
import { type Decision, StatusPublisher } from "./status-publisher.ts";

/** Maximum time between two reports of an observer, in milliseconds. */
export const VOTES_EVERY_MS = 2_000;
/** Time after which the reports of a silent observer are dropped, in milliseconds. */
const SILENT_MS = 3 * VOTES_EVERY_MS;

export interface HealthAggregatorParts {
  readonly self: NodeId;
  readonly state: Pick<StateReader, "service" | "services" | "machines">;
  readonly gateway: LeaderGateway;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly instances: Instances;
  readonly checker: Pick<Checker, "vote">;
  /** Returns the nodes that run a check. */
  readonly observersOf: (known: KnownCheck) => readonly NodeId[];
  /** Returns, for each other member, the milliseconds since the leader last received a message from it. */
  readonly peers: () => readonly Pick<PeerProgress, "id" | "silentMs">[];
  /**
   * True if the replicated state contains a deadline of a `ttl` check. The leader must then write the time to the log at
   * intervals, because the state has no other clock.
   */
  readonly waitsForLogTime: () => boolean;
}

/**
 * Runs on the leader, and collects check results from the nodes that run the checks (the observers). It decides the status of
 * each check by the majority of its observers, and writes changes of status to the log.
 */
export class HealthAggregator {
  readonly #parts: HealthAggregatorParts;
  readonly #reports = new ObserverReports();
  readonly #publisher: StatusPublisher;
  readonly #protection: ProtectionWatch;
  readonly #reportedMs = new Map<NodeId, number>();
  #timer: Timer;

  constructor(parts: HealthAggregatorParts, { dampingMs }: { dampingMs: number }) {
    this.#parts = parts;
    const { gateway, clock, scheduler, logger, instances, state, waitsForLogTime } = parts;
    const decide = (known: KnownCheck) => this.decisionOf(known);
    this.#publisher = new StatusPublisher({ gateway, clock, scheduler, logger, instances, decide }, dampingMs);
    this.#protection = new ProtectionWatch({
      state,
      gateway,
      clock,
      logger,
      waitsForLogTime,
      recheck: (key) => this.schedule(key),
    });
    this.#timer = clock.setTimer(VOTES_EVERY_MS, () => this.#decideDue());
  }

  /** Schedules a decision after a change of an instance's status or check result. */
  schedule(key: string): void {
    this.#publisher.schedule(instanceKeyOf(key));
  }

  serviceChanged(change: ServiceChange): void {
    const { name, service } = change;
    this.#protection.serviceChanged(name, service && (this.#parts.state.service(name) ?? null), change);
  }

  /** Call this when the definition or the observers of a check have changed. */
  assignmentChanged(key: string): void {
    const known = this.#parts.instances.check(key);
    this.#reports.keep(key, known === undefined ? [] : this.#parts.observersOf(known));
    // With other observers, the same reports may now form a majority.
    this.schedule(key);
  }

  /**
   * Records the reports of an observer, and schedules decisions about their checks.
   * @param isAgent - true for an agent. Agents are not trusted, so their reports about unknown checks are dropped.
   * @returns true if the observer should send all its reports, because the previous ones are not known here.
   */
  record(observer: NodeId, votes: readonly ObserverReport[], isAgent = false): boolean {
    const isNew = !this.#reportedMs.has(observer);
    this.#reportedMs.set(observer, this.#parts.clock.nowMs());
    const { instances, observersOf } = this.#parts;
    for (const vote of votes) {
      // Ignore former observers. They keep running a check until they have worked through all their new assignments.
      const known = instances.check(vote.key);
      if (known === undefined ? isAgent : !observersOf(known).includes(observer)) continue;
      this.#reports.record(observer, vote);
      this.schedule(vote.key);
    }
    return isNew;
  }

  /** Returns the latest result of a check from each node that runs it and has reported one. */
  votesOf(known: KnownCheck): NamedReport[] {
    return this.#votesOf(known, this.#parts.observersOf(known));
  }

  /** Whole milliseconds since the last report of an observer; undefined for this node. */
  silentMs(observer: NodeId): number | undefined {
    const reportedMs = this.#reportedMs.get(observer);
    return reportedMs === undefined ? undefined : Math.round(this.#parts.clock.nowMs() - reportedMs);
  }

  stop(): void {
    this.#timer.cancel();
    this.#publisher.stop();
    this.#protection.stop();
  }

  #votesOf(known: KnownCheck, observers: readonly NodeId[]): NamedReport[] {
    const { self, checker } = this.#parts;
    const own = checker.vote(known.key);
    if (own !== undefined) this.#reports.record(self, own);
    return this.#reports.of(known, observers);
  }

  /** Returns the status of a check according to the majority of the nodes that run it, or null while no status can be decided. */
  decisionOf(known: KnownCheck): Decision | null {
    if (known.type === "ttl" || known.instance.away) return null;
    const observers = this.#parts.observersOf(known);
    const votes = this.#votesOf(known, observers);
    const status = majorityStatus(votes, observers.length);
    if (status === null) return this.#uncheckedOf(observers);
    const notPassing = votes.filter(([, vote]) => vote.warning || vote.status === STATUS.dead);
    const warning = status === STATUS.alive && 2 * notPassing.length > observers.length;
    const agreeing = votes.filter(([, vote]) => vote.status === status && (vote.warning ?? false) === warning);
    const output = agreeing[0]?.[1].output ?? "";
    const reachable = status === STATUS.dead && hasAnswered(agreeing, observers.length);
    const state = warning ? "warning" : status === STATUS.alive ? "passing" : "critical";
    const count = observers.length === 1 ? "" : ` (${state} for ${agreeing.length} of ${observers.length})`;
    return { status: state, output: output + count, reachable };
  }

  /**
   * Decides the status of a check whose observers have no majority for any result. If the check has a single observer that is
   * down or removed, the check is critical, because the instance runs on that observer's machine. Otherwise, returns null
   * (undecided).
   */
  #uncheckedOf([observer, ...others]: readonly NodeId[]): Decision | null {
    if (others.length > 0) return null;
    if (observer === undefined) {
      return { status: "critical", output: "the checking member was removed" };
    }
    if (observer === this.#parts.self || !this.#silentPeers().has(observer)) return null;
    return { status: "critical", output: `the checking member is down: ${observer}` };
  }

  #silentPeers(): ReadonlySet<NodeId> {
    const silent = this.#parts.peers().filter(({ silentMs }) => silentMs > SILENT_MS);
    return new Set(silent.map(({ id }) => id));
  }

  #decideDue(): void {
    const { clock } = this.#parts;
    this.#timer = clock.setTimer(VOTES_EVERY_MS, () => this.#decideDue());
    for (const [observer, reportedMs] of this.#reportedMs) {
      if (clock.nowMs() - reportedMs <= SILENT_MS) continue;
      this.#reportedMs.delete(observer);
      this.#reports.forget(observer);
    }
    this.#decideSilent();
  }

  #decideSilent(): void {
    const { instances, observersOf } = this.#parts;
    const silent = this.#silentPeers();
    if (silent.size === 0) return;
    for (const known of instances.checks()) {
      const [observer, ...others] = observersOf(known);
      if (others.length === 0 && observer !== undefined && silent.has(observer)) this.schedule(known.key);
    }
  }
}

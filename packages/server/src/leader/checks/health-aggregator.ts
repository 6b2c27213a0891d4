import type { PeerProgress } from "@dister/raft/internal";
import type { Logger, NodeId, Scheduler, StateReader } from "@dister/types";
import type { ServiceChange } from "@dister/types/internal";
import type { Checker } from "../../features/health/checker.ts";
import { type Instances, instanceKeyOf, type KnownCheck } from "../../features/health/instances.ts";
import { VOTES_EVERY_MS } from "../../features/health/report-sender.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import type { Presence } from "../presence.ts";
import type { Term } from "../term.ts";
import type { LeaderGateway } from "../ttl-deadlines.ts";
import { majorityDecision, type NamedReport, type ObserverReport, ObserverReports } from "./observer-reports.ts";
import { type Decision, StatusPublisher } from "./status-publisher.ts";
import { TimeLimits } from "./time-limits.ts";

/** Time after which the reports of a silent observer are dropped, in milliseconds. */
const SILENT_MS = 3 * VOTES_EVERY_MS;

export interface HealthAggregatorParts {
  readonly self: NodeId;
  readonly state: Pick<StateReader, "service" | "services" | "machines">;
  readonly gateway: LeaderGateway;
  readonly presence: Pick<Presence, "heardMs">;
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
  readonly #term: Term;
  readonly #parts: HealthAggregatorParts;
  readonly #reports = new ObserverReports();
  readonly #publisher: StatusPublisher;
  readonly #timeLimits: TimeLimits;
  /** When each observer has last reported. */
  readonly #reportedMs = new Map<NodeId, number>();
  /** The agents that have sent all their results since they were last silent. The others have sent at most some changes. */
  readonly #completeAgents = new Set<string>();
  /** The members that the leader has not heard from for `SILENT_MS`. They do not vote. */
  #down: ReadonlySet<NodeId> = new Set();

  constructor(term: Term, parts: HealthAggregatorParts, { dampingMs }: { dampingMs: number }) {
    this.#term = term;
    this.#parts = parts;
    const { gateway, scheduler, logger, instances, state, waitsForLogTime } = parts;
    const decide = (known: KnownCheck) => this.decisionOf(known);
    this.#publisher = new StatusPublisher(term, { gateway, scheduler, logger, instances, decide }, dampingMs);
    this.#timeLimits = new TimeLimits(term, { state, gateway, logger, waitsForLogTime });
    term.unpausedClock.setTimer(VOTES_EVERY_MS, () => this.#decideDue());
  }

  /** Schedules a decision after a change of an instance's status or check result. */
  schedule(key: string): void {
    this.#publisher.schedule(instanceKeyOf(key));
  }

  serviceChanged(change: ServiceChange): void {
    const { name, service } = change;
    this.#timeLimits.serviceChanged(name, service && (this.#parts.state.service(name) ?? null), change);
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
    this.#reportedMs.set(observer, this.#term.unpausedClock.nowMs());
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

  recordOfAgent({ agent, votes, isAll }: PeerRequest<"health.heartbeats">["reports"][number]): void {
    this.record(agent, votes, true);
    if (isAll) this.#completeAgents.add(agent);
  }

  /** Returns those of the agents whose results are not all known here. */
  incomplete(agents: readonly string[]): string[] {
    return agents.filter((agent) => !this.#completeAgents.has(agent));
  }

  /** Returns the latest result of a check from each node that runs it and has reported one. */
  votesOf(known: KnownCheck): NamedReport[] {
    return this.#votesOf(known, this.#parts.observersOf(known));
  }

  /** Whole milliseconds since an observer has last vouched for its results; undefined for this node. */
  silentMs(observer: NodeId): number | undefined {
    if (!this.#reportedMs.has(observer)) return undefined;
    return Math.round(this.#term.unpausedClock.nowMs() - this.#vouchedMs(observer));
  }

  /** The heartbeat of an agent says that the results which it has reported still hold. */
  #vouchedMs(observer: NodeId): number {
    const reportedMs = this.#reportedMs.get(observer)!;
    return Math.max(reportedMs, this.#parts.presence.heardMs(observer) ?? reportedMs);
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
    if (observers.length === 0) return { status: "critical", output: "the checking member was removed" };
    const up = observers.filter((observer) => !this.#down.has(observer));
    if (up.length === 0) return { status: "critical", output: `the checking member is down: ${observers.join(", ")}` };
    const reports = this.#votesOf(known, up).map(([, report]) => report);
    return majorityDecision(reports, up.length);
  }

  #decideDue(): void {
    const clock = this.#term.unpausedClock;
    clock.setTimer(VOTES_EVERY_MS, () => this.#decideDue());
    const dueMs = clock.nowMs() - SILENT_MS;
    const silent = new Set<NodeId>();
    for (const observer of this.#reportedMs.keys()) if (this.#vouchedMs(observer) < dueMs) silent.add(observer);
    for (const observer of silent) {
      this.#reportedMs.delete(observer);
      this.#completeAgents.delete(observer);
    }
    this.#reports.forget(silent);
    this.#updateDown();
  }

  /** Finds the members that are down, and decides again about the checks of each member that has gone or returned. */
  #updateDown(): void {
    const { instances, observersOf, peers } = this.#parts;
    const before = this.#down;
    this.#down = new Set(peers().flatMap(({ id, silentMs }) => (silentMs > SILENT_MS ? id : [])));
    const changed = [...before, ...this.#down].filter((id) => before.has(id) !== this.#down.has(id));
    if (changed.length === 0) return;
    for (const known of instances.checks()) {
      if (observersOf(known).some((observer) => changed.includes(observer))) this.schedule(known.key);
    }
  }
}

import { instanceKey, isAbsent, reportedOutput, viewInstance } from "@dister/model/services";
import type { CoreStatus } from "@dister/raft/internal";
import {
  type Clock,
  DisterError,
  type LeaseId,
  type Logger,
  type NodeId,
  type Rng,
  type Scheduler,
  type Service,
  type StateReader,
} from "@dister/types";
import {
  type CheckResults,
  type Finding,
  type InstanceChecks,
  NO_MEMBERSHIP,
  type ServiceChange,
  type ServiceChecks,
  type ServiceReport,
} from "@dister/types/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import type { LeaderGateway } from "../../gateway/leader-timers.ts";
import { UnpausedClock } from "../../gateway/unpaused-clock.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import type { Peers } from "../../peers/peers.ts";
import type { LeaseKeeper } from "../leases/lease-keeper.ts";
import { CHECKER_DEFAULTS, Checker, type CheckerOptions } from "./checker.ts";
import { HealthAggregator } from "./health-aggregator.ts";
import { Instances, type KnownCheck } from "./instances.ts";
import { meanLatencyMs, resultState } from "./observer-reports.ts";
import { isRanked, isSamePool, type ObserverPool, observersOf, poolOf } from "./observers.ts";
import { PortChecks } from "./ports/port-checks.ts";
import { ReachablePorts } from "./ports/reachable-ports.ts";
import { ReportSender } from "./report-sender.ts";
import { SilentInstances } from "./silent-instances.ts";
import { TtlChecks } from "./ttl-checks.ts";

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

export interface HealthParts {
  readonly self: NodeId;
  readonly raft: { status(): Pick<CoreStatus, "role" | "term" | "leader" | "membership" | "progress"> };
  readonly state: Pick<
    StateReader,
    | "services"
    | "service"
    | "instance"
    | "lease"
    | "machines"
    | "machineOfAgent"
    | "instancesOfAgent"
    | "onChange"
    | "onReset"
  >;
  readonly gateway: LeaderGateway;
  readonly leases: Pick<LeaseKeeper, "graceMs">;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * Runs the health checks that are assigned to this member. On the leader, it also collects the results of all observers, and
 * writes changes of status to the log.
 *
 * The monitor is either *following* (`#term` is 0, and results are sent to the leader) or *leading* (`#term` is the current
 * term). `#aggregator`, `#ttlChecks`, `#portChecks`, and `#silent` exist exactly while it is leading, and are created anew for each term.
 */
export class HealthMonitor {
  readonly #parts: HealthParts;
  readonly #options: HealthOptions;
  readonly #instances: Instances;
  readonly #checker: Checker;
  readonly #sender: ReportSender;
  /** The term in which this node is the leader; 0 while it is not. */
  #term = 0;
  #aggregator: HealthAggregator | null = null;
  #ttlChecks: TtlChecks | null = null;
  #portChecks: PortChecks | null = null;
  #silent: SilentInstances | null = null;
  readonly #reachable: ReachablePorts;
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
    this.#options = { ...HEALTH_DEFAULTS, ...options };
    const { clock, rng, logger } = parts;
    this.#instances = new Instances(clock);
    this.#pool = poolOf(NO_MEMBERSHIP, null, this.#options.observers);
    const onState = (key: string): void => this.#resultChanged(key);
    this.#checker = new Checker({ clock, rng, logger, onState }, this.#options);
    this.#sender = this.#makeSender();
    this.#reachable = new ReachablePorts({
      state: parts.state,
      instances: this.#instances,
      checker: this.#checker,
      clock,
    });
  }

  start(): void {
    const { state } = this.#parts;
    this.#instances.load(state.services());
    this.#stopListening.push(
      state.onChange((event) => {
        if (event.type === "service") this.#serviceChanged(event);
        if (event.type !== "machine") return;
        this.#portChecks?.machineChanged(event);
        this.#silent?.machineChanged(event);
      }),
      state.onReset(() => {
        this.#instances.load(state.services());
        this.#ranked.clear();
        this.#reachable.reload();
        void this.#reassign([...this.#checker.keys(), ...this.#checkKeys()]);
      }),
    );
    this.statusChanged();
  }

  stop(): void {
    this.#stopped = true;
    for (const end of this.#stopListening) end();
    this.#unassigned.clear();
    this.#sender.stop();
    this.#startTerm(0);
    this.#reachable.enable(false);
    this.#checker.stop();
  }

  /** Call this after a change of Raft's status: the leader or the observers may have changed. */
  statusChanged(): void {
    // Ignore changes after the stop. Raft stops later than the checks, and can still report some.
    if (this.#stopped) return;
    const { leader, membership } = this.#parts.raft.status();
    const before = this.#pool;
    this.#pool = poolOf(membership, leader, before.observers);
    this.#reachable.enable(this.#pool.members.includes(this.#parts.self));
    const term = this.#ledTerm();
    const isNewTerm = term !== this.#term;
    if (isNewTerm) this.#startTerm(term);
    const sameMembers = isSamePool(before, this.#pool);
    if (before.leader === leader && sameMembers && !isNewTerm) return;
    if (!sameMembers) this.#ranked.clear();
    void this.#reassign(this.#checkKeys());
    if (before.leader !== leader) this.#sender.sendAll();
  }

  /** Handles `health.votes`. */
  receiveVotes(from: NodeId, { votes }: PeerRequest<"health.votes">): { wantsAll: boolean } {
    return { wantsAll: this.#leader().record(from, votes) };
  }

  /** Takes the call `health.heartbeats`. @returns the agents whose results the leader lacks. */
  heard({ agents, reports }: PeerRequest<"health.heartbeats">): string[] {
    const aggregator = this.#leader();
    this.#portChecks?.heard(agents);
    this.#silent?.heard(agents);
    for (const report of reports) aggregator.recordOfAgent(report);
    return aggregator.heard(agents);
  }

  /** Call this when programs renew their leases at this leader, which shows that they run. */
  leasesRenewed(ids: readonly LeaseId[]): void {
    this.#portChecks?.leasesRenewed(ids);
  }

  /**
   * Handles `health.report`: records reports of applications about themselves, and resolves when they have been applied.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`, `DISTER_ERR_INSTANCE_NOT_FOUND`, or `DISTER_ERR_INVALID` if a report names
   * no check of type `ttl`. Then no report is recorded. Otherwise as {@link TtlChecks.report}.
   */
  async report(reports: readonly ServiceReport[]): Promise<void> {
    const ttlChecks = this.#ttlChecks;
    if (ttlChecks === null || this.#ledTerm() !== this.#term) throw new DisterError("DISTER_ERR_NO_LEADER");
    const checks = reports.map((report) => this.#reportedCheck(report));
    await Promise.all(
      reports.map((report, position) => {
        const { status } = report;
        const output = reportedOutput(status, report.output);
        return ttlChecks.report(checks[position]!, {
          status,
          output,
          reachable: status === "critical",
        });
      }),
    );
  }

  /**
   * Returns the mean latency of the first probing check of each instance, in milliseconds, by instance id. Empty except on the
   * leader.
   */
  latenciesOf(service: Service): ReadonlyMap<string, number> {
    const aggregator = this.#aggregator;
    const latenciesMs = new Map<string, number>();
    if (aggregator === null) return latenciesMs;
    for (const { id } of service.instances) {
      const known = this.#instances
        .get(instanceKey({ service: service.name, id }))
        ?.checks.find(({ type }) => type !== "ttl");
      const latencyMs = known && meanLatencyMs(aggregator.votesOf(known));
      if (latencyMs !== undefined) latenciesMs.set(id, latencyMs);
    }
    return latenciesMs;
  }

  /**
   * On the leader, returns the latest check results for each instance of a service.
   * @throws DisterError `DISTER_ERR_NOT_LEADER`.
   */
  checksOf({ name, instances }: Service): ServiceChecks {
    const aggregator = this.#leader();
    const checks = instances.map((instance): InstanceChecks => {
      const known = this.#instances.get(instanceKey({ service: name, id: instance.id }));
      const { id, state, inUse, since, lastResort } = viewInstance(instance);
      const results =
        known?.checks.map((check) =>
          check.type === "ttl" ? this.#reportedResults(check) : resultsOf(check, aggregator, this.#parts.state),
        ) ?? [];
      const { machineChecks, away, portFailure, owner, author } = instance;
      const writers = { ...(owner && { owner }), ...(author && { author }) };
      return {
        id,
        state,
        inUse,
        ...(since === undefined ? {} : { since }),
        ...(lastResort && { lastResort }),
        ...(machineChecks && { machineChecks }),
        ...(away && { away }),
        ...(portFailure && { portFailure }),
        ...writers,
        checks: results,
      };
    });
    return { name, instances: checks };
  }

  /** The checks that cannot run on this member. */
  get problems(): Finding[] {
    return this.#checker.problems;
  }

  /** Statistics of this node's checks. */
  stats(): ReturnType<Checker["stats"]> {
    return this.#checker.stats();
  }

  #leader(): HealthAggregator {
    if (this.#aggregator === null) throw new DisterError("DISTER_ERR_NOT_LEADER", { leader: "another node" });
    return this.#aggregator;
  }

  #ledTerm(): number {
    const { role, term } = this.#parts.raft.status();
    return role === "leader" && !this.#stopped ? term : 0;
  }

  /**
   * Replaces the parts that exist only on the leader. @param term - the term that this node leads, or 0 if it is not the leader.
   */
  #startTerm(term: number): void {
    this.#aggregator?.stop();
    this.#ttlChecks?.stop();
    this.#portChecks?.stop();
    this.#silent?.stop();
    this.#term = term;
    this.#portChecks = null;
    this.#silent = null;
    this.#aggregator = null;
    this.#ttlChecks = null;
    if (term === 0) return;
    const { self, raft, state, gateway, leases, clock, scheduler, logger } = this.#parts;
    const shared = { state, gateway, clock, logger, instances: this.#instances };
    const ttlChecks = new TtlChecks({ ...shared, leases, isOver: () => this.#ledTerm() !== term });
    this.#ttlChecks = ttlChecks;
    this.#aggregator = new HealthAggregator(
      {
        ...shared,
        self,
        scheduler,
        checker: this.#checker,
        observersOf: (known) => this.#observersOf(known),
        peers: () => raft.status().progress,
        waitsForLogTime: () => ttlChecks.hasLoggedDeadlines,
      },
      this.#options,
    );
    const ofPorts = { ...shared, reachable: this.#reachable, checker: this.#checker, clock: new UnpausedClock(clock) };
    this.#portChecks = new PortChecks({ ...ofPorts, aggregator: this.#aggregator, ttlChecks, scheduler });
    this.#silent = new SilentInstances({ ...ofPorts, self, raft });
  }

  /** Returns the results of a `ttl` check. The leader is shown as the observer, because it receives the reports. */
  #reportedResults(known: KnownCheck): CheckResults {
    const { id, status: state, output } = known.published;
    const reports = { checks: this.#ttlChecks!.reportCount(known.key), silentMs: this.#ttlChecks!.silentMs(known) };
    const observers =
      state === "unknown" ? [] : [{ node: this.#parts.self, state, output, latencyMs: null, ...reports }];
    return { id, type: known.type, state, observers };
  }

  #serviceChanged(change: ServiceChange): void {
    void this.#reassign(this.#instances.update(change));
    this.#aggregator?.serviceChanged(change);
    this.#reachable.serviceChanged(change);
    this.#portChecks?.serviceChanged(change);
    this.#silent?.serviceChanged(change);
  }

  #checkKeys(): string[] {
    return Array.from(this.#instances.checks(), ({ key }) => key);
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
    const known = this.#instances.check(key);
    if (known === undefined) this.#ranked.delete(key);
    if (known !== undefined && this.#observersOf(known).includes(this.#parts.self)) this.#checker.set(known);
    else this.#checker.delete(key);
    this.#ttlChecks?.update(key);
    this.#aggregator?.assignmentChanged(key);
  }

  #observersOf(known: KnownCheck): readonly NodeId[] {
    if (known.type === "ttl" || !isRanked(known, this.#pool)) return observersOf(known, this.#pool);
    return this.#ranked.getOrInsertComputed(known.key, () => observersOf(known, this.#pool));
  }

  /**
   * Passes on a changed result of a check that this node runs. The leader evaluates the result itself; any other node sends it to
   * the leader.
   */
  #resultChanged(key: string): void {
    if (this.#aggregator !== null) this.#aggregator.schedule(key);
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
      keys: () => this.#checker.keys(),
      vote: (key) => this.#checker.vote(key),
    });
  }

  #reportedCheck({ name, id, check }: ServiceReport): KnownCheck {
    const { state } = this.#parts;
    const found = state.instance({ service: name, id });
    if (found === undefined && state.service(name) === undefined)
      throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
    if (found === undefined) throw new DisterError("DISTER_ERR_INSTANCE_NOT_FOUND", { name, id });
    const checks = this.#instances.get(instanceKey({ service: name, id }))?.checks ?? [];
    const reported = checks.filter(({ type }) => type === "ttl");
    const named = reported.filter(({ definition }) => check === undefined || definition.id === check);
    if (named.length === 1) return named[0]!;
    if (reported.length > 0) {
      const allowed = `one of ${reported.map(({ definition }) => definition.id).join(", ")}`;
      throw new DisterError("DISTER_ERR_INVALID", { field: "check", got: check ?? "nothing", allowed });
    }
    const got = isAbsent(found) ? "an absent instance" : `an instance of type ${checks[0]?.type ?? "none"}`;
    const allowed = "an instance with a check of type ttl, as registered";
    throw new DisterError(
      "DISTER_ERR_INVALID",
      { field: "id", got, allowed },
      {
        message: `cannot accept the report: ${id} is ${got}. Reports are only for registered instances with a check of type ttl`,
      },
    );
  }
}

function resultsOf(check: KnownCheck, aggregator: HealthAggregator, state: HealthParts["state"]): CheckResults {
  const observers = aggregator.votesOf(check).map(([id, vote]) => {
    const node = state.machineOfAgent(id)?.name ?? id;
    const latencyMs = vote.latencyMs === null ? null : Math.round(vote.latencyMs * 1_000) / 1_000;
    const { output, checks } = vote;
    return { node, state: resultState(vote), output, latencyMs, checks, silentMs: aggregator.silentMs(id) };
  });
  return {
    id: check.definition.id,
    type: check.type,
    state: aggregator.decisionOf(check)?.status ?? "unknown",
    observers,
  };
}

import { TtlReports } from "@dister/health";
import { viewInstance } from "@dister/model";
import type { CoreStatus } from "@dister/raft";
import {
  type CheckResults,
  type Clock,
  DisterError,
  type InstanceChecks,
  LIMITS,
  type Logger,
  NO_MEMBERSHIP,
  type NodeId,
  type Rng,
  type Scheduler,
  type Service,
  type ServiceChange,
  type ServiceChecks,
  type StateReader,
  stateVersionOf,
  type Timer,
} from "@dister/types";
import type { ServiceReport } from "@dister/types/schemas";
import type { Gateway } from "../../gateway/gateway.ts";
import type { TtlChange } from "../../peers/member-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import type { Peers } from "../../peers/peers.ts";
import type { LatenciesMs } from "../services/latency-cache.ts";
import { Checker, type CheckerOptions } from "./checker.ts";
import { HealthAggregator, VOTES_EVERY_MS } from "./health-aggregator.ts";
import { Instances, instanceKey, type KnownCheck } from "./instances.ts";
import { meanLatencyMs, type ObserverReport } from "./observer-reports.ts";
import { isRanked, isSamePool, type ObserverPool, observersOf, poolOf } from "./observers.ts";
import { nextPart } from "./parts.ts";
import { ReportSender } from "./report-sender.ts";

/** Reports of applications in one call: with the longest keys and texts, far below the size of a frame. */
const FORWARDED_REPORTS = 250;

/** Settings for the health checks of services. */
export interface HealthOptions extends CheckerOptions {
  /** Number of servers that check each instance; 1: only the leader. Must be the same on every server. */
  readonly observers: number;
  /** Minimum time between two published changes of an instance, in milliseconds. */
  readonly dampingMs: number;
}

export const HEALTH_DEFAULTS: HealthOptions = Object.freeze({
  custom: "off",
  targets: [],
  secureContext: null,
  observers: 1,
  dampingMs: 5_000,
  jitter: 0.1,
  openMax: LIMITS.checksOpenMax,
});

export interface HealthParts {
  readonly self: NodeId;
  readonly raft: { status(): Pick<CoreStatus, "role" | "leader" | "membership" | "progress"> };
  readonly state: Pick<StateReader, "services" | "service" | "onChange" | "onReset">;
  readonly gateway: Pick<Gateway, "writeAsLeader" | "logTimeMs">;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * Checks the instances that are assigned to this node. On the leader, it also replicates the results of all observers,
 * but only changes.
 */
export class HealthMonitor {
  readonly #parts: HealthParts;
  readonly #options: HealthOptions;
  readonly #instances: Instances;
  readonly #checker: Checker;
  readonly #reports: TtlReports;
  readonly #sender: ReportSender;
  #aggregator: HealthAggregator | null = null;
  #pool: ObserverPool;
  /** Cached observers per check key. They are the same for all checks with one key. */
  readonly #ranked = new Map<string, readonly NodeId[]>();
  readonly #stopListening: (() => void)[] = [];
  /** Keys of the checks that must be started, updated, or stopped. */
  readonly #unassigned = new Set<string>();
  #isAssigning = false;
  /** Set while this node is the leader. */
  #forwarding: Timer | null = null;
  #stopped = false;

  constructor(parts: HealthParts, options: Partial<HealthOptions> = {}) {
    this.#parts = parts;
    this.#options = { ...HEALTH_DEFAULTS, ...options };
    const { clock, rng, logger } = parts;
    this.#instances = new Instances(clock);
    this.#pool = poolOf(NO_MEMBERSHIP, null, this.#options.observers);
    this.#reports = new TtlReports(clock);
    const onState = (key: string): void => this.#resultChanged(key);
    this.#checker = new Checker({ clock, rng, logger, reports: this.#reports, onState }, this.#options);
    this.#sender = this.#makeSender();
  }

  start(): void {
    const { state } = this.#parts;
    this.#instances.load(state.services());
    this.#stopListening.push(
      state.onChange((event) => {
        if (event.type === "service") this.#serviceChanged(event);
      }),
      state.onReset(() => {
        this.#instances.load(state.services());
        this.#ranked.clear();
        void this.#reassign([...this.#checker.keys(), ...this.#reports.keys(), ...this.#checkKeys()]);
      }),
    );
    this.statusChanged();
  }

  stop(): void {
    this.#stopped = true;
    for (const end of this.#stopListening) end();
    this.#unassigned.clear();
    this.#forwarding?.cancel();
    this.#forwarding = null;
    this.#sender.stop();
    this.#aggregator?.stop();
    this.#aggregator = null;
    this.#checker.stop();
  }

  /** Call this after a change of Raft's status: the leader or the observers may have changed. */
  statusChanged(): void {
    // Raft stops after the checks; ignore its last changes.
    if (this.#stopped) return;
    const { role, leader, membership } = this.#parts.raft.status();
    const before = this.#pool;
    this.#pool = poolOf(membership, leader, before.observers);
    const leads = role === "leader";
    if (leads !== (this.#aggregator !== null)) this.#startAggregating(leads);
    const sameMembers = isSamePool(before, this.#pool);
    if (before.leader === leader && sameMembers) return;
    if (!sameMembers) this.#ranked.clear();
    void this.#reassign(this.#checkKeys());
    if (before.leader !== leader) this.#sender.sendAll();
  }

  /** Handles `health.votes`. */
  receiveVotes(from: NodeId, votes: readonly ObserverReport[]): { wantsAll: boolean } {
    return { wantsAll: this.#leader().record(from, votes) };
  }

  /** Handles `health.ttlReports`. */
  receiveTtlReports(from: NodeId, { reports, isLast }: PeerRequest<"health.ttlReports">): void {
    const known = reports.filter(({ key }) => this.#instances.check(key) !== undefined);
    if (from === this.#pool.leader) this.#reports.merge(known, isLast);
  }

  /** Handles `health.ttlChanges`. */
  receiveTtlChanges(from: NodeId, changes: readonly TtlChange[]): void {
    if (from === this.#pool.leader) for (const change of changes) this.#reports.report(...change);
  }

  /**
   * Records reports of applications about themselves, all or none. A new status or text is checked at once.
   * @throws DisterError `DISTER_ERR_NOT_LEADER`, `DISTER_ERR_SERVICE_NOT_FOUND`, or `DISTER_ERR_INVALID` if it is not
   *   an instance of type `ttl`.
   */
  report(reports: readonly ServiceReport[]): void {
    const aggregator = this.#leader();
    const all = reports.map((report, position): TtlChange => {
      const { status, output = "" } = report;
      return [this.#reportedKey(report, position), status === "warning" ? status : status === 1, output];
    });
    const changes = all.filter((report) => this.#reports.report(...report));
    // A new text can be due now.
    for (const [key] of all) aggregator.schedule(key);
    if (changes.length === 0) return;
    for (const key of new Set(changes.map(([key]) => key))) {
      // A new leader may not have reached this check yet.
      this.#assign(key);
      this.#checker.checkNow(key);
    }
    this.#broadcast("health.ttlChanges", changes);
  }

  /** Latency of the first probe of each instance of a service, as known by this node. */
  latenciesOf(service: Service): LatenciesMs {
    const aggregator = this.#aggregator;
    return service.node.map(({ id }) => {
      const checks = this.#instances.get(instanceKey(service.name, id))?.checks ?? [];
      const known = checks.find(({ type }) => type !== "ttl") ?? checks[0];
      return aggregator === null || known === undefined ? undefined : meanLatencyMs(aggregator.votesOf(known));
    });
  }

  /**
   * Check results of a service.
   * @throws DisterError `DISTER_ERR_NOT_LEADER`.
   */
  checksOf({ name, type, node, protectedMs }: Service): ServiceChecks {
    const aggregator = this.#leader();
    const checks = node.map((instance): InstanceChecks => {
      const known = this.#instances.get(instanceKey(name, instance.id));
      const { id, state, status, since } = viewInstance(instance);
      const results = known?.checks.map((check) => resultsOf(check, aggregator)) ?? [];
      const details =
        instance.checks === undefined ? { observers: results[0]?.observers ?? [] } : { observers: [], checks: results };
      return { id, state, status, ...(since === undefined ? {} : { since }), retained: instance.retained, ...details };
    });
    return { name, type, protected: protectedMs > 0, instances: checks };
  }

  /** Statistics of this node's checks. */
  stats(): ReturnType<Checker["stats"]> {
    return this.#checker.stats();
  }

  #leader(): HealthAggregator {
    if (this.#aggregator === null) throw new DisterError("DISTER_ERR_NOT_LEADER", { leader: "another node" });
    return this.#aggregator;
  }

  #startAggregating(leads: boolean): void {
    this.#aggregator?.stop();
    this.#aggregator = null;
    this.#forwarding?.cancel();
    this.#forwarding = null;
    if (!leads) return this.#reports.pause();
    this.#reports.resume();
    void this.#forward();
    const { self, raft, state, gateway, clock, scheduler, logger } = this.#parts;
    this.#aggregator = new HealthAggregator(
      {
        ...{ self, state, gateway, clock, scheduler, logger, instances: this.#instances, checker: this.#checker },
        observersOf: (known) => this.#observersOf(known),
        peers: () => raft.status().progress,
        stateVersion: () => stateVersionOf(raft.status().membership),
      },
      this.#options,
    );
  }

  /** Sends the reports of applications to all other members periodically; the next call compensates for lost ones. */
  async #forward(): Promise<void> {
    const { clock, scheduler } = this.#parts;
    const timer = clock.setTimer(VOTES_EVERY_MS, () => void this.#forward());
    this.#forwarding = timer;
    const all = this.#reports.all();
    let reports = nextPart(all, FORWARDED_REPORTS);
    if (reports.length === 0) return;
    while (reports.length === FORWARDED_REPORTS) {
      this.#broadcast("health.ttlReports", { reports, isLast: false });
      if (scheduler.isBusy) await scheduler.next();
      if (this.#forwarding !== timer) return;
      reports = nextPart(all, FORWARDED_REPORTS);
    }
    this.#broadcast("health.ttlReports", { reports, isLast: true });
  }

  #broadcast<N extends "health.ttlReports" | "health.ttlChanges">(name: N, reports: PeerRequest<N>): void {
    const { self, peers, raft } = this.#parts;
    for (const { id } of raft.status().membership.members) {
      if (id === self) continue;
      peers.call(id, name, reports).catch(() => undefined);
    }
  }

  #serviceChanged(change: ServiceChange): void {
    void this.#reassign(this.#instances.update(change));
    this.#aggregator?.serviceChanged(change);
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

  /** Starts, updates, or stops a check according to the current assignment. */
  #assign(key: string): void {
    const known = this.#instances.check(key);
    if (known === undefined) this.#ranked.delete(key);
    if (known !== undefined && this.#observersOf(known).includes(this.#parts.self)) this.#checker.set(known);
    else this.#checker.delete(key);
    if (known?.type !== "ttl") this.#reports.delete(key);
    this.#aggregator?.assignmentChanged(key);
  }

  #observersOf(known: KnownCheck): readonly NodeId[] {
    if (!isRanked(known, this.#pool)) return observersOf(known, this.#pool);
    const cached = this.#ranked.get(known.key);
    if (cached !== undefined) return cached;
    const observers = observersOf(known, this.#pool);
    this.#ranked.set(known.key, observers);
    return observers;
  }

  /** Handles a new check result of this node. */
  #resultChanged(key: string): void {
    if (this.#aggregator !== null) this.#aggregator.schedule(key);
    else this.#sender.changed(key);
  }

  #makeSender(): ReportSender {
    const { peers, clock, logger, self } = this.#parts;
    return new ReportSender({
      peers,
      clock,
      logger,
      leader: () => (this.#pool.leader === self ? null : this.#pool.leader),
      keys: () => this.#checker.keys(),
      vote: (key) => this.#checker.vote(key),
    });
  }

  #reportedKey({ name, id, host, port, check }: ServiceReport, position: number): string {
    const service = this.#parts.state.service(name);
    if (service === undefined) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
    const found = service.node.find((instance) =>
      id === undefined ? instance.host === host && (instance.port ?? "") === (port ?? "") : instance.id === id,
    );
    const checks = (found && this.#instances.get(instanceKey(name, found.id))?.checks) ?? [];
    const reported = checks.filter(({ type }) => type === "ttl");
    const named = reported.filter(({ definition }) => check === undefined || definition.id === check);
    if (named.length === 1) return named[0]!.key;
    if (reported.length > 0) {
      const allowed = `one of ${reported.map(({ definition }) => definition.id).join(", ")}`;
      throw new DisterError("DISTER_ERR_INVALID", { field: `${position}.check`, got: check ?? "nothing", allowed });
    }
    const field = `${position}.${id === undefined ? "host" : "id"}`;
    const got = found === undefined ? `no instance of ${name}` : `an instance of type ${checks[0]?.type ?? "none"}`;
    const allowed = "an instance with a check of type ttl, as registered";
    throw new DisterError("DISTER_ERR_INVALID", { field, got, allowed });
  }
}

function resultsOf(check: KnownCheck, aggregator: HealthAggregator): CheckResults {
  const observers = aggregator.votesOf(check).map(([node, vote]) => {
    const latencyMs = vote.latencyMs === null ? null : Math.round(vote.latencyMs * 1_000) / 1_000;
    return { node, state: resultState(vote), output: vote.output, latencyMs, checks: vote.checks };
  });
  return {
    id: check.definition.id,
    type: check.type,
    state: aggregator.decisionOf(check)?.status ?? "unknown",
    observers,
  };
}

function resultState(result: ObserverReport): CheckResults["state"] {
  if (result.status === null) return "unknown";
  if (result.warning) return "warning";
  return result.status === 0 ? "critical" : "passing";
}

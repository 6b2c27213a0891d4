import { instanceKey, isAbsent, reportedOutput, viewInstance } from "@dister/model/services";
import type { CoreStatus } from "@dister/raft/internal";
import {
  DisterError,
  type LeaseId,
  type Logger,
  type NodeId,
  type Scheduler,
  type Service,
  type StateReader,
} from "@dister/types";
import type { CheckResults, InstanceChecks, ServiceChecks, ServiceReport } from "@dister/types/internal";
import { resultState } from "../../features/health/checker.ts";
import type { HealthMonitor } from "../../features/health/health-monitor.ts";
import type { Instances, KnownCheck } from "../../features/health/instances.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import type { LeaseKeeper } from "../lease-keeper.ts";
import type { Presence } from "../presence.ts";
import type { Term } from "../term.ts";
import type { LeaderGateway } from "../ttl-deadlines.ts";
import { HealthAggregator } from "./health-aggregator.ts";
import { meanLatencyMs } from "./observer-reports.ts";
import { PortChecks, type PortChecksParts } from "./port-checks.ts";
import { SilentInstances } from "./silent-instances.ts";
import { TtlChecks } from "./ttl-checks.ts";

export interface LeaderChecksParts {
  readonly self: NodeId;
  readonly raft: { status(): Pick<CoreStatus, "membership" | "progress"> };
  readonly state: Pick<
    StateReader,
    "services" | "service" | "instance" | "lease" | "machines" | "machineOfAgent" | "instancesOfAgent"
  >;
  readonly gateway: LeaderGateway;
  readonly health: HealthMonitor;
  readonly presence: Presence;
  readonly isAfterOutage: PortChecksParts["isAfterOutage"];
  readonly leases: Pick<LeaseKeeper, "graceMs">;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

/** Collects the results of all observers and the reports of programs during one term, and writes changes of status to the log. */
export class LeaderChecks {
  readonly #parts: LeaderChecksParts;
  readonly #instances: Instances;
  readonly #aggregator: HealthAggregator;
  readonly #ttlChecks: TtlChecks;
  readonly #portChecks: PortChecks;

  constructor(term: Term, parts: LeaderChecksParts) {
    const { raft, health } = parts;
    const { instances, checker, reachable } = health;
    const shared = { ...parts, instances, checker, reachable };
    const ttlChecks = new TtlChecks(term, shared);
    const aggregator = new HealthAggregator(
      term,
      {
        ...shared,
        observersOf: (known) => health.observersOf(known),
        peers: () => raft.status().progress,
        waitsForLogTime: () => ttlChecks.hasLoggedDeadlines,
      },
      health.options,
    );
    const portChecks = new PortChecks(term, { ...shared, aggregator, ttlChecks });
    const silent = new SilentInstances(term, shared);
    this.#parts = parts;
    this.#instances = instances;
    this.#aggregator = aggregator;
    this.#ttlChecks = ttlChecks;
    this.#portChecks = portChecks;
    const stopListening = health.reportTo({
      serviceChanged: (change) => {
        for (const part of [aggregator, portChecks, silent]) part.serviceChanged(change);
      },
      assignmentChanged: (key) => {
        ttlChecks.update(key);
        aggregator.assignmentChanged(key);
      },
      resultChanged: (key) => aggregator.schedule(key),
    });
    term.onEnd(stopListening);
  }

  /** See {@link TtlChecks.isWaiting}. */
  get isWaiting(): boolean {
    return this.#ttlChecks.isWaiting;
  }

  /** Handles `health.votes`. */
  receiveVotes(from: NodeId, { votes }: PeerRequest<"health.votes">): { wantsAll: boolean } {
    return { wantsAll: this.#aggregator.record(from, votes) };
  }

  /** Takes the results that come with heartbeats. @returns the agents whose results the leader lacks. */
  receiveReports({ agents, reports }: PeerRequest<"health.heartbeats">): string[] {
    for (const report of reports) this.#aggregator.recordOfAgent(report);
    return this.#aggregator.incomplete(agents);
  }

  /** Call this when programs renew their leases, which shows that they run. */
  leasesRenewed(ids: readonly LeaseId[]): void {
    this.#portChecks.leasesRenewed(ids);
  }

  /**
   * Handles `health.report`: records reports of applications about themselves, and resolves when they have been applied.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`, `DISTER_ERR_INSTANCE_NOT_FOUND`, or `DISTER_ERR_INVALID` if a report names
   * no check of type `ttl`. Then no report is recorded. Otherwise as {@link TtlChecks.report}.
   */
  async report(reports: readonly ServiceReport[]): Promise<void> {
    const checks = reports.map((report) => this.#reportedCheck(report));
    await Promise.all(
      reports.map((report, position) => {
        const { status } = report;
        const output = reportedOutput(status, report.output);
        return this.#ttlChecks.report(checks[position]!, {
          status,
          output,
          reachable: status === "critical",
        });
      }),
    );
  }

  /** Returns the mean latency of the first probing check of each instance, in milliseconds, by instance id. */
  latenciesOf(service: Service): ReadonlyMap<string, number> {
    const aggregator = this.#aggregator;
    const latenciesMs = new Map<string, number>();
    for (const { id } of service.instances) {
      const known = this.#instances
        .get(instanceKey({ service: service.name, id }))
        ?.checks.find(({ type }) => type !== "ttl");
      const latencyMs = known && meanLatencyMs(aggregator.votesOf(known));
      if (latencyMs !== undefined) latenciesMs.set(id, latencyMs);
    }
    return latenciesMs;
  }

  /** Handles `health.checks`: returns the latest check results for each instance of a service. */
  checksOf({ name, instances }: Service): ServiceChecks {
    const aggregator = this.#aggregator;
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

  /** Returns the results of a `ttl` check. The leader is shown as the observer, because it receives the reports. */
  #reportedResults(known: KnownCheck): CheckResults {
    const { id, status: state, output } = known.published;
    const reports = { checks: this.#ttlChecks.reportCount(known.key), silentMs: this.#ttlChecks.silentMs(known) };
    const observers =
      state === "unknown" ? [] : [{ node: this.#parts.self, state, output, latencyMs: null, ...reports }];
    return { id, type: known.type, state, observers };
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

function resultsOf(check: KnownCheck, aggregator: HealthAggregator, state: LeaderChecksParts["state"]): CheckResults {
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

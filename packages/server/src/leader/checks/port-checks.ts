import { instanceKey, isAbsent, isInDoubt, passesOwnChecks } from "@dister/model/services";
import type { LeaseId, Logger, StateReader, Timer } from "@dister/types";
import type { PortChange, PortFailure, ServiceChange } from "@dister/types/internal";
import type { Checker } from "../../features/health/checker.ts";
import type { Instances, KnownInstance } from "../../features/health/instances.ts";
import { PacedQueue } from "../../features/health/paced-queue.ts";
import type { ReachablePorts } from "../../features/health/reachable-ports.ts";
import { isUnrenewed } from "../../features/health/renewals.ts";
import type { Gateway } from "../../gateway/gateway.ts";
import { AGENT_SILENT_MS } from "../../peers/agent-messages.ts";
import type { Presence } from "../presence.ts";
import type { Term } from "../term.ts";
import type { HealthAggregator } from "./health-aggregator.ts";
import { WRITE_INSTANCES } from "./status-publisher.ts";
import type { TtlChecks } from "./ttl-checks.ts";

const CONNECTIONS_PER_SECOND = 500;
/**
 * The shortest pause between two connections to a port, in milliseconds. The pause grows to a tenth of the silence, so that even a
 * lease of an hour costs fewer than the 100 bare connections after which MySQL blocks a host, where a program sees them.
 */
const PAUSE_MS_MIN = 500;
const PAUSES_PER_SILENCE = 10;
/** Milliseconds in which failures are collected for one write, and between two searches for failures that are over. */
const COALESCE_MS = 20;
const AGAIN_MS = 100;

export interface PortChecksParts {
  readonly state: Pick<StateReader, "machineOfAgent" | "instancesOfAgent" | "instance" | "lease">;
  readonly gateway: Pick<Gateway, "writeAsLeader">;
  readonly instances: Pick<Instances, "get" | "keys">;
  readonly reachable: Pick<ReachablePorts, "has" | "remembers">;
  readonly aggregator: Pick<HealthAggregator, "decisionOf">;
  readonly ttlChecks: Pick<TtlChecks, "reportCount">;
  readonly checker: Pick<Checker, "connect">;
  readonly presence: Pick<Presence, "listen" | "silentAgents" | "fallSilent">;
  readonly isAfterOutage: () => boolean;
  readonly logger: Logger;
}

/** The time from when an agent falls silent until it is heard again. */
interface Silence {
  readonly sinceMs: number;
  /** The leases that the agent's instances had at `sinceMs`. */
  readonly leases: readonly LeaseId[];
  /** Starts the next round of connections. */
  timer?: Timer;
}

/**
 * Runs on the leader, and connects to the ports of an agent's instances while that agent is silent. A kernel accepts connections
 * however busy its machine is, so a failure shows that the program or its machine is gone, long before the agent's lease ends.
 * After an outage, each TTL starts anew, so it also connects once to the port of each program that has not renewed its own.
 *
 * A failure is first *found* (`#found`), and then *stored* as the instance's `portFailure` (`#stored`). It ends when the agent has
 * been heard and has reported the instance's checks anew, or when the instance renews a lease of its own.
 */
export class PortChecks {
  readonly #term: Term;
  readonly #parts: PortChecksParts;
  readonly #silences = new Map<string, Silence>();
  /** The leases of the silent agents' instances that have not been renewed during the silence. */
  readonly #unrenewed = new Set<LeaseId>();
  readonly #queue: PacedQueue;
  /** The keys of the instances whose port is yet to be tried after an outage, or has refused. Their failures last until a renewal. */
  readonly #doubted = new Set<string>();
  /** Until then, the leader may not know of an outage yet, and so doubts each instance whose port refuses. */
  #hasTriedUnrenewed = false;
  /** This set and the two below contain instances by their keys. */
  readonly #connecting = new Set<string>();
  readonly #found = new Map<string, PortChange>();
  readonly #stored = new Set<string>();
  /** True from the planning of a write until its end. */
  #isPlanned = false;

  constructor(term: Term, parts: PortChecksParts) {
    const { instances, presence } = parts;
    this.#term = term;
    this.#parts = parts;
    this.#queue = new PacedQueue(term.unpausedClock, CONNECTIONS_PER_SECOND, (key) => this.#check(key));
    for (const agent of presence.silentAgents()) this.#beginSilence(agent);
    presence.listen({
      silenceChanged: (agent, isSilent) => (isSilent ? this.#beginSilence(agent) : this.#endSilence(agent)),
    });
    for (const key of instances.keys()) this.#track(key);
    // A new leader gives each agent its full time, unless a port has already failed.
    for (const key of this.#stored) presence.fallSilent(instances.get(key)!.instance.agent!);
    // The doubts of the last leader are not in the state.
    const inherited = [...this.#stored].filter((key) => this.#isUnrenewed(instances.get(key)!));
    for (const key of inherited) this.#doubt(key);
    term.unpausedClock.setTimer(AGENT_SILENT_MS, () => this.#doubtUnrenewed(new Set(inherited)));
  }

  leasesRenewed(ids: readonly LeaseId[]): void {
    for (const id of ids) this.#unrenewed.delete(id);
  }

  serviceChanged({ name, instances }: ServiceChange): void {
    for (const { id } of instances) this.#track(instanceKey({ service: name, id }));
  }

  #track(key: string): void {
    if (this.#parts.instances.get(key)?.instance.portFailure === undefined) return void this.#stored.delete(key);
    this.#stored.add(key);
    this.#plan(AGAIN_MS);
  }

  #doubtUnrenewed(inherited: ReadonlySet<string>): void {
    const { instances, isAfterOutage } = this.#parts;
    this.#hasTriedUnrenewed = true;
    if (!isAfterOutage()) {
      for (const key of this.#doubted.difference(inherited)) this.#doubted.delete(key);
      return;
    }
    for (const key of instances.keys()) {
      const known = instances.get(key)!;
      const hasFailed = known.instance.portFailure !== undefined || this.#found.has(key);
      if (known.instance.agent !== undefined && !hasFailed && this.#isUnrenewed(known)) this.#doubt(key);
    }
  }

  #doubt(key: string): void {
    this.#doubted.add(key);
    this.#queue.add(key);
  }

  #beginSilence(agent: string): void {
    const leases = this.#instancesOf(agent).flatMap(({ instance }) => instance.lease ?? []);
    const silence = { sinceMs: this.#term.unpausedClock.nowMs(), leases };
    for (const id of leases) this.#unrenewed.add(id);
    this.#silences.set(agent, silence);
    this.#round(agent, silence);
  }

  #endSilence(agent: string): void {
    const { timer, leases } = this.#silences.get(agent)!;
    timer?.cancel();
    this.leasesRenewed(leases);
    this.#silences.delete(agent);
  }

  #round(agent: string, silence: Silence): void {
    const { state } = this.#parts;
    const clock = this.#term.unpausedClock;
    const open = this.#instancesOf(agent).filter((known) => this.#isWorthChecking(known));
    if (open.length === 0 && state.machineOfAgent(agent)?.lease === undefined) return;
    for (const { key } of open) this.#queue.addUrgent(key);
    const pauseMs = Math.max(PAUSE_MS_MIN, (clock.nowMs() - silence.sinceMs) / PAUSES_PER_SILENCE);
    silence.timer = clock.setTimer(pauseMs, () => this.#round(agent, silence));
  }

  #instancesOf(agent: string): KnownInstance[] {
    const { state, instances } = this.#parts;
    return state.instancesOfAgent(agent).flatMap((name) => instances.get(instanceKey(name)) ?? []);
  }

  /** Whether callers can get an instance for which nobody vouches. */
  #isWorthChecking(known: KnownInstance): boolean {
    const { instance } = known;
    if (instance.away || instance.portFailure || isAbsent(instance)) return false;
    return (passesOwnChecks(instance) || isInDoubt(instance)) && this.#isUnheard(known);
  }

  /** Whether the agent of an instance is silent and its program has renewed no lease since, or the program is still in doubt. */
  #isUnheard(known: KnownInstance): boolean {
    const { agent = "", lease } = known.instance;
    return (this.#silences.has(agent) && (lease === undefined || this.#unrenewed.has(lease))) || this.#isDoubted(known);
  }

  #isDoubted(known: KnownInstance): boolean {
    return this.#doubted.has(known.key) && this.#isUnrenewed(known);
  }

  #isUnrenewed({ service, instance }: KnownInstance): boolean {
    return isUnrenewed(this.#parts.state, service, instance.id);
  }

  #check(key: string): boolean {
    const { instances, reachable, checker } = this.#parts;
    const known = instances.get(key);
    if (known?.instance.portFailure !== undefined) return this.#checkAgain(known);
    if (known === undefined || !this.#isWorthChecking(known)) return false;
    const wasReached = reachable.has(key);
    if (!(wasReached || reachable.remembers(key)) || this.#connecting.has(key) || this.#found.has(key)) return false;
    const silence = this.#silences.get(known.instance.agent!);
    this.#connecting.add(key);
    void checker.connect(known.instance).then(({ failure }) => {
      this.#connecting.delete(key);
      if (failure !== "refused") this.#doubted.delete(key);
      else if (!this.#hasTriedUnrenewed) this.#doubted.add(key);
      if (this.#silences.get(known.instance.agent!) !== silence) return;
      // A port that is only remembered may be behind a new firewall, so its instance stays a last resort.
      if (failure === "refused") this.#fail(known, wasReached ? "refused" : "unreachable");
      // The machine of an agent that is heard would refuse the connection if only the program had ended.
      const isLost = silence !== undefined && (failure === "timeout" || failure === "unreachable");
      if (isLost) this.#fail(known, "unreachable");
    });
    return true;
  }

  /** Ends the doubt about an instance that has failed, unless its port still refuses. */
  #checkAgain(known: KnownInstance): boolean {
    if (!this.#isDoubted(known)) return false;
    void this.#parts.checker.connect(known.instance).then(({ failure }) => {
      if (failure !== "refused") this.#doubted.delete(known.key);
    });
    return true;
  }

  #fail(known: KnownInstance, failure: PortFailure): void {
    this.#found.set(known.key, changeOf(known, failure));
    this.#plan(COALESCE_MS);
  }

  #plan(ms: number): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#term.unpausedClock.setTimer(ms, () => void this.#publish());
  }

  async #publish(): Promise<void> {
    const { gateway, logger } = this.#parts;
    const changes = [...this.#takeFailures(), ...this.#endedFailures()];
    try {
      for (let at = 0; at < changes.length && !this.#term.isOver; at += WRITE_INSTANCES) {
        const part = changes.slice(at, at + WRITE_INSTANCES);
        await gateway.writeAsLeader({ type: "portStatus", changes: part });
        logChanges(logger, part);
      }
    } catch (error) {
      // The next connection finds a failure again, and the next search finds those that are over.
      if (!this.#term.isOver) logger.warn("cannot replicate a port failure, retrying", { error });
    }
    this.#isPlanned = false;
    if (this.#found.size + this.#stored.size > 0) this.#plan(this.#found.size > 0 ? COALESCE_MS : AGAIN_MS);
  }

  #takeFailures(): PortChange[] {
    const failures = [...this.#found].filter(([key]) => {
      const known = this.#parts.instances.get(key);
      return known !== undefined && this.#isUnheard(known);
    });
    this.#found.clear();
    return failures.map(([, change]) => change);
  }

  #endedFailures(): PortChange[] {
    const { instances } = this.#parts;
    const isOver = (known: KnownInstance): boolean =>
      !this.#isUnheard(known) && (this.#silences.has(known.instance.agent!) || this.#hasNewResults(known));
    return Array.from(this.#stored, (key) => instances.get(key)!)
      .filter(isOver)
      .map((known) => changeOf(known, undefined));
  }

  /**
   * Whether the state shows a result for each check from after the failure, which has started the checks again. An instance that was
   * only unreachable needs no new report, because the TTL of a report can be an hour.
   */
  #hasNewResults({ instance, checks }: KnownInstance): boolean {
    const { aggregator, ttlChecks } = this.#parts;
    return checks.every((check) => {
      const { status } = check.published;
      if (check.type !== "ttl") return aggregator.decisionOf(check)?.status === status;
      return isInDoubt(instance) || status === "critical" || ttlChecks.reportCount(check.key) > 0;
    });
  }
}

function changeOf(
  { service, instance: { id, definedIndex } }: KnownInstance,
  failure: PortFailure | undefined,
): PortChange {
  return { service, id, definedIndex, failure };
}

function logChanges(logger: Logger, changes: readonly PortChange[]): void {
  for (const { service, id: instance, failure } of changes) {
    if (failure === undefined) logger.info("port failure ended", { service, instance });
    else logger.info("port failed", { service, instance, failure });
  }
}

import { instanceKey, isAbsent, isInDoubt, passesOwnChecks } from "@dister/model/services";
import type { Clock, LeaseId, Logger, Scheduler, ServiceInstance, StateReader, Timer } from "@dister/types";
import type { MachineChange, PortChange, PortFailure, ServiceChange } from "@dister/types/internal";
import type { Gateway } from "../../../gateway/gateway.ts";
import type { Checker } from "../checker.ts";
import type { HealthAggregator } from "../health-aggregator.ts";
import type { Instances, KnownInstance } from "../instances.ts";
import { WRITE_INSTANCES } from "../status-publisher.ts";
import type { TtlChecks } from "../ttl-checks.ts";
import { AgentSilence } from "./agent-silence.ts";
import { PacedQueue } from "./paced-queue.ts";
import type { ReachablePorts } from "./reachable-ports.ts";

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
  readonly state: Pick<StateReader, "machines" | "machineOfAgent" | "instancesOfAgent">;
  readonly gateway: Pick<Gateway, "writeAsLeader">;
  readonly instances: Pick<Instances, "get" | "keys">;
  readonly reachable: Pick<ReachablePorts, "has">;
  readonly aggregator: Pick<HealthAggregator, "decisionOf">;
  readonly ttlChecks: Pick<TtlChecks, "reportCount">;
  readonly checker: Pick<Checker, "connect">;
  /** Stands still while this process is paused. */
  readonly clock: Pick<Clock, "nowMs" | "setTimer">;
  readonly scheduler: Scheduler;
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
 *
 * A failure is first *found* (`#found`), and then *stored* as the instance's `portFailure` (`#stored`). It ends when the agent has
 * been heard and has reported the instance's checks anew, or when the instance renews a lease of its own.
 */
export class PortChecks {
  readonly #parts: PortChecksParts;
  readonly #agents: AgentSilence;
  readonly #silences = new Map<string, Silence>();
  /** The leases of the silent agents' instances that have not been renewed during the silence. */
  readonly #unrenewed = new Set<LeaseId>();
  readonly #queue: PacedQueue;
  /** This set and the two below contain instances by their keys. */
  readonly #connecting = new Set<string>();
  readonly #found = new Map<string, PortChange>();
  readonly #stored = new Set<string>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(parts: PortChecksParts) {
    const { state, instances, clock, scheduler } = parts;
    this.#parts = parts;
    this.#queue = new PacedQueue(clock, CONNECTIONS_PER_SECOND, (key) => this.#check(key));
    const onChange = (agent: string, isSilent: boolean) =>
      isSilent ? this.#beginSilence(agent) : this.#endSilence(agent);
    this.#agents = new AgentSilence({ clock, scheduler, onChange });
    // A new leader cannot know the last heartbeats, so it gives each agent its full time, unless a port has already failed.
    for (const machine of state.machines()) this.#agents.heard(machine);
    for (const key of instances.keys()) this.#track(key);
    for (const key of this.#stored) this.#agents.fallSilent(instances.get(key)!.instance.agent!);
  }

  /** Takes the agents that have sent a heartbeat to any member. */
  heard(agents: readonly string[]): void {
    for (const agent of agents) {
      const machine = this.#parts.state.machineOfAgent(agent);
      if (machine !== undefined) this.#agents.heard(machine);
    }
  }

  leasesRenewed(ids: readonly LeaseId[]): void {
    for (const id of ids) this.#unrenewed.delete(id);
  }

  machineChanged(change: MachineChange): void {
    this.#agents.machineChanged(change);
  }

  serviceChanged({ name, instances }: ServiceChange): void {
    for (const { id } of instances) this.#track(instanceKey({ service: name, id }));
  }

  stop(): void {
    this.#isStopped = true;
    this.#agents.stop();
    for (const agent of this.#silences.keys()) this.#endSilence(agent);
    this.#queue.clear();
    this.#timer?.cancel();
  }

  #track(key: string): void {
    if (this.#parts.instances.get(key)?.instance.portFailure === undefined) return void this.#stored.delete(key);
    this.#stored.add(key);
    this.#plan(AGAIN_MS);
  }

  #beginSilence(agent: string): void {
    const leases = this.#instancesOf(agent).flatMap(({ instance }) => instance.lease ?? []);
    const silence = { sinceMs: this.#parts.clock.nowMs(), leases };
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
    const { state, clock } = this.#parts;
    const open = this.#instancesOf(agent).filter(({ instance }) => this.#isWorthChecking(instance));
    if (open.length === 0 && state.machineOfAgent(agent)?.lease === undefined) return;
    for (const { key } of open) this.#queue.add(key);
    const pauseMs = Math.max(PAUSE_MS_MIN, (clock.nowMs() - silence.sinceMs) / PAUSES_PER_SILENCE);
    silence.timer = clock.setTimer(pauseMs, () => this.#round(agent, silence));
  }

  #instancesOf(agent: string): KnownInstance[] {
    const { state, instances } = this.#parts;
    return state.instancesOfAgent(agent).flatMap((name) => instances.get(instanceKey(name)) ?? []);
  }

  /** Whether callers can get an instance for which nobody vouches. */
  #isWorthChecking(instance: ServiceInstance): boolean {
    if (instance.away || instance.portFailure || isAbsent(instance)) return false;
    return (passesOwnChecks(instance) || isInDoubt(instance)) && this.#isUnheard(instance);
  }

  /** Whether the agent of an instance is silent, and its program has renewed no lease since. */
  #isUnheard({ agent = "", lease }: ServiceInstance): boolean {
    return this.#silences.has(agent) && (lease === undefined || this.#unrenewed.has(lease));
  }

  #check(key: string): boolean {
    const { instances, reachable, checker } = this.#parts;
    const known = instances.get(key);
    if (known === undefined || !this.#isWorthChecking(known.instance)) return false;
    if (!reachable.has(key) || this.#connecting.has(key) || this.#found.has(key)) return false;
    const silence = this.#silences.get(known.instance.agent!);
    this.#connecting.add(key);
    void checker.connect(known.instance).then(({ failure }) => {
      this.#connecting.delete(key);
      if (this.#silences.get(known.instance.agent!) !== silence) return;
      if (failure === "refused") this.#fail(known, "refused");
      if (failure === "timeout" || failure === "unreachable") this.#fail(known, "unreachable");
    });
    return true;
  }

  #fail(known: KnownInstance, failure: PortFailure): void {
    this.#found.set(known.key, changeOf(known, failure));
    this.#plan(COALESCE_MS);
  }

  #plan(ms: number): void {
    if (!this.#isStopped) this.#timer ??= this.#parts.clock.setTimer(ms, () => void this.#publish());
  }

  async #publish(): Promise<void> {
    const { gateway, logger } = this.#parts;
    const changes = [...this.#takeFailures(), ...this.#endedFailures()];
    try {
      for (let at = 0; at < changes.length && !this.#isStopped; at += WRITE_INSTANCES) {
        const part = changes.slice(at, at + WRITE_INSTANCES);
        await gateway.writeAsLeader({ type: "portStatus", changes: part });
        logChanges(logger, part);
      }
    } catch (error) {
      // The next connection finds a failure again, and the next search finds those that are over.
      if (!this.#isStopped) logger.warn("cannot replicate a port failure, retrying", { error });
    }
    this.#timer = undefined;
    if (this.#found.size + this.#stored.size > 0) this.#plan(this.#found.size > 0 ? COALESCE_MS : AGAIN_MS);
  }

  #takeFailures(): PortChange[] {
    const failures = [...this.#found].filter(([key]) => {
      const known = this.#parts.instances.get(key);
      return known !== undefined && this.#isUnheard(known.instance);
    });
    this.#found.clear();
    return failures.map(([, change]) => change);
  }

  #endedFailures(): PortChange[] {
    const { instances } = this.#parts;
    const isOver = (known: KnownInstance): boolean =>
      this.#silences.has(known.instance.agent!) ? !this.#isUnheard(known.instance) : this.#hasNewResults(known);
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

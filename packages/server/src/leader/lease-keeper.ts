import { instanceKey, isDependencyMet } from "@dister/model/services";
import type { CoreStatus } from "@dister/raft/internal";
import {
  type ChangeEvent,
  type Clock,
  DisterError,
  type Lease,
  type LeaseId,
  LIMITS,
  type Logger,
  type StateReader,
  type Timer,
} from "@dister/types";
import type { MachineChange, ServiceChange } from "@dister/types/internal";
import { AWAITED_TTL_MS_MAX, overdueMsMax } from "../peers/overdue-leases.ts";
import type { Presence } from "./presence.ts";
import { ReturningAgents } from "./returning-agents.ts";
import type { Term } from "./term.ts";
import { BatchedWrites, type LeaderGateway, startTimers, timeLeftMs } from "./ttl-deadlines.ts";

/** Shortest time between two searches for expired leases, which limits their cost. */
const SEARCH_MS = 100;
/** One write ends no further leases once they hold this many keys. Deleting this many keys takes about 2 ms. */
const KEYS_MAX = 1_000;
/** One write ends no further leases once they hold this many instances. Ending this many takes about 20 ms. */
const INSTANCES_MAX = 2_500;

/**
 * The expiry time of a lease that can no longer be renewed, because it has lost its member or an instance, or its end was
 * proposed.
 */
const OVER = Number.NEGATIVE_INFINITY;

export interface LeaseKeeperParts {
  readonly raft: { status(): Pick<CoreStatus, "membership"> };
  readonly state: Pick<
    StateReader,
    | "lease"
    | "leases"
    | "leaseKeyCount"
    | "leaseInstanceCount"
    | "locks"
    | "instance"
    | "machineOfAgent"
    | "machineCount"
    | "agentOfLease"
    | "onChange"
  >;
  readonly gateway: LeaderGateway;
  readonly presence: Pick<Presence, "listen" | "heardMs" | "returnedMs">;
  readonly logger: Logger;
}

/** A lease or a `ttl` check that was not renewed in time. */
interface OverdueTtl {
  /** The agent on whose machine the program runs that should have renewed it. */
  readonly agent: string | undefined;
  readonly ttlMs: number;
  /** The time since the TTL ran out. */
  readonly overdueMs: number;
}

/**
 * Runs during one term of the leader, and ends leases that are not renewed in time, or that depend on a member, an agent, or an instance that is
 * gone. It also ends lock delays: the time for which a lock stays unavailable after its holder was lost.
 *
 * Each leader writes only the first renewal of a lease to the log, and tracks later renewals in memory; see
 * `ttl-deadlines.ts`. A lease therefore ends at the earliest one TTL after its last renewal, and at the latest after
 * about two TTLs, however often the leader changes. Time in which the leader's process is paused does not count. The
 * leases of a machine last longer while the fleet reconnects; see {@link ReturningAgents}.
 *
 * The keeper is *starting* until the deadlines are in the log, and then *active* (`#returning` is set). Only an active keeper accepts
 * renewals. A lease whose expiry is `OVER` is never renewed again in that term.
 */
export class LeaseKeeper {
  readonly #term: Term;
  readonly #parts: LeaseKeeperParts;
  readonly #clock: Clock;
  /** The time at which each lease expires. */
  readonly #expiresMs = new Map<LeaseId, number>();
  readonly #renewals: BatchedWrites<LeaseId>;
  #returning: ReturningAgents | undefined;
  /**
   * For each lock that is blocked for a while after losing its holder, when it becomes available again. The times are log times:
   * milliseconds since the cluster was created.
   */
  readonly #delays = new Map<string, number>();
  /** Leases that depend on instances or an agent. */
  readonly #dependent = new Map<LeaseId, Lease>();
  /** The ids of the leases that depend on an instance, by the key of that instance. */
  readonly #ofInstance = new Map<string, Set<LeaseId>>();
  /** Leases whose end is being written. */
  readonly #ending = new Set<LeaseId>();
  /** The leases of agents and instances from before this term that have not been renewed in it. */
  readonly #unrenewed = new Set<LeaseId>();
  #timer: Timer | null = null;
  #dueMs = Number.POSITIVE_INFINITY;
  /** The latest time to which the end of a TTL was postponed. */
  #graceEndMs = Number.NEGATIVE_INFINITY;

  constructor(term: Term, parts: LeaseKeeperParts) {
    this.#term = term;
    this.#parts = parts;
    this.#clock = term.unpausedClock;
    const writer = { term, gateway: parts.gateway };
    this.#renewals = new BatchedWrites(writer, LIMITS.leasesPerWriteMax, (leases) => ({ type: "leaseRenew", leases }));
    void this.#start();
  }

  /** True while a lease from before this term may be that of a dead instance, or a TTL that has run out may be waiting for the fleet. */
  get isWaiting(): boolean {
    return this.#unrenewed.size > 0 || this.#clock.nowMs() <= this.#graceEndMs;
  }

  /** Renews leases on the leader, for the call `lease.renew`. A majority must already have confirmed that this node still leads. */
  async renew(ids: readonly LeaseId[]): Promise<readonly Lease[]> {
    const { state } = this.#parts;
    const expiresMs = this.#started();
    const leases = ids.map((id) => {
      const lease = state.lease(id);
      if (lease === undefined || lease.isInherited || expiresMs.get(id) === OVER)
        throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
      return lease;
    });
    for (const { id, ttlMs } of leases) {
      expiresMs.set(id, Math.max(expiresMs.get(id) ?? 0, this.#clock.nowMs() + ttlMs));
      this.#unrenewed.delete(id);
    }
    // Write the renewal of each lease that has a deadline in the log. Otherwise, the next leader would end it at that deadline.
    const logged = leases.filter(({ endsAtMs }) => endsAtMs !== undefined);
    await Promise.all(logged.map(({ id }) => this.#renewals.write(id)));
    return leases;
  }

  /**
   * Renews the leases of agents on the leader, for the call `health.heartbeats`. Agents whose leases have ended are ignored. Nobody
   * relies on the remaining time of these leases, so this neither needs a confirmed leader nor waits for the log.
   */
  renewAgents(agents: readonly string[]): void {
    this.#started();
    this.#renewUnawaited(agents.flatMap((agent) => this.#renewableLeaseOf(agent) ?? []));
  }

  /**
   * Decides whether a TTL that has run out must wait, because it belongs to a machine of a fleet that is still reconnecting.
   * @returns the milliseconds after which to ask again, or 0 if the TTL ends now.
   */
  graceMs({ agent, ttlMs, overdueMs }: OverdueTtl): number {
    const leftMs = overdueMsMax(this.#parts.state.machineCount()) - overdueMs;
    if (agent === undefined || leftMs <= 0) return 0;
    if (this.#returning === undefined) return SEARCH_MS;
    if (this.#renewableLeaseOf(agent) === undefined) return 0;
    const nowMs = this.#clock.nowMs();
    const awaitedMs = this.#returning.awaitedUntilMs(agent, ttlMs, nowMs - overdueMs) - nowMs;
    const graceMs = Math.max(0, Math.ceil(Math.min(leftMs, awaitedMs)));
    if (graceMs > 0) this.#graceEndMs = Math.max(this.#graceEndMs, nowMs + graceMs);
    return graceMs;
  }

  /** Handles `lease.left`: returns the time that each lease has left. @param only - their ids, or null for all leases. */
  left(only: LeaseId | readonly LeaseId[] | null): [id: LeaseId, leftMs: number | null][] {
    const expiresMs = this.#started();
    const nowMs = this.#clock.nowMs();
    const ids = only === null ? [...expiresMs.keys()] : [only].flat().filter((id) => expiresMs.has(id));
    return ids.map((id) => {
      const leftMs = Math.max(0, Math.floor(expiresMs.get(id)! - nowMs));
      return [id, Number.isFinite(leftMs) ? leftMs : null];
    });
  }

  #renewableLeaseOf(agent: string): LeaseId | undefined {
    const { state } = this.#parts;
    const id = state.machineOfAgent(agent)?.lease;
    if (id === undefined || state.lease(id)!.isInherited) return undefined;
    return (this.#expiresMs.get(id) ?? OVER) === OVER ? undefined : id;
  }

  /** The next heartbeat repeats a write that has failed. */
  #renewUnawaited(leases: readonly LeaseId[]): void {
    this.renew(leases).catch((error: unknown) => {
      this.#parts.logger.debug("renewals of agents not written", { error });
    });
  }

  #started(): Map<LeaseId, number> {
    if (this.#returning === undefined) throw new DisterError("DISTER_ERR_NO_LEADER");
    return this.#expiresMs;
  }

  async #start(): Promise<void> {
    const { state, gateway, presence } = this.#parts;
    const term = this.#term;
    const isMissing = (): boolean => [...state.leases()].some(({ ttlMs, endsAtMs }) => ttlMs > 0 && !endsAtMs);
    await startTimers({ term, gateway }, "leases", isMissing);
    if (term.isOver) return;
    const returning = new ReturningAgents(this.#clock, presence);
    this.#returning = returning;
    presence.listen({
      returned: (agent, heardMs) => {
        if (this.#renewableLeaseOf(agent) !== undefined) returning.returned(heardMs);
      },
    });
    term.onEnd(state.onChange((event) => this.#stateChanged(event)));
    const logTimeMs = gateway.logClock.nowMs();
    for (const lease of state.leases())
      this.#add(lease, lease.endsAtMs ? timeLeftMs(lease.endsAtMs, logTimeMs) : lease.ttlMs);
    for (const { id, ttlMs } of state.leases()) {
      const hasInstances = state.agentOfLease(id) !== undefined || state.leaseInstanceCount(id) > 0;
      if (hasInstances && ttlMs > 0 && ttlMs <= AWAITED_TTL_MS_MAX) this.#unrenewed.add(id);
    }
    for (const { name, delayedUntilMs } of state.locks()) this.#lockChanged(name, delayedUntilMs);
    // Search for expired leases at once, because this term can be short.
    await this.#endDue();
  }

  #stateChanged(event: ChangeEvent): void {
    if (event.type === "lease") this.#leaseChanged(event.id, event.lease);
    if (event.type === "lock") this.#lockChanged(event.name, event.lock?.delayedUntilMs ?? 0);
    if (event.type === "members") for (const lease of this.#parts.state.leases()) this.#endIfOrphaned(lease);
    if (event.type === "service") this.#serviceChanged(event);
    if (event.type === "machine") this.#machineChanged(event);
  }

  #leaseChanged(id: LeaseId, lease: Lease | null): void {
    if (lease === null) {
      this.#expiresMs.delete(id);
      this.#unrenewed.delete(id);
      for (const key of instanceKeys(this.#dependent.get(id))) {
        const leases = this.#ofInstance.get(key);
        if (leases?.delete(id) && leases.size === 0) this.#ofInstance.delete(key);
      }
      this.#dependent.delete(id);
      return;
    }
    this.#add(lease, lease.ttlMs);
    this.#scheduleLogging();
  }

  #add(lease: Lease, leftMs: number): void {
    if ((lease.instances ?? lease.agent) !== undefined) this.#dependent.set(lease.id, lease);
    for (const key of instanceKeys(lease)) this.#ofInstance.getOrInsertComputed(key, () => new Set()).add(lease.id);
    this.#expire(lease.id, lease.ttlMs === 0 ? Number.POSITIVE_INFINITY : this.#clock.nowMs() + leftMs);
    if (lease.isInherited && lease.ttlMs === 0) this.#expire(lease.id, OVER);
    this.#endIfOrphaned(lease);
  }

  #serviceChanged({ name, instances }: ServiceChange): void {
    const leases = new Set(
      instances.flatMap(({ id }) => [...(this.#ofInstance.get(instanceKey({ service: name, id })) ?? [])]),
    );
    for (const id of leases) this.#endIfOrphaned(this.#dependent.get(id)!);
  }

  #machineChanged({ machine, previous }: MachineChange): void {
    if (previous?.agent === undefined) return;
    // The first heartbeat of a node that has restarted is no return, so its lease would not wait for that heartbeat.
    const hasRestarted = previous.stopped ? !machine?.stopped : machine?.place?.boot !== previous.place?.boot;
    const restarted = hasRestarted ? this.#renewableLeaseOf(previous.agent) : undefined;
    if (restarted !== undefined) this.#renewUnawaited([restarted]);
    for (const lease of this.#dependent.values()) if (lease.agent === previous.agent) this.#endIfOrphaned(lease);
  }

  #endIfOrphaned({ id, member, agent, needsAgent, isInherited, instances = [] }: Lease): void {
    const { raft, state } = this.#parts;
    // An inherited lease outlives its member and that member's agent: a restore replaces both, and the holder still relies on the TTL.
    const hasMember =
      member === undefined || isInherited || raft.status().membership.members.some((one) => one.id === member);
    const hasInstances = instances.every((one) => isDependencyMet(one, state.instance(one)));
    const machine = agent === undefined ? undefined : state.machineOfAgent(agent);
    const isAgentReplaced = isInherited === true && machine === undefined;
    const hasAgent = agent === undefined || isAgentReplaced || (needsAgent ? machine?.lease : machine) !== undefined;
    if (!hasMember || !hasAgent || !hasInstances) this.#expire(id, OVER);
  }

  #expire(id: LeaseId, atMs: number): void {
    this.#expiresMs.set(id, atMs);
    this.#schedule(atMs);
  }

  #lockChanged(name: string, delayedUntilMs: number): void {
    if (delayedUntilMs === 0) this.#delays.delete(name);
    else {
      this.#delays.set(name, delayedUntilMs);
      this.#schedule(this.#clock.nowMs() + delayedUntilMs - this.#parts.gateway.logClock.nowMs());
      this.#scheduleLogging();
    }
  }

  #scheduleLogging(): void {
    this.#schedule(this.#clock.nowMs() + this.#parts.gateway.logClock.untilLoggingMs());
  }

  #schedule(dueMs: number): void {
    if (dueMs >= this.#dueMs) return;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    this.#timer = this.#clock.setTimer(Math.max(SEARCH_MS, dueMs - this.#clock.nowMs()), () => void this.#endDue());
  }

  async #endDue(): Promise<void> {
    const { gateway, logger } = this.#parts;
    if (this.#term.isOver) return;
    this.#timer?.cancel();
    this.#dueMs = Number.POSITIVE_INFINITY;
    const leases = this.#findExpired();
    const isDelayOver = this.#findDelayOver();
    const waitsForLogTime = this.#delays.size > 0 || this.#hasLoggedDeadlines();
    if (leases.length === 0 && !isDelayOver) {
      if (!waitsForLogTime) return;
      if (gateway.logClock.untilLoggingMs() > 0) return this.#scheduleLogging();
    }
    for (const id of leases) {
      this.#ending.add(id);
      // The lease stays unrenewable even if the write fails, because its entry can still be committed.
      this.#expiresMs.set(id, OVER);
    }
    try {
      await gateway.writeAsLeader({ type: "leaseEnd", leases, isExpiry: true });
      if (leases.length > 0) logger.info("leases expired", { count: leases.length, first: leases.slice(0, 10) });
      this.#scheduleLogging();
    } catch (error) {
      logger.debug("expired leases not ended yet", { count: leases.length, error });
      this.#schedule(this.#clock.nowMs() + SEARCH_MS);
    } finally {
      for (const id of leases) this.#ending.delete(id);
    }
  }

  /** Returns as many expired leases as one log entry can end, and schedules the next search for the remaining leases. */
  #findExpired(): LeaseId[] {
    const { state } = this.#parts;
    const nowMs = this.#clock.nowMs();
    const leases: LeaseId[] = [];
    let nextMs = Number.POSITIVE_INFINITY;
    let keys = 0;
    let instances = 0;
    for (const [id, expiresMs] of this.#expiresMs) {
      if (this.#ending.has(id)) continue;
      const hasRoom = leases.length < LIMITS.leasesPerWriteMax && keys < KEYS_MAX && instances < INSTANCES_MAX;
      const dueMs = expiresMs > nowMs || expiresMs === OVER ? expiresMs : nowMs + this.#graceOf(id, nowMs - expiresMs);
      if (dueMs <= nowMs && hasRoom) {
        leases.push(id);
        keys += state.leaseKeyCount(id);
        instances += state.leaseInstanceCount(id);
      } else nextMs = Math.min(nextMs, dueMs);
    }
    this.#schedule(nextMs);
    return leases;
  }

  #graceOf(id: LeaseId, overdueMs: number): number {
    const { state } = this.#parts;
    const lease = state.lease(id);
    if (lease === undefined || lease.isInherited) return 0;
    return this.graceMs({ agent: state.agentOfLease(id), ttlMs: lease.ttlMs, overdueMs });
  }

  /**
   * A lock can stay blocked for a while after losing its holder. Returns true if that delay is over for any lock, and schedules
   * another check for the delays that are still running.
   */
  #findDelayOver(): boolean {
    const nowMs = this.#clock.nowMs();
    const logTimeMs = this.#parts.gateway.logClock.nowMs();
    let isOver = false;
    for (const untilMs of this.#delays.values()) {
      if (untilMs <= logTimeMs) isOver = true;
      else this.#schedule(nowMs + untilMs - logTimeMs);
    }
    return isOver;
  }

  #hasLoggedDeadlines(): boolean {
    for (const { endsAtMs } of this.#parts.state.leases()) if (endsAtMs !== undefined) return true;
    return false;
  }
}

function instanceKeys(lease: Lease | undefined): string[] {
  return lease?.instances?.map(instanceKey) ?? [];
}

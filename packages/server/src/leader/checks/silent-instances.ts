import { instanceKey } from "@dister/model/services";
import type { CoreStatus } from "@dister/raft/internal";
import { LAST_RESORT_END_VERSION } from "@dister/store/internal";
import type { Logger, NodeId, ServiceInstance, StateReader } from "@dister/types";
import { type LastResortEnd, type ServiceChange, stateVersionOf } from "@dister/types/internal";
import type { Checker } from "../../features/health/checker.ts";
import type { Instances, KnownInstance } from "../../features/health/instances.ts";
import { PacedQueue } from "../../features/health/paced-queue.ts";
import type { ReachablePorts } from "../../features/health/reachable-ports.ts";
import type { Gateway } from "../../gateway/gateway.ts";
import type { Expiry, Presence } from "../presence.ts";
import type { Term } from "../term.ts";
import { WRITE_INSTANCES } from "./status-publisher.ts";

const ROUND_MS = 500;
const CONNECTIONS_PER_SECOND = 100;
/** The pause between two connections to a port grows to a fifth of the silence, because some programs count bare connections. */
const PAUSE_MS_MIN = 1_000;
const PAUSES_PER_SILENCE = 5;

interface SilentInstancesParts {
  readonly self: NodeId;
  readonly raft: { status(): Pick<CoreStatus, "membership" | "progress"> };
  readonly state: Pick<StateReader, "lease">;
  readonly gateway: Pick<Gateway, "writeAsLeader">;
  readonly instances: Pick<Instances, "get" | "keys">;
  readonly reachable: Pick<ReachablePorts, "has">;
  readonly checker: Pick<Checker, "connect">;
  readonly presence: Pick<Presence, "memberHeard" | "wasHeardThroughout">;
  readonly logger: Logger;
}

interface Silence {
  readonly sinceMs: number;
  /** Undefined if the silence has begun with the agent's, or before this term. */
  readonly expiry: Expiry | undefined;
  connectsAtMs: number;
  isRefused: boolean;
}

/**
 * Runs during one term of the leader, and ends the last resort of a silent instance as soon as there is evidence about the instance
 * itself: the node on its machine was heard for the whole TTL that its program has missed, or its port refuses a connection.
 */
export class SilentInstances {
  readonly #term: Term;
  readonly #parts: SilentInstancesParts;
  /** This map and the next contain instances by their keys. */
  readonly #silences = new Map<string, Silence>();
  /** The state no longer has a lease when the event about its instances arrives. */
  readonly #leaseTtlsMs = new Map<string, number>();
  readonly #queue: PacedQueue;

  constructor(term: Term, parts: SilentInstancesParts) {
    this.#term = term;
    this.#parts = parts;
    this.#queue = new PacedQueue(term.unpausedClock, CONNECTIONS_PER_SECOND, (key) => this.#connect(key));
    for (const key of parts.instances.keys()) this.#track(key, null);
    term.unpausedClock.setTimer(0, () => void this.#round());
  }

  serviceChanged({ name, instances }: ServiceChange): void {
    for (const { id, previous } of instances) this.#track(instanceKey({ service: name, id }), previous);
  }

  #track(key: string, previous: ServiceInstance | null): void {
    const { instances, state } = this.#parts;
    const instance = instances.get(key)?.instance;
    // A program that registers again may be another one, so nothing that was found before counts against it.
    const isNew = previous?.health !== "silent" || previous.definedIndex !== instance?.definedIndex;
    if (instance?.health !== "silent") this.#silences.delete(key);
    else if (isNew || !this.#silences.has(key)) {
      const sinceMs = this.#term.unpausedClock.nowMs();
      const ttlMs = previous === null ? undefined : this.#missedTtlMs(key, instance, previous);
      const expiry = ttlMs === undefined ? undefined : { atMs: sinceMs, ttlMs };
      this.#silences.set(key, { sinceMs, expiry, connectsAtMs: sinceMs, isRefused: false });
    }
    const ttlMs = instance?.lease === undefined ? undefined : state.lease(instance.lease)?.ttlMs;
    if (ttlMs === undefined) this.#leaseTtlsMs.delete(key);
    else this.#leaseTtlsMs.set(key, ttlMs);
  }

  /** The TTL of the lease or the `ttl` check whose expiry is the cause of a change. */
  #missedTtlMs(key: string, instance: ServiceInstance, previous: ServiceInstance): number | undefined {
    if (previous.lease !== undefined && instance.lease === undefined) return this.#leaseTtlsMs.get(key);
    const isCritical = ({ checkStates }: ServiceInstance, at: number) => checkStates[at]?.status === "critical";
    const missed = instance.checks.find(
      ({ type }, at) => type === "ttl" && isCritical(instance, at) && !isCritical(previous, at),
    );
    return missed?.ttlMs;
  }

  async #round(): Promise<void> {
    const { self, raft, presence } = this.#parts;
    const { membership, progress } = raft.status();
    const nowMs = this.#term.unpausedClock.nowMs();
    presence.memberHeard(self, nowMs);
    for (const { id, silentMs } of progress) if (silentMs < ROUND_MS) presence.memberHeard(id, nowMs - silentMs);
    if (stateVersionOf(membership) >= LAST_RESORT_END_VERSION) {
      for (const [key, { connectsAtMs }] of this.#silences) if (connectsAtMs <= nowMs) this.#queue.add(key);
      await this.#publish();
    }
    this.#term.unpausedClock.setTimer(ROUND_MS, () => void this.#round());
  }

  #connect(key: string): boolean {
    const { instances, reachable, checker } = this.#parts;
    const silence = this.#silences.get(key);
    if (silence === undefined) return false;
    const nowMs = this.#term.unpausedClock.nowMs();
    silence.connectsAtMs = nowMs + Math.max(PAUSE_MS_MIN, (nowMs - silence.sinceMs) / PAUSES_PER_SILENCE);
    if (!reachable.has(key)) return false;
    void checker.connect(instances.get(key)!.instance).then(({ failure }) => {
      silence.isRefused ||= failure === "refused";
    });
    return true;
  }

  async #publish(): Promise<void> {
    const { instances, gateway, logger } = this.#parts;
    const ends = [...this.#silences].flatMap(([key, silence]) => this.#endOf(instances.get(key)!, silence) ?? []);
    try {
      for (let at = 0; at < ends.length && !this.#term.isOver; at += WRITE_INSTANCES) {
        const part = ends.slice(at, at + WRITE_INSTANCES);
        await gateway.writeAsLeader({ type: "lastResortEnd", instances: part.map(({ end }) => end) });
        for (const { end, reason } of part)
          logger.info("last resort ended", { service: end.service, instance: end.id, reason });
      }
    } catch (error) {
      if (!this.#term.isOver) logger.warn("cannot end last resorts or remove instances, retrying", { error });
    }
  }

  #memberAt(host: string | undefined): NodeId | undefined {
    if (host === undefined) return undefined;
    return this.#parts.raft.status().membership.members.find(({ address }) => address.host === host)?.id;
  }

  #endOf({ service, instance }: KnownInstance, { expiry, isRefused }: Silence) {
    const node = instance.agent ?? instance.member ?? this.#memberAt(instance.local);
    const isOwnSilence =
      node !== undefined && expiry !== undefined && this.#parts.presence.wasHeardThroughout(node, expiry);
    if (!isOwnSilence && !isRefused) return undefined;
    const end: LastResortEnd = { service, id: instance.id, untilMs: instance.lastResortUntilMs! };
    return { end, reason: isOwnSilence ? "its node was heard while it was silent" : "its port refuses connections" };
  }
}

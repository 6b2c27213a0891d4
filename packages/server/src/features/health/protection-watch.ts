import {
  hasDeadline,
  instanceKey,
  isAway,
  isExpiredForGood,
  isForgotten,
  isLastResortOver,
  isMachineForgotten,
  isProtectionOver,
  protectionOf,
} from "@dister/model";
import type {
  Clock,
  Logger,
  Service,
  ServiceChange,
  ServiceInstance,
  StateReader,
  Timer,
} from "@dister/types/internal";
import type { LeaderGateway } from "../../gateway/leader-timers.ts";

const CHECK_MS = 1_000;
/** Delay of the first round, in milliseconds. It is shorter than later ones, because the leader's term can be short. */
const FIRST_CHECK_MS = 100;

interface WatchParts {
  readonly state: Pick<StateReader, "services" | "machines">;
  readonly gateway: Pick<LeaderGateway, "writeAsLeader" | "logClock">;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Evaluates the checks of an instance again. When most of a service fails at once, its unreachable instances are kept in use.
   * This is called periodically for each of them, because it may have become reachable again.
   */
  readonly recheck: (key: string) => void;
  /**
   * True if the replicated state contains a deadline of a `ttl` check. The leader must then write the time to the log at
   * intervals, because the state has no other clock.
   */
  readonly waitsForLogTime: () => boolean;
}

/**
 * Runs on the leader, and triggers the time limits of services, because the state machine has no clock. When a limit is due, it
 * writes an empty command that carries the time. The state machine then stops keeping failed instances in use (under mass-failure
 * protection, or as a last resort), and removes instances and machines that have been gone for too long. While a limit is
 * pending, this class writes the time at intervals. It also logs the start and end of each protection.
 */
export class ProtectionWatch {
  readonly #parts: WatchParts;
  readonly #protected = new Map<string, Service>();
  /** The instances that have a deadline, by the name of their service and their id. Each round looks only at these instances. */
  readonly #withDeadline = new Map<string, { service: Service; instances: Map<string, ServiceInstance> }>();
  #timer: Timer;
  #stopped = false;

  constructor(parts: WatchParts) {
    this.#parts = parts;
    for (const service of parts.state.services()) this.serviceChanged(service.name, service);
    this.#timer = parts.clock.setTimer(FIRST_CHECK_MS, () => void this.#check());
  }

  /** Updates the deadlines and the protection of a service. @param change - without it, all instances of the service are read. */
  serviceChanged(name: string, service: Service | null, change?: ServiceChange): void {
    const { logger } = this.#parts;
    if (service === null) this.#withDeadline.delete(name);
    else this.#updateDeadlines(service, change);
    const was = this.#protected.get(name);
    if (service === null || service.protectedMs === 0) {
      this.#protected.delete(name);
      if (was !== undefined) logger.info("service protection ended", { service: name, ...counts(service) });
      return;
    }
    this.#protected.set(name, service);
    if (was === undefined) {
      const reason = "too many instances became critical at once and remain in use: see the health checks guide";
      logger.warn("service protected", { service: name, ...counts(service), reason });
    }
  }

  stop(): void {
    this.#stopped = true;
    this.#timer.cancel();
  }

  #updateDeadlines(service: Service, change: ServiceChange | undefined): void {
    // A new `forget` of the service affects all its instances.
    const isPartial = change !== undefined && change.service?.forget === change.previous?.forget;
    const changed = isPartial ? change.instances : service.node.map((instance) => ({ id: instance.id, instance }));
    const known = isPartial ? this.#withDeadline.get(service.name)?.instances : undefined;
    const instances = known ?? new Map<string, ServiceInstance>();
    for (const { id, instance } of changed) {
      if (instance !== null && hasDeadline(instance, service)) instances.set(id, instance);
      else instances.delete(id);
    }
    if (instances.size === 0) this.#withDeadline.delete(service.name);
    else this.#withDeadline.set(service.name, { service, instances });
  }

  async #check(): Promise<void> {
    const { state, gateway, logger, recheck } = this.#parts;
    for (const { name, node } of this.#protected.values()) {
      for (const { id, retained } of node) if (retained) recheck(instanceKey({ service: name, id }));
    }
    const nowMs = gateway.logClock.nowMs();
    const waiting = [...this.#withDeadline.values()].flatMap(({ service, instances }) =>
      [...instances.values()].map((instance) => ({ service, instance })),
    );
    const forgotten = waiting
      .filter(({ service, instance }) => isForgotten(instance, service, nowMs))
      .map(({ service, instance }) => instanceKey({ service: service.name, id: instance.id }));
    if (forgotten.length > 0) {
      logger.warn("removing instances that were critical for too long", {
        count: forgotten.length,
        first: forgotten.slice(0, 10),
      });
    }
    const away = state.machines().filter(isAway);
    const isWaiting = this.#protected.size + waiting.length + away.length > 0 || this.#parts.waitsForLogTime();
    const isDue =
      forgotten.length > 0 ||
      away.some((machine) => isMachineForgotten(machine, nowMs)) ||
      waiting.some(({ instance }) => isLastResortOver(instance, nowMs) || isExpiredForGood(instance, nowMs)) ||
      [...this.#protected.values()].some((service) => isOver(service, nowMs));
    if (isDue || (isWaiting && gateway.logClock.untilLoggingMs() <= 0)) {
      await gateway.writeAsLeader({ type: "serviceStatus", changes: [] }).catch((error: unknown) => {
        if (!this.#stopped) logger.warn("cannot end protections or remove instances, retrying", { error });
      });
    }
    if (!this.#stopped) this.#timer = this.#parts.clock.setTimer(CHECK_MS, () => void this.#check());
  }
}

function isOver(service: Service, nowMs: number): boolean {
  const settings = protectionOf(service);
  return settings !== null && isProtectionOver(service, settings, nowMs);
}

function counts(service: Service | null): { instances: number; kept: number } {
  const instances = service?.node ?? [];
  return { instances: instances.length, kept: instances.filter(({ retained }) => retained).length };
}

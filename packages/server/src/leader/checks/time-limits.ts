import {
  hasDeadline,
  instanceKey,
  isAway,
  isExpiredForGood,
  isForgotten,
  isLastResortOver,
  isMachineForgotten,
} from "@dister/model/services";
import type { Logger, Service, ServiceInstance, StateReader } from "@dister/types";
import type { ServiceChange } from "@dister/types/internal";
import type { Term } from "../term.ts";
import type { LeaderGateway } from "../ttl-deadlines.ts";

const CHECK_MS = 1_000;
/** Delay of the first round, in milliseconds. It is shorter than later ones, because the leader's term can be short. */
const FIRST_CHECK_MS = 100;

interface TimeLimitsParts {
  readonly state: Pick<StateReader, "services" | "machines">;
  readonly gateway: Pick<LeaderGateway, "writeAsLeader" | "logClock">;
  readonly logger: Logger;
  /**
   * True if the replicated state contains a deadline of a `ttl` check. The leader must then write the time to the log at
   * intervals, because the state has no other clock.
   */
  readonly waitsForLogTime: () => boolean;
}

/**
 * Runs on the leader, and triggers the time limits of services, because the state machine has no clock. When a limit is due, it
 * writes an empty command that carries the time. The state machine then stops using silent instances as a last resort, and
 * removes instances and machines that have been gone for too long. While a limit is pending, this class writes the time at intervals.
 */
export class TimeLimits {
  readonly #term: Term;
  readonly #parts: TimeLimitsParts;
  /** The instances that have a deadline, by the name of their service and their id. Each round looks only at these instances. */
  readonly #withDeadline = new Map<string, { service: Service; instances: Map<string, ServiceInstance> }>();

  constructor(term: Term, parts: TimeLimitsParts) {
    this.#term = term;
    this.#parts = parts;
    for (const service of parts.state.services()) this.serviceChanged(service.name, service);
    term.clock.setTimer(FIRST_CHECK_MS, () => void this.#check());
  }

  /** Updates the deadlines of a service. @param change - without it, all instances of the service are read. */
  serviceChanged(name: string, service: Service | null, change?: ServiceChange): void {
    if (service === null) this.#withDeadline.delete(name);
    else this.#updateDeadlines(service, change);
  }

  #updateDeadlines(service: Service, change: ServiceChange | undefined): void {
    // A new `forgetMs` of the service affects all its instances.
    const isPartial = change !== undefined && change.service?.forgetMs === change.previous?.forgetMs;
    const changed = isPartial ? change.instances : service.instances.map((instance) => ({ id: instance.id, instance }));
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
    const { state, gateway, logger } = this.#parts;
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
    const isWaiting = waiting.length + away.length > 0 || this.#parts.waitsForLogTime();
    const isDue =
      forgotten.length > 0 ||
      away.some((machine) => isMachineForgotten(machine, nowMs)) ||
      waiting.some(({ instance }) => isLastResortOver(instance, nowMs) || isExpiredForGood(instance, nowMs));
    if (isDue || (isWaiting && gateway.logClock.untilLoggingMs() <= 0)) {
      await gateway.writeAsLeader({ type: "serviceStatus", changes: [] }).catch((error: unknown) => {
        if (!this.#term.isOver) logger.warn("cannot end last resorts or remove instances, retrying", { error });
      });
    }
    this.#term.clock.setTimer(CHECK_MS, () => void this.#check());
  }
}

import { instanceKey, isAbsent, passesOwnChecks } from "@dister/model/services";
import type { Clock, ServiceInstance, StateReader, Timer } from "@dister/types";
import type { ServiceChange } from "@dister/types/internal";
import { isOwnMachine, writtenAddress } from "@dister/types/internal/addresses";
import type { Checker } from "./checker.ts";
import { hasTtl, type Instances } from "./instances.ts";
import { PacedQueue } from "./paced-queue.ts";

const CONNECTIONS_PER_SECOND = 100;
/** The delay after the first failure, in milliseconds. It doubles with each further failure, up to `RETRY_MS_MAX`. */
const RETRY_MS = 1_000;
const RETRY_MS_MAX = 3_600_000;

interface ReachablePortsParts {
  readonly state: Pick<StateReader, "machineOfAgent">;
  readonly instances: Pick<Instances, "get" | "keys">;
  readonly checker: Pick<Checker, "connect">;
  readonly clock: Clock;
}

/** A port is *open* (waiting for an attempt, or in one), *failed* (`retry` is set), or *reached*. */
interface Port {
  readonly service: string;
  readonly address: string;
  isReached: boolean;
  failureCount: number;
  retry: Timer | undefined;
}

/**
 * Finds out which ports this server can reach, among those of instances that can fall silent. Only at those does a later failure say something about the
 * program, and not about a firewall. Every server does this, so that a new leader knows it from the start of its term.
 *
 * The server connects to a passing instance until it has succeeded once, because some programs log or count bare connections. It
 * starts over when the port has failed, because the cause may have been a new firewall.
 */
export class ReachablePorts {
  readonly #parts: ReachablePortsParts;
  /** The ports by the keys of their instances. */
  readonly #ports = new Map<string, Port>();
  /** The number of reached ports, by service. */
  readonly #reachedCounts = new Map<string, number>();
  readonly #queue: PacedQueue;
  #isEnabled = false;

  constructor(parts: ReachablePortsParts) {
    this.#parts = parts;
    this.#queue = new PacedQueue(parts.clock, CONNECTIONS_PER_SECOND, (key) => this.#attempt(key));
  }

  /** Whether this server has connected to the port of an instance. */
  has(key: string): boolean {
    return this.#ports.get(key)?.isReached ?? false;
  }

  /** Whether this server tries the port of an instance, and has connected to some port of the same service. */
  hasBeside(key: string): boolean {
    const port = this.#ports.get(key);
    return port !== undefined && this.#reachedCounts.has(port.service);
  }

  /** Starts or ends the work. A member that cannot become the leader needs to know no port. */
  enable(isEnabled: boolean): void {
    if (isEnabled === this.#isEnabled) return;
    this.#isEnabled = isEnabled;
    this.#queue.clear();
    this.reload();
  }

  /** Call this when all instances have been replaced. The services take turns, so that each soon has a result. */
  reload(): void {
    const { instances } = this.#parts;
    const keys = new Set([...this.#ports.keys(), ...instances.keys()]);
    const byService = Map.groupBy(keys, (key) => instances.get(key)?.service);
    const turns = [...byService.values()].flatMap((ofService) => [...ofService.entries()]);
    for (const [, key] of turns.sort(([a], [b]) => a - b)) this.#update(key);
  }

  serviceChanged({ name, instances }: ServiceChange): void {
    for (const { id, instance, previous } of instances) {
      const beginsToPass =
        instance !== null && previous !== null && passesOwnChecks(instance) && !passesOwnChecks(previous);
      const key = instanceKey({ service: name, id });
      if (beginsToPass && !this.has(key)) this.#forget(key);
      this.#update(key);
    }
  }

  #update(key: string): void {
    const { instance, service = "" } = this.#parts.instances.get(key) ?? {};
    const address = instance && this.#addressOf(instance);
    if (this.#ports.get(key)?.address !== address) this.#forget(key);
    if (address === undefined || this.#ports.has(key) || !passesOwnChecks(instance!)) return;
    this.#ports.set(key, { service, address, isReached: false, failureCount: 0, retry: undefined });
    this.#queue.add(key);
  }

  /** Undefined if the leader has no reason to connect to the instance. Loopback would be the server's own machine. */
  #addressOf(instance: ServiceInstance): string | undefined {
    const { agent, host, port, away, portFailure, health } = instance;
    if (!this.#isEnabled || !host || !port || portFailure || isOwnMachine(host)) return undefined;
    if (health === "silent") return writtenAddress(host, port);
    if (away || isAbsent(instance)) return undefined;
    if (agent === undefined) return hasTtl(instance) ? writtenAddress(host, port) : undefined;
    const machine = this.#parts.state.machineOfAgent(agent);
    // An agent at loopback runs on the only machine of its cluster, with which the leader ends too.
    return machine === undefined || isOwnMachine(machine.address) ? undefined : writtenAddress(host, port);
  }

  #forget(key: string): void {
    const port = this.#ports.get(key);
    port?.retry?.cancel();
    if (port?.isReached) this.#countReached(port, -1);
    this.#ports.delete(key);
  }

  #countReached({ service }: Port, change: 1 | -1): void {
    const count = (this.#reachedCounts.get(service) ?? 0) + change;
    if (count === 0) this.#reachedCounts.delete(service);
    else this.#reachedCounts.set(service, count);
  }

  #attempt(key: string): boolean {
    const { instances, checker, clock } = this.#parts;
    const port = this.#ports.get(key);
    if (port === undefined) return false;
    void checker.connect(instances.get(key)!.instance).then(({ ok }) => {
      if (this.#ports.get(key) !== port) return;
      if (ok !== port.isReached) this.#countReached(port, ok ? 1 : -1);
      port.isReached = ok;
      const delayMs = Math.min(RETRY_MS * 2 ** port.failureCount++, RETRY_MS_MAX);
      port.retry = ok ? undefined : clock.setTimer(delayMs, () => this.#queue.add(key));
    });
    return true;
  }
}

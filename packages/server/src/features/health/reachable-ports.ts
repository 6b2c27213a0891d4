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

/** The pause before a change is saved, in milliseconds. It grows with the list, so that saving takes a constant share of the time. */
const SAVE_MS = 1_000;
const SAVE_MS_PER_PORT = 1;

/** Keeps the reached ports, as `host:port`, across a restart. */
export interface PortStore {
  readonly saved: readonly string[];
  /** Replaces what is saved, without waiting for the disk. */
  save(addresses: readonly string[]): void;
}

export interface ReachablePortsParts {
  readonly state: Pick<StateReader, "machineOfAgent">;
  readonly instances: Pick<Instances, "get" | "keys">;
  readonly checker: Pick<Checker, "connect">;
  readonly clock: Clock;
  /** Without it, a restart forgets the ports. */
  readonly portStore?: PortStore | undefined;
  /** False until the state has been current. Before that, it can lack instances whose ports are saved. */
  readonly hasCaughtUp: () => boolean;
}

/** A port is *open* (waiting for an attempt, or in one), *failed* (`retry` is set), or *reached*. */
interface Port {
  readonly address: string;
  /** True if the server had reached the address before its restart. */
  readonly isRemembered: boolean;
  isReached: boolean;
  failureCount: number;
  retry: Timer | undefined;
}

/**
 * Finds out which ports this server can reach, among those of instances that can fall silent. Only at those does a later failure say something about the
 * program, and not about a firewall. Every server does this, so that a new leader knows it from the start of its term.
 *
 * The server connects to a passing instance until it has succeeded once, because some programs log or count bare connections. It
 * starts over when the port has failed, because the cause may have been a new firewall. The ports are saved, because after a loss of
 * power, it is too late to reach those of the dead machines.
 */
export class ReachablePorts {
  readonly #parts: ReachablePortsParts;
  /** The ports by the keys of their instances. */
  readonly #ports = new Map<string, Port>();
  /** The addresses from before the restart. The first save empties it. */
  readonly #remembered: Set<string>;
  readonly #queue: PacedQueue;
  #isEnabled = false;
  /** Set while a change is not saved. */
  #saveTimer: Timer | undefined;

  constructor(parts: ReachablePortsParts) {
    this.#parts = parts;
    this.#remembered = new Set(parts.portStore?.saved);
    this.#queue = new PacedQueue(parts.clock, CONNECTIONS_PER_SECOND, (key) => this.#attempt(key));
  }

  /** Whether this server has connected to the port of an instance. */
  has(key: string): boolean {
    return this.#ports.get(key)?.isReached ?? false;
  }

  /** Whether this server had connected to the port of an instance before its restart. It may have moved behind a firewall since. */
  remembers(key: string): boolean {
    return this.#ports.get(key)?.isRemembered ?? false;
  }

  /** Starts or ends the work. A member that cannot become the leader needs to know no port. */
  enable(isEnabled: boolean): void {
    if (isEnabled === this.#isEnabled) return;
    if (this.#saveTimer !== undefined) this.#save();
    this.#isEnabled = isEnabled;
    this.#queue.clear();
    this.reload();
  }

  /** Call this when all instances have been replaced. */
  reload(): void {
    for (const key of new Set([...this.#ports.keys(), ...this.#parts.instances.keys()])) this.#update(key);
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
    const instance = this.#parts.instances.get(key)?.instance;
    const address = instance && this.#addressOf(instance);
    if (this.#ports.get(key)?.address !== address) this.#forget(key);
    if (address === undefined || this.#ports.has(key) || !passesOwnChecks(instance!)) return;
    const isRemembered = this.#remembered.has(address);
    this.#ports.set(key, { address, isRemembered, isReached: false, failureCount: 0, retry: undefined });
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
    if (port === undefined) return;
    port.retry?.cancel();
    this.#ports.delete(key);
    // A change that the log only repeats is older than what was saved.
    if (this.#parts.hasCaughtUp()) this.#remembered.delete(port.address);
    this.#planSave();
  }

  #planSave(): void {
    const { clock, portStore, hasCaughtUp } = this.#parts;
    if (!this.#isEnabled || portStore === undefined) return;
    this.#saveTimer ??= clock.setTimer(SAVE_MS + SAVE_MS_PER_PORT * this.#ports.size, () => {
      this.#save();
      if (!hasCaughtUp()) this.#planSave();
    });
  }

  #save(): void {
    const { portStore, hasCaughtUp } = this.#parts;
    this.#saveTimer?.cancel();
    this.#saveTimer = undefined;
    if (!hasCaughtUp()) return;
    this.#remembered.clear();
    const known = [...this.#ports.values()].filter(({ isReached, isRemembered }) => isReached || isRemembered);
    portStore?.save(known.map(({ address }) => address));
  }

  #attempt(key: string): boolean {
    const { instances, checker, clock } = this.#parts;
    const port = this.#ports.get(key);
    if (port === undefined) return false;
    void checker.connect(instances.get(key)!.instance).then(({ ok }) => {
      if (this.#ports.get(key) !== port) return;
      port.isReached = ok;
      if (ok) this.#planSave();
      const delayMs = Math.min(RETRY_MS * 2 ** port.failureCount++, RETRY_MS_MAX);
      port.retry = ok ? undefined : clock.setTimer(delayMs, () => this.#queue.add(key));
    });
    return true;
  }
}

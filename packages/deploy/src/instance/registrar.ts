// Keeps one `dister run` registered as an instance of its service, at the present address of its machine.

import type { CheckDefinition, RegisterOptions, Registration } from "@dister/client";
import { serviceOfProcess } from "@dister/model/deploys";
import { retry } from "@dister/model/scheduling";
import { LIMITS, type LogId } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { PROCESSES_CHECK } from "../records/report.ts";
import { watchListing } from "./listing.ts";
import type { ClusterParts } from "./reconciler.ts";

/** How an instance is registered. All times are in milliseconds. */
export interface RegistrarOptions extends Pick<RegisterOptions, "tags" | "local" | "installed"> {
  readonly service: string;
  /** The process type. */
  readonly type: string;
  readonly id: string;
  /**
   * The address at which the instance's proxy listens. A background worker has no proxy; it has the address of its machine, and
   * no port.
   */
  readonly host: string;
  readonly port: number | null;
  /** How the cluster checks that it can reach the proxy. */
  readonly reachability?: CheckDefinition | undefined;
  /** The TTL of the instance's lease. */
  readonly ttlMs: number;
  /** The minimum duration of a drain, which gives callers that use DNS time to notice. */
  readonly minWaitMs: number;
}

/** The options of an instance that depend on the address of its machine. */
export type InstanceAddress = Pick<RegistrarOptions, "host" | "port" | "local" | "reachability">;

/** The machine of an instance, which can get a new address at any time. */
export interface OwnMachine {
  hasAddress(address: string): boolean;
  /** Whether the machine has lost the address that was found for the instance. */
  hasMoved(): boolean;
  /**
   * Finds the machine's new address, and makes the proxy listen there. Rejects if that needs the cluster, and the cluster is
   * unreachable.
   */
  follow(): Promise<InstanceAddress>;
}

export interface RegistrarParts extends ClusterParts {
  readonly machine?: OwnMachine;
  /** Aborts when the instance begins to shut down. It then stays at its address, because a new registration would end its drain. */
  readonly draining: AbortSignal;
  /** Aborts when all processes have stopped. */
  readonly ended: AbortSignal;
  /** Returns the present weight of the instance. */
  readonly weight: () => number;
  /** Logs a line, unless it is the last line of its subject. */
  readonly note: (subject: string, line: string) => void;
  /** Called when the instance may need a new registration, or may have a new lease. */
  readonly onChange: () => void;
}

/**
 * - `new`: the instance has never been registered.
 * - `registered`: the client renews the lease, and registers the instance again if the lease ends.
 * - `moving`: the instance has left its old address, and is not yet registered at the new address.
 */
type RegistrarState =
  { readonly name: "new" | "moving" } | { readonly name: "registered"; readonly registration: Registration };

/** How long a drain waits for callers, and how long for a cluster that does not answer. */
const DRAIN = { waitMs: 15_000, timeoutMs: 3_000 };

/** Has at most one registration at a time. Only {@link Registrar.lease} changes its state, and those calls must not overlap. */
export class Registrar {
  /** True if the cluster has last listed this instance as draining, or in maintenance. */
  isOutOfUse = false;
  readonly #parts: RegistrarParts;
  #options: RegistrarOptions;
  #state: RegistrarState = { name: "new" };
  #outdated = new AbortController();

  constructor(parts: RegistrarParts, options: RegistrarOptions) {
    this.#parts = parts;
    this.#options = options;
    parts.ended.addEventListener("abort", () => this.#outdated.abort());
  }

  get state(): RegistrarState["name"] {
    return this.#state.name;
  }

  /** Aborts when the machine gets a new address or the instance ends. It cancels the calls that need the latest lease. */
  get outdated(): AbortSignal {
    return this.#outdated.signal;
  }

  get drainLimits() {
    const { minWaitMs } = this.#options;
    const waitMs = Math.min(minWaitMs + DRAIN.waitMs, LIMITS.propagationWaitMsMax);
    return { waitMs, minWaitMs, timeoutMs: DRAIN.timeoutMs };
  }

  /** Brings the registration up to date with the address and the weight, and returns its lease. */
  async lease(): Promise<LogId> {
    const { machine, draining, weight } = this.#parts;
    if (this.outdated.aborted) this.#outdated = new AbortController();
    if (machine?.hasMoved() && !draining.aborted) await this.#move(machine);
    const registration = this.#state.name === "registered" ? this.#state.registration : await this.#register();
    registration.setWeight(weight());
    return await registration.written({ signal: this.outdated });
  }

  /** Looks for a new address of the machine, until the instance drains. */
  async watchAddress(): Promise<void> {
    const { clock, machine, draining, onChange } = this.#parts;
    if (machine === undefined) return;
    while (!draining.aborted) {
      if (machine.hasMoved()) {
        this.#outdated.abort();
        onChange();
      }
      await sleep(clock, this.#options.ttlMs / 3, draining);
    }
  }

  /** Takes the instance out of use, and waits until its callers have acknowledged that. Never rejects. */
  async drain(): Promise<void> {
    const { log } = this.#parts;
    if (this.#state.name !== "registered") return;
    try {
      const { pending } = await this.#state.registration.drain(this.drainLimits);
      if (pending.length > 0) log(`the drain was not acknowledged in time by ${pending.join(", ")}`);
    } catch (error) {
      log(`cannot drain this instance: ${(error as Error).message}`);
    }
  }

  async leave(): Promise<void> {
    if (this.#state.name === "registered") await this.#state.registration.leave();
  }

  /** Gives up the registration at the old address. The processes keep running. */
  async #move(machine: OwnMachine): Promise<void> {
    const { host, local, reachability } = await machine.follow();
    if (this.#parts.draining.aborted || (host === this.#options.host && local === this.#options.local)) return;
    this.#options = { ...this.#options, host, local, reachability };
    if (this.#state.name !== "registered") return;
    await this.#state.registration.leave();
    this.#state = { name: "moving" };
  }

  async #register(): Promise<Registration> {
    const { client, machine, ended: signal } = this.#parts;
    const { id, host, port, local, installed, tags, ttlMs, reachability } = this.#options;
    const service = serviceOfProcess(this.#options.service, this.#options.type);
    // Refuse to register if another machine runs an instance with this id. Cloned machines often have the same host name, and
    // must not take the instance from each other.
    const other = (await client.services.get(service, { signal }))?.instances.find((instance) => instance.id === id);
    const address = other?.local ?? other?.host;
    // The existing instance is left over from a crash here only if its address really belongs to this machine. A clone has the
    // same --host too.
    const isLeftOver = address === (local ?? host) && machine?.hasAddress(address) !== false;
    if (other?.lease !== undefined && !isLeftOver) {
      throw new Error(
        `cannot register, because ${address} already runs ${service} as ${id}. Give one of them a --name`,
      );
    }
    // Check the address again, because it may have changed while the call above waited through an outage.
    if (machine?.hasMoved())
      throw new Error(`cannot register yet, because this machine no longer has the address ${local ?? host}`);
    // The check's TTL is longer than the lease's, so it expires only if renewals arrive and reports do not.
    const processes = { id: PROCESSES_CHECK, type: "ttl", ttlMs: Math.min(2 * ttlMs, LIMITS.leaseTtlMsMax) } as const;
    const check = [processes, ...(reachability ? [reachability] : [])];
    const options = { id, host, local, installed, tags, weight: this.#parts.weight(), ttlMs, check };
    const registration = await client.register(service, { port }, options);
    if (this.#state.name === "new") this.#watchListing(service);
    this.#state = { name: "registered", registration };
    return registration;
  }

  #watchListing(service: string): void {
    const { client, ended: signal, note, onChange } = this.#parts;
    const onState = (state: string | undefined): void => {
      this.isOutOfUse = state === "draining" || state === "maintenance";
      onChange();
    };
    const listener = { onState, onLine: (line: string) => note("listing", line) };
    const watch = () => watchListing(client, { service, id: this.#options.id, signal }, listener);
    void retry(watch, { ...this.#parts, signal }).catch(() => undefined);
  }
}

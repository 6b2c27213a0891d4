import { backoffMs } from "@dister/model/scheduling";
import { DisterError, isDisterError, LIMITS, type LogId } from "@dister/types";
import type { Propagation } from "@dister/types/internal";
import { isOwnMachine, writtenAddress } from "@dister/types/internal/addresses";
import { sleep } from "@dister/types/internal/timers";
import type { CallOptions } from "../connection/caller.ts";
import { type Core, closeCore } from "../connection/core.ts";
import { checkedTtl, type HeldLease } from "../connection/lease.ts";
import { assertOptions, checkedInteger, invalid } from "../connection/settings.ts";
import { isRetryable, type Scope, type Task, whenAborted } from "../connection/tasks.ts";
import { watch } from "../watches/watch.ts";
import { closeServer } from "./close-server.ts";
import type { CheckDefinition } from "./instances.ts";
import { type BoundAddress, boundAddress, isServer, type ListeningServer, ownHost } from "./own-address.ts";
import { explainUnready } from "./readiness.ts";
import type { DrainLimits, OwnInstance, RegisterOptions, Registration, RegistrationState } from "./registration.ts";
import { servicesClient } from "./services.ts";

/** Milliseconds for which a start waits for the cluster; longer than most elections. */
const START_MS = 2_000;
const DRAIN_WAIT_MS = 15_000;
/** Milliseconds for which a process tries to reach the cluster after SIGTERM or SIGINT. */
const SIGNAL_TIMEOUT_MS = 3_000;
export const NO_PROPAGATION: Propagation = Object.freeze({ acknowledged: 0, pending: [] });

/** The last write of the instance that the cluster has confirmed. */
interface ConfirmedWrite {
  readonly lease: LogId;
  readonly details: Details;
}

/** The fields of an instance that can change after its registration. */
type Details = Pick<RegisterOptions, "meta" | "weight">;

/**
 * Keeps one instance in the cluster, attached to a lease. A loop in the background writes the instance whenever the cluster
 * differs from what this process wants.
 *
 * `#phase` is what the process wants, and only moves forward: `serving`, `draining`, `left`. `#stored` is what the process knows
 * about the cluster. It is `confirmed` after a write with the current lease, and `doubtful` before that, and whenever the cluster
 * may lack the instance or its drain. Every write that starts during `draining` contains the drain, and none starts after `left`.
 */
export class LeasedRegistration implements Registration {
  readonly #core: Core;
  readonly #name: string;
  readonly #server: ListeningServer | BoundAddress;
  readonly #options: RegisterOptions;
  readonly #checks: readonly CheckDefinition[];
  readonly #ttlMs: number;
  readonly #signalLimits: ReturnType<typeof checkedLimits> | undefined;
  /** One scope for each call of `written` that is waiting for the cluster to store the instance. Ending a scope wakes that call. */
  readonly #waiting = new Set<Scope>();
  /**
   * The calls of `ready` that are waiting for the instance to pass its checks. They fail if the instance drains or leaves first.
   */
  readonly #awaitingUse = new Set<Scope>();
  /** Each change creates a new object, so `!==` detects changes. */
  #details: Details;
  #task: Task | undefined;
  /**
   * Lets the pending call of `start` return, or makes it throw if the cluster has refused the registration. Undefined once that
   * call has ended.
   */
  #endStart: ((refusal?: unknown) => void) | undefined;
  /** The delay until the next round. */
  #pause: Scope | undefined;
  #instance: OwnInstance | undefined;
  #lease: HeldLease | undefined;
  #phase: "serving" | "draining" | "left" = "serving";
  #stored: "doubtful" | "confirmed" = "doubtful";
  #lastWrite: ConfirmedWrite | undefined;
  /**
   * True if the instance may have been registered through a server, because the node on this machine was down. Only the node on
   * this machine can link the instance to the machine, so the registration is repeated when that node is back.
   */
  #lacksAgent = false;
  /** The instance's address, once it has been seen on an interface of this machine. It stays undefined behind NAT. */
  #ownAddress: string | undefined;

  constructor(core: Core, name: string, server: ListeningServer | BoundAddress, options: RegisterOptions) {
    const { check = [], ttlMs, drainOnSignal } = options;
    this.#core = core;
    this.#name = name;
    this.#server = server;
    this.#options = options;
    this.#details = { meta: options.meta, weight: options.weight };
    this.#checks = typeof check === "string" ? [httpCheck(check)] : [check].flat();
    this.#ttlMs = checkedTtl(ttlMs);
    this.#signalLimits = drainOnSignal ? checkedLimits(drainOnSignal === true ? {} : drainOnSignal) : undefined;
  }

  get instance(): OwnInstance | undefined {
    return this.#instance;
  }

  get state(): RegistrationState {
    if (this.#phase !== "serving") return this.#phase;
    return this.isRegistered ? "registered" : "registering";
  }

  get isRegistered(): boolean {
    return this.#stored === "confirmed" && this.#lease?.signal.aborted === false;
  }

  async start(signal: AbortSignal): Promise<void> {
    const { platform, tasks } = this.#core;
    signal.throwIfAborted();
    const waiting = tasks.scope(signal);
    let refusal: unknown;
    this.#endStart = (error) => {
      refusal = error;
      waiting.end();
    };
    this.#task = tasks.run((running) => this.#run(running));
    await sleep(platform.clock, START_MS, waiting.signal);
    waiting.end();
    this.#endStart = undefined;
    signal.throwIfAborted();
    if (isServer(this.#server) && this.#server.address() === null) {
      const message = `${this.#name}: the server is not listening yet. Call server.listen()`;
      tasks.report(
        invalid(`server of ${this.#name}`, "one that does not listen yet", "a call of its listen()", message),
      );
    }
    if (refusal === undefined) return;
    await this.leave();
    throw refusal;
  }

  async ready(options: Pick<CallOptions, "signal"> = {}): Promise<void> {
    assertOptions(options, ["signal"]);
    if (this.#phase !== "serving") throw this.#endedError();
    const scope = this.#core.tasks.scope(options.signal);
    this.#awaitingUse.add(scope);
    const registeredId = () => (this.isRegistered ? this.#instance!.id : undefined);
    const explaining = this.#core.tasks.run((signal) =>
      explainUnready(this.#core, { name: this.#name, registeredId }, signal),
    );
    try {
      for await (const event of watch(this.#core, { service: this.#name }, { signal: scope.signal })) {
        const instance = event.type === "instance" ? event.instance : null;
        // Only the lease identifies the instance of this process, because its predecessor has the same id.
        if (this.#lease !== undefined && instance?.lease === this.#lease.id && instance.inUse) return;
      }
      throw scope.signal.reason;
    } finally {
      this.#awaitingUse.delete(scope);
      scope.end();
      await explaining.stop();
    }
  }

  async written(options: Pick<CallOptions, "signal"> = {}): Promise<LogId> {
    assertOptions(options, ["signal"]);
    const { tasks } = this.#core;
    return await tasks.runFor(options.signal, async (signal) => {
      while (!this.isRegistered || this.#lastWrite?.details !== this.#details) {
        if (this.#phase === "left") throw this.#endedError();
        const waiting = tasks.scope(signal);
        this.#waiting.add(waiting);
        await whenAborted(waiting.signal);
        this.#waiting.delete(waiting);
        signal.throwIfAborted();
      }
      return this.#lease!.id;
    });
  }

  async drain(options: DrainLimits & CallOptions = {}): Promise<Propagation> {
    assertOptions(options, ["waitMs", "minWaitMs", "signal", "timeoutMs"]);
    const limits = checkedLimits(options);
    const call = { signal: options.signal, timeoutMs: options.timeoutMs };
    if (this.#phase === "serving") this.#enter("draining");
    const lease = this.#lease;
    if (lease === undefined || this.#phase === "left") return NO_PROPAGATION;
    const { caller } = this.#core;
    try {
      // Write the whole instance and not only its mode, because the background loop's write may not have arrived yet.
      await this.#write(lease.id, call);
    } catch (error) {
      this.#stored = "doubtful";
      this.#pause?.end();
      const isLost = isTaken(error) || isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND");
      if (!isLost && !this.#mayNeedAgent(error)) throw error;
      // End the lease, so that a late registration has no effect. Then still wait below, because callers may have requests open
      // here.
      await caller.call("lease.end", { query: { id: lease.id } }, call);
      lease.lost();
    }
    const change = { name: this.#name, id: this.#instance!.id, mode: "draining", lease: lease.id } as const;
    const { propagation } = await servicesClient(caller).setMode(change, { ...limits, ...call });
    return propagation ?? NO_PROPAGATION;
  }

  setMeta(meta: RegisterOptions["meta"]): void {
    this.#change({ meta: { ...meta } });
  }

  setWeight(weight: number): void {
    this.#change({ weight: checkedInteger("weight", weight, 0, Number.MAX_SAFE_INTEGER) });
  }

  #change(change: Details): void {
    const next = { ...this.#details, ...change };
    if (JSON.stringify(next) === JSON.stringify(this.#details)) return;
    this.#details = next;
    this.#pause?.end();
  }

  async leave(): Promise<void> {
    await this.#task?.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { platform, tasks, leases } = this.#core;
    const server = isServer(this.#server) ? this.#server : undefined;
    const leave = (): void => void this.leave();
    server?.once("close", leave);
    const endListening = this.#listenForSignals(server);
    try {
      for (let failures = 0; !signal.aborted;) {
        let pauseMs = this.#ttlMs;
        try {
          await this.#reconcile(signal);
          this.#endStart?.();
          failures = 0;
          if (this.#lastWrite?.details !== this.#details) continue;
        } catch (error) {
          signal.throwIfAborted();
          const isLost = isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND");
          if (isLost) this.#lease?.lost();
          const isPassing = isLost || isRetryable(error);
          if (this.#mayNeedAgent(error)) this.#endStart?.();
          else if (!isPassing && this.#endStart) return this.#endStart(error);
          // Do not report that a successor has taken the id of a draining process, because that is a normal deployment.
          if (this.#phase === "serving" || !(isLost || isTaken(error))) tasks.report(error);
          if (isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE")) this.#endStart?.();
          pauseMs = isPassing ? backoffMs(failures++, platform.rng) : this.#ttlMs / 3;
        }
        this.#pause = tasks.scope(signal);
        await sleep(platform.clock, pauseMs, this.#pause.signal);
        this.#pause.end();
      }
    } finally {
      this.#enter("left");
      server?.off("close", leave);
      if (this.#lease) await leases.release(this.#lease);
      endListening?.();
    }
  }

  #enter(phase: "draining" | "left"): void {
    this.#phase = phase;
    for (const waiting of [...this.#awaitingUse, ...this.#waiting]) waiting.end(this.#endedError());
  }

  #endedError(): DisterError {
    const message = `the instance of ${this.#name} ${this.#phase === "left" ? "has left" : "is draining"}, and cannot be put back into use`;
    return new DisterError("DISTER_ERR_CLOSED", { sent: false }, { message });
  }

  /** Writes the instance until the cluster matches this registration, and creates a new lease if necessary. */
  async #reconcile(signal: AbortSignal): Promise<void> {
    const { caller, leases } = this.#core;
    this.#instance ??= await this.#findAddress(signal);
    if (this.isRegistered) {
      // Check that the lease still holds the instance. An operator may have removed it, or another process may have taken its id.
      const lease = await caller.call("lease.get", { query: { id: this.#lease!.id }, ...this.#oneRound() }, { signal });
      if (lease.instanceCount === 0) this.#stored = "doubtful";
    }
    if (this.#hasLostAddress()) await this.#move(signal);
    while (!this.isRegistered || this.#lastWrite?.details !== this.#details || this.#isAgentBack()) {
      if (this.#lease?.signal.aborted !== false) {
        this.#lease = await leases.create(this.#ttlMs, { signal }, this.#oneRound());
        this.#stored = "doubtful";
        this.#lease.signal.addEventListener("abort", () => this.#pause?.end());
        this.#lease.onRenewed = () => (this.#hasLostAddress() || this.#isAgentBack()) && this.#pause?.end();
        // The address can have changed during the outage that ended the last lease.
        if (this.#hasLostAddress()) return await this.#reconcile(signal);
      }
      await this.#write(this.#lease.id, { signal });
    }
  }

  #isAgentBack(): boolean {
    return this.#lacksAgent && !this.#core.caller.isFallingBack;
  }

  /**
   * Whether an error means that a server has refused the instance's check because it targets a loopback address. This happens
   * while the node on this machine is down. The error is temporary, because that node will accept the check when it is back.
   */
  #mayNeedAgent(error: unknown): boolean {
    return this.#lacksAgent && isDisterError(error, "DISTER_ERR_INVALID") && isOwnMachine(String(error.details["got"]));
  }

  #hasLostAddress(): boolean {
    const address = this.#options.local ?? this.#instance!.host;
    const present = this.#core.platform.ownAddresses();
    if (present.includes(address)) this.#ownAddress = address;
    return this.#ownAddress === address && present.length > 0 && !present.includes(address);
  }

  /**
   * Moves the instance to the new address of this machine.
   * @throws DisterError `DISTER_ERR_CONFIG` if the instance is tied to the lost address.
   */
  async #move(signal: AbortSignal): Promise<void> {
    const { id } = this.#instance!;
    this.#instance = await this.#findAddress(signal);
    this.#stored = "doubtful";
    const isTied = this.#hasLostAddress();
    // The end of the lease removes the old instance.
    if (this.#lease && (isTied || id !== this.#instance.id)) await this.#core.leases.release(this.#lease);
    const message = `${this.#name} is no longer registered at ${this.#ownAddress}, because this machine has lost that address`;
    if (isTied) throw new DisterError("DISTER_ERR_CONFIG", {}, { message });
  }

  async #findAddress(signal: AbortSignal): Promise<OwnInstance> {
    const bound = await boundAddress(this.#server, signal);
    const host = this.#options.host ?? (await ownHost(this.#core, bound.host, { signal }));
    const { port } = bound;
    const worker = this.#core.platform.clusterWorker?.();
    const id = this.#options.id ?? writtenAddress(host, port) + (worker === undefined ? "" : `-w${worker}`);
    return { id, host, ...(port !== null && { port }) };
  }

  /**
   * Writes the instance. Only the first write may take the id from another process, so that two processes with the same id do not
   * keep replacing each other.
   */
  async #write(lease: LogId, options: CallOptions): Promise<void> {
    const { tags, local, installed } = this.#options;
    const details = this.#details;
    const draining = this.#phase !== "serving" || undefined;
    const instance = { ...this.#instance, ...details, tags, local, installed, checks: this.#checks, lease, draining };
    const ifLease = this.#lastWrite?.lease ?? (draining && lease);
    const { caller } = this.#core;
    const wasFallingBack = caller.isFallingBack;
    await caller
      .call("instance.set", { query: { name: this.#name, id: this.#instance!.id, ifLease }, body: instance }, options)
      .finally(() => (this.#lacksAgent ||= wasFallingBack || caller.isFallingBack));
    this.#lacksAgent = wasFallingBack || caller.isFallingBack;
    if (lease !== this.#lease?.id) return;
    this.#lastWrite = { lease, details };
    if (draining || this.#phase === "serving") this.#stored = "confirmed";
    for (const waiting of this.#waiting) waiting.end();
  }

  /** Call settings that try each URL only once, so that a start does not wait for a cluster that is down. */
  #oneRound() {
    return { retries: this.#core.settings.urls.length - 1, isBackground: true };
  }

  #listenForSignals(server: ListeningServer | undefined): (() => void) | undefined {
    const core = this.#core;
    const limits = this.#signalLimits;
    if (limits === undefined) return undefined;
    return core.platform.onStopSignal({
      drain: () => this.#drainBeforeStop(limits).catch((error) => core.tasks.report(error)),
      stop: () => Promise.all([this.leave(), server && closeServer(core, server, limits.waitMs)]),
      beforeExit: () => closeCore(core),
    });
  }

  /** @throws DisterError `DISTER_ERR_CLOSED` if a node or a caller has not acknowledged the drain; and the errors of `drain`. */
  async #drainBeforeStop(limits: DrainLimits): Promise<void> {
    const { pending, omitted = 0 } = await this.drain({ ...limits, timeoutMs: SIGNAL_TIMEOUT_MS });
    if (pending.length === 0) return;
    const others = pending.length + omitted - 1;
    const who = others === 0 ? pending[0] : `${pending[0]} and ${others} more`;
    const message = `${this.#name} stops before ${who} acknowledged its drain, so requests may fail. Raise waitMs of drainOnSignal if they need more than ${limits.waitMs} ms`;
    throw new DisterError("DISTER_ERR_CLOSED", { sent: true }, { message });
  }
}

function isTaken(error: unknown): boolean {
  return isDisterError(error, "DISTER_ERR_CONFLICT");
}

function httpCheck(url: string): CheckDefinition {
  if (!/^(\/|https?:\/\/)/.test(url)) throw invalid("check", "other text", "a path that starts with /, or a URL");
  return { type: "http", url, expect: "2xx" };
}

export function checkedLimits({ waitMs = DRAIN_WAIT_MS, minWaitMs }: DrainLimits) {
  if (minWaitMs !== undefined) checkedInteger("minWaitMs", minWaitMs, 0, LIMITS.propagationWaitMsMax);
  return { waitMs: checkedInteger("waitMs", waitMs, 0, LIMITS.propagationWaitMsMax), minWaitMs };
}

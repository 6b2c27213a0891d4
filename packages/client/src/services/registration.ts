import { backoffMs, type ConfigReport, type RunInstance, reportsMeta, sleep } from "@dister/model";
import {
  DisterError,
  isDisterError,
  isInUse,
  isOwnMachine,
  LIMITS,
  type LogId,
  type Propagation,
  writtenAddress,
} from "@dister/types";
import type { CallOptions } from "../connection/caller.ts";
import { type Core, closeCore } from "../connection/core.ts";
import { checkedTtl, type HeldLease } from "../connection/lease.ts";
import { assertOptions, checkedInteger, checkedName, invalid } from "../connection/settings.ts";
import { isRetryable, type Scope, type Task, whenAborted } from "../connection/tasks.ts";
import { watch } from "../watches/watch.ts";
import type { CheckDefinition, InstanceDefinition } from "./instances.ts";
import { type BoundAddress, boundAddress, isServer, isWildcard, type ListeningServer, ownHost } from "./own-address.ts";
import { apiDefinitions, servicesClient } from "./services.ts";

/** Options of `register`. */
export interface RegisterOptions extends Pick<InstanceDefinition, "tags" | "meta" | "weight" | "local" | "installed"> {
  /**
   * A path or URL that must answer with a status of 2xx, or any checks. The instance is used when they pass. Default: only the
   * lease, and it is used at once.
   */
  readonly check?: string | CheckDefinition | readonly CheckDefinition[] | undefined;
  /** Default: `host:port`. A process takes the id from an earlier one, which returns only when the id is free again. */
  readonly id?: string | undefined;
  /**
   * Required behind NAT and published ports of containers. Default: the address that the server is bound to, unless that is `0.0.0.0`
   * or `::`; then that of this machine on the route to the `urls`, or with a node at loopback, on the route to a member.
   * If the machine loses the address, the instance moves to the new one; with a given or bound address, it leaves until that is back.
   */
  readonly host?: string | undefined;
  /** Milliseconds after a crash until the instance is removed: 1,000 to 86,400,000, default 15,000. */
  readonly ttlMs?: number | undefined;
  /**
   * At SIGTERM and SIGINT: drains, leaves, closes the server, and waits for its requests, again for up to `waitMs`. Then the
   * process ends, unless the application has its own listener for the signal.
   */
  readonly drainOnSignal?: boolean | DrainLimits | undefined;
}

/** How long a drain waits. */
export interface DrainLimits {
  /** Milliseconds to wait for the nodes and callers, 0 to `LIMITS.propagationWaitMsMax`, default 15,000. */
  readonly waitMs?: number | undefined;
  /** Milliseconds of `waitMs` that always pass, for callers that use DNS; default 1,000. */
  readonly minWaitMs?: number | undefined;
}

/** The instance of this process. It remains until `leave`, or until its server or the client is closed. */
export interface Registration extends AsyncDisposable {
  /** Undefined until the address has been found. It changes when the machine gets a new address. */
  readonly instance: OwnInstance | undefined;
  /** Whether the cluster has confirmed the instance, and its lease is valid. */
  readonly isRegistered: boolean;
  /**
   * Resolves when callers can choose the instance: it is registered, and its checks have passed. Needs the right to read the service.
   * @throws the reason of the signal; DisterError `DISTER_ERR_CLOSED`.
   */
  ready(options?: Pick<CallOptions, "signal">): Promise<void>;
  /**
   * Takes the instance out of use for good, and waits until the callers have ended their requests to it. After an error, the
   * drain is repeated in the background.
   * @returns the nodes and callers that have acknowledged it, and those that have not.
   */
  drain(options?: DrainLimits & CallOptions): Promise<Propagation>;
  /** Replaces the `meta` of the instance, in the background. */
  setMeta(meta: Readonly<Record<string, string>>): void;
  /**
   * Waits until the cluster has the instance with its latest `meta`. Returns the id of its lease, for keys that are to end with it.
   * @throws the reason of the signal; DisterError `DISTER_ERR_CLOSED`.
   */
  written(options?: Pick<CallOptions, "signal">): Promise<LogId>;
  /** Removes the instance. Never rejects: without a cluster, the instance ends with its lease. */
  leave(): Promise<void>;
}

/** The id and the address with which this process is registered. */
export interface OwnInstance {
  readonly id: string;
  readonly host: string;
  /** Absent for a worker. */
  readonly port?: number;
}

const DEFINITION_FIELDS = ["id", "host", "tags", "meta", "weight", "local", "installed"] as const;
const REGISTER_OPTIONS = ["check", ...DEFINITION_FIELDS, "ttlMs", "drainOnSignal"] as const;
/** Milliseconds for which a start waits for the cluster; longer than most elections. */
const START_MS = 2_000;
const DRAIN_WAIT_MS = 15_000;
/** Milliseconds for which a process that is to end tries to reach the cluster. */
const SIGNAL_TIMEOUT_MS = 3_000;
/** Milliseconds between two searches for connections whose last request has ended. */
const IDLE_SWEEP_MS = 50;
const NO_PROPAGATION: Propagation = Object.freeze({ acknowledged: 0, pending: [] });

export async function register(
  core: Core,
  name: string,
  server: ListeningServer | BoundAddress,
  options: RegisterOptions = {},
): Promise<Registration> {
  assertOptions(options, REGISTER_OPTIONS);
  const { host, weight = 0, drainOnSignal } = options;
  if (host !== undefined && isWildcard(host)) throw invalid("host", host, "an address that callers can reach");
  checkedInteger("weight", weight, 0, Number.MAX_SAFE_INTEGER);
  if (typeof drainOnSignal === "object") assertOptions(drainOnSignal, ["waitMs", "minWaitMs"]);
  const supervision = core.platform.supervision?.();
  if (supervision !== undefined && supervision.service === name) {
    const { waitMs } = checkedLimits(typeof drainOnSignal === "object" ? drainOnSignal : {});
    // `dister run` has drained the process before it sends the signal.
    const stop = async () => isServer(server) && closeServer(core, server, waitMs);
    if (drainOnSignal) core.platform.onStopSignal({ drain: async () => {}, stop, beforeExit: () => closeCore(core) });
    return new SupervisedRegistration(core, supervision);
  }
  const registration = new LeasedRegistration(core, checkedName(name), server, options);
  await core.tasks.runFor(undefined, (signal) => registration.start(signal));
  return registration;
}

/** Stands for the instance of `dister run`. That instance outlasts the process, so the process cannot drain, change, or remove it. */
export class SupervisedRegistration implements Registration {
  readonly instance: OwnInstance;
  readonly isRegistered = true;
  readonly #core: Core;
  readonly #service: string;

  constructor(core: Core, { service, id, host, port }: RunInstance) {
    this.#core = core;
    this.#service = service;
    this.instance = { id, host, ...(port !== null && { port }) };
  }

  async written(options: Pick<CallOptions, "signal"> = {}): Promise<LogId> {
    return await this.#core.tasks.runFor(options.signal, async (signal) => {
      for await (const event of watch(this.#core, { service: this.#service }, { signal })) {
        const instance = event.type === "instance" ? event.instance : null;
        if (instance?.id === this.instance.id && instance.lease !== undefined) return instance.lease;
      }
      throw signal.reason;
    });
  }

  async drain(): Promise<Propagation> {
    return NO_PROPAGATION;
  }

  async ready(): Promise<void> {}
  setMeta(): void {}
  async leave(): Promise<void> {}
  async [Symbol.asyncDispose](): Promise<void> {}
}

export class LeasedRegistration implements Registration {
  readonly #core: Core;
  readonly #name: string;
  readonly #server: ListeningServer | BoundAddress;
  readonly #options: RegisterOptions;
  readonly #checks: readonly CheckDefinition[];
  readonly #ttlMs: number;
  readonly #signalLimits: ReturnType<typeof checkedLimits> | undefined;
  /** Of the configurations that follow rollouts. */
  readonly #reports = new Map<object, ConfigReport>();
  /** Callers of `written`, each woken by the end of its scope. */
  readonly #waiting = new Set<Scope>();
  #startId: string | undefined;
  #ownMeta: RegisterOptions["meta"];
  /** With the reports; a new object after each change. */
  #meta: RegisterOptions["meta"];
  #writtenMeta: RegisterOptions["meta"];
  #task: Task | undefined;
  /** Ends the wait of `start`, with an error if the registration is refused; undefined afterwards. */
  #endStart: ((refusal?: unknown) => void) | undefined;
  /** The delay until the next round. */
  #pause: Scope | undefined;
  #instance: OwnInstance | undefined;
  #lease: HeldLease | undefined;
  #isDraining = false;
  #hasLeft = false;
  /** The lease of the last confirmed write. */
  #writtenLease: LogId | undefined;
  /** False while the cluster can lack the instance, or its drain. */
  #isWritten = false;
  /** A write may have gone straight to a server, which does not give the instance to the agent of this machine. */
  #lacksAgent = false;
  /** The address of the instance, once this machine has had it. An address behind NAT never gets here. */
  #ownAddress: string | undefined;

  constructor(core: Core, name: string, server: ListeningServer | BoundAddress, options: RegisterOptions) {
    const { check = [], ttlMs, drainOnSignal } = options;
    this.#core = core;
    this.#name = name;
    this.#server = server;
    this.#options = options;
    this.#ownMeta = options.meta;
    this.#meta = options.meta;
    this.#checks = typeof check === "string" ? [httpCheck(check)] : [check].flat();
    this.#ttlMs = checkedTtl(ttlMs);
    this.#signalLimits = drainOnSignal ? checkedLimits(drainOnSignal === true ? {} : drainOnSignal) : undefined;
  }

  get instance(): OwnInstance | undefined {
    return this.#instance;
  }

  get isRegistered(): boolean {
    return this.#isWritten && this.#lease?.signal.aborted === false;
  }

  get startId(): string {
    this.#startId ??= this.#core.platform.uniqueId();
    return this.#startId;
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
      tasks.report(invalid(`server of ${this.#name}`, "one that does not listen yet", "a call of its listen()"));
    }
    if (refusal === undefined) return;
    await this.leave();
    throw refusal;
  }

  async ready(options: Pick<CallOptions, "signal"> = {}): Promise<void> {
    assertOptions(options, ["signal"]);
    await this.#core.tasks.runFor(options.signal, async (signal) => {
      for await (const event of watch(this.#core, { service: this.#name }, { signal })) {
        const instance = event.type === "instance" ? event.instance : null;
        if (instance !== null && instance.lease === this.#lease?.id && isInUse(instance)) return;
      }
      signal.throwIfAborted();
    });
  }

  async written(options: Pick<CallOptions, "signal"> = {}): Promise<LogId> {
    assertOptions(options, ["signal"]);
    const { tasks } = this.#core;
    return await tasks.runFor(options.signal, async (signal) => {
      while (!this.isRegistered || this.#writtenMeta !== this.#meta) {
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
    this.#isDraining = true;
    const lease = this.#lease;
    if (lease === undefined || this.#hasLeft) return NO_PROPAGATION;
    const { caller } = this.#core;
    try {
      // A registration, and not only a mode, because the one of the background may not have arrived yet.
      await this.#write(lease.id, call);
    } catch (error) {
      this.#isWritten = false;
      this.#pause?.end();
      const isLost = isTaken(error) || isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND");
      if (!isLost && !this.#mayNeedAgent(error)) throw error;
      // Without the lease, a late registration has no effect. Callers can still have requests at this process.
      await caller.call("lease.end", { body: [lease.id] }, call);
      lease.lost();
    }
    const change = { name: this.#name, id: this.#instance!.id, mode: "draining", lease: lease.id } as const;
    const { propagation } = await servicesClient(caller).setMode(change, { ...limits, ...call });
    return propagation ?? NO_PROPAGATION;
  }

  setMeta(meta: RegisterOptions["meta"]): void {
    this.#ownMeta = meta;
    const next = { ...meta, ...reportsMeta([...this.#reports.values()]) };
    if (JSON.stringify(next) === JSON.stringify(this.#meta)) return;
    this.#meta = next;
    this.#pause?.end();
  }

  /** Sets or removes the report of a configuration. */
  report(config: object, report: Omit<ConfigReport, "startId"> | undefined): void {
    if (report === undefined) this.#reports.delete(config);
    else this.#reports.set(config, { ...report, startId: this.startId });
    this.setMeta(this.#ownMeta);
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
      for (let failures = 0; !signal.aborted; ) {
        let pauseMs = this.#ttlMs;
        try {
          await this.#reconcile(signal);
          this.#endStart?.();
          failures = 0;
          if (this.#writtenMeta !== this.#meta) continue;
        } catch (error) {
          signal.throwIfAborted();
          const isLost = isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND");
          if (isLost) this.#lease?.lost();
          const isPassing = isLost || isRetryable(error);
          if (this.#mayNeedAgent(error)) this.#endStart?.();
          else if (!isPassing && this.#endStart) return this.#endStart(error);
          // A successor that takes the id of a draining process is the usual deployment.
          if (!this.#isDraining || !(isLost || isTaken(error))) tasks.report(error);
          if (isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE")) this.#endStart?.();
          pauseMs = isPassing ? backoffMs(failures++, platform.rng) : this.#ttlMs / 3;
        }
        this.#pause = tasks.scope(signal);
        await sleep(platform.clock, pauseMs, this.#pause.signal);
        this.#pause.end();
      }
    } finally {
      this.#hasLeft = true;
      server?.off("close", leave);
      if (this.#lease) await leases.release(this.#lease);
      endListening?.();
    }
  }

  /** Brings the cluster to the present state of this registration. */
  async #reconcile(signal: AbortSignal): Promise<void> {
    const { caller, leases } = this.#core;
    this.#instance ??= await this.#findAddress(signal);
    if (this.isRegistered) {
      // An operator, or another process with the id, can have taken the instance from its lease.
      const lease = await caller.call("lease.get", { query: { id: this.#lease!.id }, ...this.#oneRound() }, { signal });
      if (lease.instanceCount === 0) this.#isWritten = false;
    }
    if (this.#hasLostAddress()) await this.#move(signal);
    while (!this.isRegistered || this.#writtenMeta !== this.#meta || this.#isAgentBack()) {
      if (this.#lease?.signal.aborted !== false) {
        this.#lease = await leases.create(this.#ttlMs, { signal }, this.#oneRound());
        this.#isWritten = false;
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

  /** A server refuses a check at loopback, which the local node accepts when it is back. */
  #mayNeedAgent(error: unknown): boolean {
    return this.#lacksAgent && isDisterError(error, "DISTER_ERR_INVALID") && isOwnMachine(String(error.details["got"]));
  }

  #hasLostAddress(): boolean {
    const address = this.#options.local ?? this.#instance!.host;
    const present = this.#core.platform.ownAddresses();
    if (present.includes(address)) this.#ownAddress = address;
    return this.#ownAddress === address && present.length > 0 && !present.includes(address);
  }

  /** Follows the machine to its new address. @throws DisterError `DISTER_ERR_CONFIG` if the instance is tied to the lost one. */
  async #move(signal: AbortSignal): Promise<void> {
    const { id } = this.#instance!;
    this.#instance = await this.#findAddress(signal);
    this.#isWritten = false;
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
    return { id: this.#options.id ?? writtenAddress(host, port), host, ...(port !== null && { port }) };
  }

  /** Only the first write takes the id from another process, so that two processes with one id do not take turns. */
  async #write(lease: LogId, options: CallOptions): Promise<void> {
    const [{ tags, weight, local, installed }, meta] = [this.#options, this.#meta];
    const draining = this.#isDraining || undefined;
    const instance = { ...this.#instance, tags, meta, weight, local, installed, checks: this.#checks, lease, draining };
    const body = apiDefinitions({ name: this.#name, instances: [instance] });
    const ifLease = this.#writtenLease ?? (draining && lease);
    const { caller } = this.#core;
    const wasFallingBack = caller.isFallingBack;
    await caller
      .call("instance.set", { query: { ifLease }, body }, options)
      .finally(() => (this.#lacksAgent ||= wasFallingBack || caller.isFallingBack));
    this.#lacksAgent = wasFallingBack || caller.isFallingBack;
    if (lease !== this.#lease?.id) return;
    this.#writtenLease = lease;
    this.#writtenMeta = meta;
    if (draining || !this.#isDraining) this.#isWritten = true;
    for (const waiting of this.#waiting) waiting.end();
  }

  /** Tries each address once, so that a start does not wait for a cluster that is down. */
  #oneRound() {
    return { retries: this.#core.settings.urls.length - 1, isBackground: true };
  }

  #listenForSignals(server: ListeningServer | undefined): (() => void) | undefined {
    const [core, limits] = [this.#core, this.#signalLimits];
    if (limits === undefined) return undefined;
    return core.platform.onStopSignal({
      drain: () => this.drain({ ...limits, timeoutMs: SIGNAL_TIMEOUT_MS }).catch((error) => core.tasks.report(error)),
      stop: () => Promise.all([this.leave(), server && closeServer(core, server, limits.waitMs)]),
      beforeExit: () => closeCore(core),
    });
  }
}

/** Waits for the requests of a server, and ends those that remain after the limit. */
async function closeServer({ platform, tasks }: Core, server: ListeningServer, limitMs: number): Promise<void> {
  const release = tasks.hold();
  const closed = new AbortController();
  server.close(() => closed.abort());
  const endMs = platform.clock.nowMs() + limitMs;
  while (!closed.signal.aborted && platform.clock.nowMs() < endMs) {
    // `close` ends only the connections that are idle at that time.
    server.closeIdleConnections?.();
    await sleep(platform.clock, IDLE_SWEEP_MS, closed.signal);
  }
  server.closeAllConnections?.();
  release();
}

function isTaken(error: unknown): boolean {
  return isDisterError(error, "DISTER_ERR_CONFLICT");
}

function httpCheck(url: string): CheckDefinition {
  if (!/^(\/|https?:\/\/)/.test(url)) throw invalid("check", "other text", "a path that starts with /, or a URL");
  return { type: "http", url, expect: "2xx" };
}

function checkedLimits({ waitMs = DRAIN_WAIT_MS, minWaitMs }: DrainLimits) {
  if (minWaitMs !== undefined) checkedInteger("minWaitMs", minWaitMs, 0, LIMITS.propagationWaitMsMax);
  return { waitMs: checkedInteger("waitMs", waitMs, 0, LIMITS.propagationWaitMsMax), minWaitMs };
}

import { setMaxListeners } from "node:events";
import type { CheckDefinition, RegisterOptions, Registration } from "@dister/client";
import {
  backoffMs,
  type InstanceReport,
  NO_RELEASE,
  PROCESSES_CHECK,
  reportedNote,
  reportKey,
  retry,
  sleep,
} from "@dister/model";
import { DisterError, isDisterError, LIMITS, type LogId, type Timer } from "@dister/types";
import { Supervisor, type SupervisorComponents, type SupervisorOptions } from "../core/supervisor.ts";
import { holdTurn } from "./exclusive-turn.ts";
import { type ClusterParts, FollowedKeys, type FollowOptions } from "./followed-keys.ts";
import { healthOf, metaOf, reportOf, STARTING } from "./reports.ts";

/** The dependencies of an instance. The errors of the client's background work should go to the same log. */
export interface InstanceComponents extends ClusterParts, Pick<SupervisorComponents, "launcher" | "traffic" | "save"> {
  /** Tracks the address of this machine. Default: the address never changes. */
  readonly machine?: OwnMachine;
}

/** The options of an instance that depend on the address of its machine. */
export type InstanceAddress = Pick<InstanceOptions, "host" | "port" | "local" | "reachability">;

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

/** An instance of a service, and its processes. All times are in milliseconds. */
export interface InstanceOptions
  extends SupervisorOptions,
    Pick<FollowOptions, "service" | "envKeys" | "needsRelease" | "startId">,
    Pick<RegisterOptions, "tags" | "weight" | "local" | "installed"> {
  readonly id: string;
  /**
   * The address at which the instance's proxy listens. A background worker has no proxy; it has the address of its machine, and
   * no port.
   */
  readonly host: string;
  readonly port: number | null;
  /** The proxy speaks HTTP, and can therefore compare a canary with the old version. */
  readonly isHttp?: boolean | undefined;
  /** How the cluster checks that it can reach the proxy. */
  readonly reachability?: CheckDefinition | undefined;
  /** The TTL of the instance's lease. */
  readonly ttlMs: number;
  /** The minimum duration of a drain, which gives callers that use DNS time to notice. */
  readonly minWaitMs: number;
}

/** How long a start with a saved version waits for the cluster. It is longer than most elections. */
const START_MS = 2_000;
/** The time between two reports during a trial. A soak counts only time that a later report confirms. */
const TRIAL_REPORT_MS = 1_000;
/** How long a drain waits for callers, and how long for a cluster that does not answer. */
const DRAIN = { waitMs: 15_000, timeoutMs: 3_000 };
/**
 * The retry delays after a refused call. They grow longer than usual, because each denied call adds an entry to the audit trail.
 */
const REFUSED_BACKOFF = { firstMs: 50, maxMs: 10_000 };
/** The errors that a report gets after the lease has expired, or an operator has removed the service. */
const REMOVED = ["DISTER_ERR_SERVICE_NOT_FOUND", "DISTER_ERR_LEASE_NOT_FOUND"];
/**
 * The limit on listeners of the instance's abort signal. Each watch and each call adds one, and Node.js 20 would warn of a leak
 * from the eleventh on.
 */
const LISTENERS_MAX = 200;

/**
 * Connects a {@link Supervisor} to a cluster. It watches the keys that contain the program's environment, and registers one
 * instance. It publishes the versions in use (in `meta`, for rollouts), the instance's health (as the check `processes`), and a
 * list of the processes (for `dister ps`). The processes keep running if any of this fails.
 *
 * The instance is *running* until `drain` or `stop` aborts `#final`. It is then *draining* for good, and has *ended* once all
 * processes have stopped and `#ending` aborts.
 */
export class SupervisedInstance {
  readonly supervisor: Supervisor;
  /**
   * Resolves with an error if the instance cannot start before any process has run: the token lacks a right, or the environment
   * in the cluster is missing or malformed. If this machine has saved a working version in an earlier run, the promise never
   * resolves, and such errors are only logged.
   */
  readonly refused: Promise<Error>;
  readonly #parts: InstanceComponents;
  #options: InstanceOptions;
  readonly #keys: FollowedKeys;
  /** Aborts when the instance begins to shut down, which takes it out of use for good. */
  readonly #final = new AbortController();
  /** Aborts when all processes have stopped. */
  readonly #ending = new AbortController();
  readonly #published: Promise<void>;
  #refuse!: (error: Error) => void;
  /** Aborts when the state of this instance has changed, which wakes the loop that publishes that state to the cluster. */
  #change = new AbortController();
  #registration: Registration | undefined;
  /**
   * Aborts when the machine gets a new address or the instance ends. That cancels the calls that are waiting for the current
   * registration.
   */
  #outdated = new AbortController();
  #watchesVerdict = false;
  /** Whether the cluster has accepted this instance once. */
  #isAccepted = false;
  /**
   * For a program that must not run twice: the latest replacement of its process, for which instances take turns. The promise
   * resolves when this instance is back in use.
   */
  #turn: Promise<void> | undefined;
  /** A timer that stops the canary of a rollout if the cluster has accepted no health report from this instance for `ttlMs`. */
  #silence: Timer | undefined;
  /** The last line of the log for each subject, so that a lasting problem is logged once. */
  readonly #noted = new Map<string, string>();

  constructor(parts: InstanceComponents, options: InstanceOptions) {
    const { signal } = this.#ending;
    setMaxListeners(LISTENERS_MAX, signal);
    this.#parts = parts;
    this.#options = options;
    this.refused = new Promise((resolve) => (this.#refuse = resolve));
    const hooks = { onChange: () => this.#change.abort(), takeTurn: (over: AbortSignal) => this.#takeTurn(over) };
    this.supervisor = new Supervisor({ ...parts, ...hooks }, options);
    let hasWanted = false;
    const refuseStart = (error: Error): void => void (hasWanted || options.saved || this.#refuse(error));
    this.#keys = new FollowedKeys(parts, {
      ...options,
      signal,
      onRefusal: refuseStart,
      onWanted: (wanted) => {
        const { problem } = wanted.stored;
        if (problem === NO_RELEASE && !options.saved && !hasWanted) {
          parts.log(`waiting for the first release. Deploy one with: dister deploy ${options.service} RELEASE`);
        } else if (problem !== undefined) refuseStart(new DisterError("DISTER_ERR_INVALID", {}, { message: problem }));
        if (wanted.trial === undefined && (options.saved || this.supervisor.status.running))
          this.#note("environment", problem && `keeping the last version, because ${problem}`);
        hasWanted = true;
        if (wanted.trial !== undefined) this.#restartSilence();
        this.supervisor.want({ ...wanted, canary: this.#canCompare ? wanted.canary : undefined });
      },
    });
    void sleep(parts.clock, START_MS, signal).then(() => {
      if (hasWanted || signal.aborted) return;
      parts.log(
        options.saved
          ? "starting with the saved version"
          : "waiting for the cluster, because no version is saved on this machine",
      );
      this.supervisor.want();
    });
    if (parts.machine) void this.#watchAddress(parts.machine);
    this.#published = this.#publish().catch(() => undefined);
  }

  /**
   * Takes the instance out of use for good, and waits until the programs that call it have acknowledged that. The processes keep
   * serving. Never rejects.
   */
  async drain(): Promise<void> {
    const { log } = this.#parts;
    this.#final.abort();
    try {
      const { pending = [] } = (await this.#registration?.drain(this.#drainLimits())) ?? {};
      if (pending.length > 0) log(`the drain was not acknowledged in time by ${pending.join(", ")}`);
    } catch (error) {
      log(`cannot drain this instance: ${(error as Error).message}`);
    }
  }

  /**
   * Stops all processes, and removes the instance from the cluster. With the option `installed`, the instance stays listed in the
   * state `absent` instead.
   */
  async stop(): Promise<void> {
    this.#final.abort();
    await this.supervisor.stop();
    this.#ending.abort();
    await Promise.all([this.#published, this.#turn]);
    this.#silence?.cancel();
    await this.#registration?.leave();
  }

  get #canCompare(): boolean {
    return this.#options.isHttp === true && !this.#options.isExclusive;
  }

  /**
   * Restarts the timer that stops a rollout's canary process after `ttlMs` without contact to the cluster. Without that contact,
   * the rollout can neither judge nor stop the canary.
   */
  #restartSilence(): void {
    const abandon = (): void => this.supervisor.abandonCanary("this instance lost its connection to the cluster");
    this.#silence?.cancel();
    this.#silence = this.#parts.clock.setTimer(this.#options.ttlMs, abandon);
  }

  #drainLimits() {
    const { minWaitMs } = this.#options;
    const waitMs = Math.min(minWaitMs + DRAIN.waitMs, LIMITS.propagationWaitMsMax);
    return { waitMs, minWaitMs, timeoutMs: DRAIN.timeoutMs };
  }

  #meta(): Record<string, string> {
    const { status } = this.supervisor;
    const isChanging = status.isChanging || this.#turn !== undefined;
    const { startId, needsRelease } = this.#options;
    const instance = {
      startId,
      usesRelease: needsRelease || undefined,
      canCompare: this.#canCompare || undefined,
    } as const;
    return metaOf({ ...status, isChanging }, this.#keys.keys, instance);
  }

  /** Registers the instance, and then brings the cluster up to date after each change. Rejects when the instance ends. */
  async #publish(): Promise<never> {
    const { clock, rng } = this.#parts;
    const { signal } = this.#ending;
    signal.addEventListener("abort", () => this.#change.abort());
    signal.addEventListener("abort", () => this.#outdated.abort());
    const sent = { health: "", healthMs: 0, report: "" };
    for (let failures = 0; ; ) {
      signal.throwIfAborted();
      const change = new AbortController();
      this.#change = change;
      if (this.#outdated.signal.aborted) this.#outdated = new AbortController();
      try {
        if (this.#parts.machine?.hasMoved() && !this.#final.signal.aborted) await this.#move(this.#parts.machine);
        this.#registration ??= await this.#register();
        const dueMs = await this.#send(this.#registration, sent);
        this.#isAccepted = true;
        failures = 0;
        await sleep(clock, Math.max(0, dueMs - clock.nowMs()), change.signal);
      } catch (error) {
        signal.throwIfAborted();
        if (error === this.#outdated.signal.reason) continue;
        const isRemoved = isDisterError(error) && REMOVED.includes(error.code);
        if (isRemoved) this.#note("verdict", "the cluster no longer lists this instance, so it registers again");
        else if (isRefusal(error) && !this.#isAccepted && !this.#options.saved && isDisterError(error))
          this.#refuse(error);
        else if (isRefusal(error)) this.#note("publish", (error as Error).message);
        const backoff = isDisterError(error) && isRefusal(error) ? REFUSED_BACKOFF : undefined;
        await sleep(clock, backoffMs(failures++, rng, backoff), signal);
      }
    }
  }

  async #watchAddress(machine: OwnMachine): Promise<void> {
    const { signal } = this.#final;
    while (!signal.aborted) {
      if (machine.hasMoved()) for (const wait of [this.#outdated, this.#change]) wait.abort();
      await sleep(this.#parts.clock, this.#options.ttlMs / 3, signal);
    }
  }

  /** Gives up the registration at the old address. The processes keep running. */
  async #move(machine: OwnMachine): Promise<void> {
    const { host, local, reachability } = await machine.follow();
    if (this.#final.signal.aborted || (host === this.#options.host && local === this.#options.local)) return;
    this.#options = { ...this.#options, host, local, reachability };
    await this.#registration?.leave();
    this.#registration = undefined;
  }

  async #register(): Promise<Registration> {
    const { client, machine } = this.#parts;
    const { service, id, host, port, local, installed, tags, weight, ttlMs, reachability } = this.#options;
    const { signal } = this.#ending;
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
    const options = { id, host, local, installed, tags, weight, ttlMs, check, meta: this.#meta() };
    const registration = await client.register(service, { port }, options);
    if (!this.#watchesVerdict)
      void retry(() => this.#watchVerdict(), { ...this.#parts, signal }).catch(() => undefined);
    this.#watchesVerdict = true;
    return registration;
  }

  /**
   * Sends the instance's list of processes, `meta`, and health to the cluster, if they have changed. The health is also repeated
   * periodically, so that its check does not expire. Returns the time at which the health must be sent again.
   */
  async #send(registration: Registration, sent: { health: string; healthMs: number; report: string }): Promise<number> {
    const { client, clock } = this.#parts;
    const { service: name, id, ttlMs } = this.#options;
    const { signal } = this.#outdated;
    const [{ status }, meta] = [this.supervisor, this.#meta()];
    const report = reportOf(status);
    // The order matters to a rollout: the output in the report explains a refusal in `meta`, which in turn explains a failed check.
    // Each result of the check also confirms that the counts in the report are current.
    await this.#sendReport(report, await registration.written({ signal }), sent);
    registration.setMeta(meta);
    const lease = await registration.written({ signal });

    const isOnTrial = report.trial !== undefined;
    const intervalMs = Math.min(isOnTrial ? TRIAL_REPORT_MS : ttlMs, ttlMs / 3);
    const health = healthOf(status);
    if (sent.health !== `${lease} ${health.output}` || clock.nowMs() >= sent.healthMs + intervalMs) {
      const output = health.output.slice(0, LIMITS.reportOutputCharsMax);
      Object.assign(sent, { health: "", healthMs: clock.nowMs() });
      await client.services.report({ name, id, check: PROCESSES_CHECK, status: health.status, output }, { signal });
      sent.health = `${lease} ${health.output}`;
      this.#restartSilence();
    }
    return sent.healthMs + intervalMs;
  }

  /** Writes the report for `dister ps` and for rollouts. If the cluster refuses that key, this is logged and the instance keeps running. */
  async #sendReport(report: InstanceReport, lease: LogId, sent: { report: string }): Promise<void> {
    const key = reportKey(this.#options.service, this.#options.id);
    const text = JSON.stringify(report);
    if (sent.report === `${lease} ${text}`) return;
    sent.report = "";
    await this.#parts.client.kv.set(key, text, { lease, signal: this.#ending.signal }).catch((error: unknown) => {
      if (!isDisterError(error) || !isRefusal(error) || REMOVED.includes(error.code)) throw error;
      if (report.trial?.comparison)
        this.supervisor.abandonCanary(`this instance cannot report its request counts: ${error.message}`);
      this.#note("report", `"dister ps" cannot show this instance: ${error.message}`);
    });
    sent.report = `${lease} ${text}`;
  }

  /** Logs the state in which the cluster lists this instance. A firewall can make it differ from what this machine sees. */
  async #watchVerdict(): Promise<void> {
    const { client } = this.#parts;
    const { service, id } = this.#options;
    const { signal } = this.#ending;
    let lastState: string | undefined;
    for await (const { entries } of client.watchState({ service }, { signal })) {
      const event = entries.get(`${service}/${id}`);
      const state = event?.type === "instance" ? event.instance?.state : undefined;
      // Report again after a change of state, which may mean that the instance has a new lease.
      if (state !== lastState) this.#change.abort();
      lastState = state;
      // Read the cause each time the watch yields, about every ten seconds, because the cause can change while the state stays
      // the same.
      if (state === "critical") {
        const { instances } = await client.services.checks(service, { signal });
        const failed = instances.find((one) => one.id === id)?.checks?.findLast((check) => check.state === "critical");
        const observer = failed?.observers.find((one) => one.state === "critical");
        const output = reportedNote(observer?.output ?? "");
        if (failed === undefined || output === STARTING) continue;
        const cause =
          failed.id === PROCESSES_CHECK ? output : `it cannot reach the proxy (${output}). Is a firewall in the way?`;
        this.#note("verdict", `the cluster lists ${id} as critical: ${cause}`);
      } else if (state !== undefined && state !== "unknown" && state !== "absent") {
        this.#note("verdict", `the cluster lists ${id} as ${state}`);
      }
    }
  }

  /**
   * For a program that must not run twice: resolves when it is this instance's turn to stop its process for a replacement. If an
   * earlier replacement is still in progress, it first waits until the instance is back in use.
   */
  #takeTurn(over: AbortSignal): Promise<void> {
    return new Promise((begin) => {
      const turn = (this.#turn ?? Promise.resolve())
        .then(() =>
          holdTurn(this.#parts, {
            ...this.#options,
            drain: this.#drainLimits(),
            over,
            final: this.#final.signal,
            begin,
          }),
        )
        .finally(() => {
          begin();
          if (this.#turn === turn) this.#turn = undefined;
          this.#change.abort();
        });
      this.#turn = turn;
    });
  }

  #note(subject: string, line: string | undefined): void {
    if (line !== undefined && line !== this.#noted.get(subject) && !this.#ending.signal.aborted) this.#parts.log(line);
    this.#noted.set(subject, line ?? "");
  }
}

/** Whether repeating the call soon would only meet the same error. */
function isRefusal(error: unknown): boolean {
  return !isDisterError(error) || !(error.retryable || error.effect === "unknown");
}

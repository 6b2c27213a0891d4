import { setMaxListeners } from "node:events";
import type { CheckDefinition, RegisterOptions, Registration } from "@dister/client";
import { backoffMs, instanceReportKey, recordText, retry, serviceOfProcess } from "@dister/model";
import {
  type Counting,
  type Judging,
  type ProcessSpec,
  type SavedTable,
  Supervisor,
  type SupervisorComponents,
  type Traffic,
} from "@dister/supervisor";
import { isDisterError, LIMITS, type LogId, sleep, type Timer } from "@dister/types/internal";
import { instanceName } from "../records/application.ts";
import { bakeProblems } from "../records/problems.ts";
import { type InstanceReport, PROCESSES_CHECK } from "../records/report.ts";
import { scaledCount } from "../records/version.ts";
import { writtenName } from "../settings/table.ts";
import { BakeJudge, type Notice } from "./bake-judge.ts";
import { holdTurn } from "./exclusive-turn.ts";
import { watchListing } from "./listing.ts";
import { notify } from "./notify.ts";
import { effectiveSettings, lacksRelease, type Protocol, protocolOf, specOf } from "./process-spec.ts";
import { type ClusterParts, Reconciler, type ReconcilerOptions } from "./reconciler.ts";
import { ReleaseRunner } from "./release-runner.ts";
import { healthOf, hintOf, outcomeOf, problemsOf, type Situation, trafficProblems } from "./reports.ts";
import { type RunState, runningVersion, type StateKeeper } from "./state-keeper.ts";
import { REFRESH_MS, TrafficReporter } from "./traffic-reporter.ts";

/** The dependencies of an instance. The errors of the client's background work should go to the same log. */
export interface InstanceComponents extends ClusterParts, Pick<SupervisorComponents, "launcher" | "onPass"> {
  /** The proxy. Absent for workers, which get no requests. */
  readonly traffic?: (Traffic & Counting<SavedTable>) | undefined;
  readonly keeper: StateKeeper;
  /** Keeps the directories of releases, as the methods of `SystemLauncher` with these names do. A rejection is tried again. */
  readonly releases?: Record<"keepRelease" | "pinRelease" | "linkRelease", (spec: ProcessSpec) => Promise<void>>;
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
  extends Pick<ReconcilerOptions, "service" | "type" | "overrides" | "startId" | "protocol">,
    Pick<RegisterOptions, "tags" | "local" | "installed"> {
  /** The weight of each process for balancing. */
  readonly weight: number;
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

/** What the cluster has last accepted from an instance. */
interface Sent {
  health: string;
  healthMs: number;
  /** The report without its traffic, which is large, and stays the same object until it changes. */
  report: string;
  traffic: InstanceReport["traffic"];
}

/** The time between two reports during a trial. A soak counts only time that a later report confirms. */
const TRIAL_REPORT_MS = REFRESH_MS.urgent;
/** The weight of an instance that serves an outdated version, or is busy. Callers choose it almost only if there is no other. */
const LAST_RESORT_WEIGHT = 1;
/** How long a drain waits for callers, and how long for a cluster that does not answer. */
const DRAIN = { waitMs: 15_000, timeoutMs: 3_000 };
/**
 * The retry delays after a refused call. They grow longer than usual, because each denied call adds an entry to the audit trail.
 */
const REFUSED_BACKOFF = { firstMs: 50, maxMs: 10_000 };
/**
 * The limit on listeners of the instance's abort signal. Each watch and each call adds one, and Node.js 20 would warn of a leak
 * from the eleventh on.
 */
const LISTENERS_MAX = 200;

/**
 * Connects a {@link Supervisor} to a cluster. It runs what its {@link Reconciler} wants, registers one instance, and publishes its
 * report and its health (as the check `processes`). The processes keep running if any of this fails.
 *
 * The instance is *running* until `drain` or `stop` aborts `#final`. It is then *draining* for good, and has *ended* once all
 * processes have stopped and `#ending` aborts.
 */
export class SupervisedInstance {
  readonly supervisor: Supervisor;
  /**
   * Resolves with an error if a fresh machine cannot start, because its token lacks a right. If the machine has saved a version,
   * the promise never resolves, and such errors are only logged.
   */
  readonly refused: Promise<Error>;
  /** Resolves if the version to run needs another protocol. The caller must then stop this instance, and open a new one. */
  readonly outgrown: Promise<Protocol>;
  /** True if the cluster has last listed this instance as draining, or in maintenance. */
  isOutOfUse = false;
  readonly #parts: InstanceComponents;
  #options: InstanceOptions;
  readonly #reconciler: Reconciler;
  readonly #runner: ReleaseRunner;
  /** Both are present if the program speaks HTTP. */
  readonly #reporter: TrafficReporter | undefined;
  readonly #judge: BakeJudge | undefined;
  #judging: Judging | undefined;
  readonly #wasFresh: boolean;
  /** Aborts when the instance begins to shut down, which takes it out of use for good. */
  readonly #final = new AbortController();
  /** Aborts when all processes have stopped. */
  readonly #ending = new AbortController();
  readonly #published: Promise<void>;
  #refuse!: (error: Error) => void;
  #outgrow!: (protocol: Protocol) => void;
  /** Aborts when the state of this instance has changed, which wakes the loop that publishes that state to the cluster. */
  #change = new AbortController();
  #registration: Registration | undefined;
  /**
   * Aborts when the machine gets a new address or the instance ends. That cancels the calls that are waiting for the current
   * registration.
   */
  #outdated = new AbortController();
  #watchesListing = false;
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
    this.outgrown = new Promise((resolve) => (this.#outgrow = resolve));
    this.#reconciler = new Reconciler(parts, parts.keeper, {
      ...options,
      signal,
      onChange: () => this.#follow(),
      onRefusal: (error) => this.#reconciler.isFresh && this.#refuse(error),
    });
    this.#wasFresh = this.#reconciler.isFresh;
    this.#runner = new ReleaseRunner(parts, {
      ...options,
      name: instanceName(options),
      // Others tell from the report of an instance that its job is still running.
      specOf: (version) => (this.#isAccepted ? this.#reconciler.runnable(version) : undefined),
    });
    if (options.protocol === "http" && parts.traffic !== undefined) {
      const onNotice = (notice: Notice): void => this.#notify(notice);
      this.#reporter = new TrafficReporter(parts.traffic);
      this.#judge = new BakeJudge(parts, { ...options, signal: this.#final.signal, onNotice });
    }
    const hooks = {
      onChange: () => this.#changed(),
      onProven: (spec: ProcessSpec) => this.#reconciler.noteProven(spec),
      takeTurn: (over: AbortSignal) => this.#takeTurn(over),
    };
    this.supervisor = new Supervisor({ ...parts, ...hooks }, this.#reconciler.saved);
    parts.keeper.onChange = () => this.#change.abort();
    parts.keeper.afterWrite = (state) => this.#keepReleases(state);
    if (parts.machine) void this.#watchAddress(parts.machine);
    this.#published = this.#publish().catch(() => undefined);
  }

  /**
   * Takes the instance out of use for good, and waits until the programs that call it have acknowledged that. The processes keep
   * serving. A release command that is running here ends first. Never rejects.
   */
  async drain(): Promise<void> {
    const { log } = this.#parts;
    await this.#runner.close();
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
    await Promise.all([this.supervisor.stop(), this.#runner.close()]);
    if (this.#reporter !== undefined) this.#parts.keeper.update({ table: this.#parts.traffic!.save() });
    this.#ending.abort();
    await Promise.all([this.#published, this.#turn]);
    this.#silence?.cancel();
    await this.#registration?.leave();
  }

  get #registeredName(): string {
    return serviceOfProcess(this.#options.service, this.#options.type);
  }

  get #situation(): Situation {
    const { current, drift } = this.#reconciler;
    return { current, drift, unsaved: this.#parts.keeper.failure };
  }

  #follow(): void {
    if (this.#ending.signal.aborted) return;
    const { service, type } = this.#options;
    const { wanted, otherProtocol, current, drift } = this.#reconciler;
    this.#runner.see(this.#reconciler.now);
    if (otherProtocol !== undefined) return this.#outgrow(otherProtocol);
    this.#note("drift", drift && `this machine ${drift}. Decide with: dister reconcile ${service}`);
    if (wanted === undefined) return this.#change.abort();
    const lacksType = protocolOf(current, this.#options) === undefined;
    const missing = lacksType && current.number > 0 ? `a version with the process type ${type}` : "the first release";
    const isIdle = (lacksType || lacksRelease(current, this.#options)) && !this.#reconciler.now?.isHeld;
    this.#note(
      "idle",
      isIdle ? `waiting for ${missing}. Deploy one with: dister deploy ${service} RELEASE` : undefined,
    );
    if (wanted.trial !== undefined && this.#silence === undefined) this.#restartSilence();
    this.#judging = wanted.judging;
    this.supervisor.want(wanted);
    this.#judge?.see(this.#reconciler.followed);
    const { worked } = this.#parts.keeper.localState;
    const inUse = [wanted.stored, wanted.trial, wanted.former?.spec, this.supervisor.status.target];
    this.#reconciler.forgetExcept([...inUse.map((spec) => spec?.id), worked[0]?.version.runId]);
  }

  #notify(notice: Notice): void {
    const spec = specOf(notice.head.current, this.#options, this.#parts.keeper.localState.worked);
    void notify(this.#parts, notice, { service: this.#options.service, spec, signal: this.#ending.signal });
  }

  #changed(): void {
    this.#change.abort();
    // A stop ends all processes, which says nothing about the version.
    if (!this.#final.signal.aborted)
      this.#parts.keeper.update({ outcome: outcomeOf(this.supervisor.status, this.#situation) });
  }

  /** Moves the link `current`, protects the release that a rollback would need, and then removes the releases that are too old. */
  async #keepReleases(state: RunState): Promise<void> {
    const { releases } = this.#parts;
    const { localState } = state;
    // The link is for a web server, so a worker, which can be at another version, leaves it alone.
    const serving = this.#options.port === null ? undefined : runningVersion(state);
    await (serving && releases?.linkRelease(specOf(serving, this.#options)))?.catch(({ message }: Error) =>
      this.#note("link", `cannot move the link to the current release: ${message}`),
    );
    const previous = localState?.head?.previous;
    const worked = localState?.worked[0]?.version;
    if (previous !== undefined) await releases?.pinRelease(specOf(previous, this.#options));
    if (worked !== undefined) await releases?.keepRelease(specOf(worked, this.#options));
  }

  /** Notes that the cluster was reached. After `ttlMs` without that, a canary stops until the cluster is back. */
  #restartSilence(): void {
    this.#silence?.cancel();
    this.#silence = this.#parts.clock.setTimer(this.#options.ttlMs, () => (this.#reconciler.isCutOff = true));
    this.#reconciler.isCutOff = false;
  }

  #drainLimits() {
    const { minWaitMs } = this.#options;
    const waitMs = Math.min(minWaitMs + DRAIN.waitMs, LIMITS.propagationWaitMsMax);
    return { waitMs, minWaitMs, timeoutMs: DRAIN.timeoutMs };
  }

  get #weight(): number {
    const { count, refusal, isBusy } = this.supervisor.status;
    const { weight } = this.#options;
    return refusal === undefined && !isBusy ? weight * Math.max(1, count) : Math.min(weight, LAST_RESORT_WEIGHT);
  }

  #report(): InstanceReport {
    const { clock, keeper } = this.#parts;
    const { startId, type, overrides, protocol } = this.#options;
    const { status } = this.supervisor;
    const { target, trial, processes, count, readyCount, isHealthy, isFetching, detectionMs } = status;
    const { head, counts } = keeper.localState;
    const situation = this.#situation;
    const state = { judging: this.#judging, isTrial: trial !== undefined, isOutOfUse: this.isOutOfUse };
    const traffic = this.#reporter?.report(state, () => this.supervisor.suspectOutput, clock.nowMs());
    const { followed } = this.#reconciler;
    const ofBake = followed === undefined ? [] : bakeProblems(followed).slice(0, 1);
    return {
      startId,
      type,
      headIndex: this.#reconciler.headIndex,
      wanted: situation.current.runId,
      running: target?.id,
      scale: scaledCount(counts, type),
      count,
      readyCount,
      processes,
      isHealthy,
      isChanging: status.isChanging || this.#turn !== undefined,
      isFetching,
      canCompare: protocol === "http" && target?.program.strategy !== "recreate" && target !== undefined,
      strategy: effectiveSettings(situation.current, this.#options).strategy,
      detectionMs,
      overrides: Object.keys(overrides).map(writtenName),
      problems: [...problemsOf(status, situation), ...trafficProblems(traffic), ...ofBake],
      hint: hintOf(status),
      traffic,
      trial: trial && { ...trial, beat: Math.floor(clock.nowMs() / TRIAL_REPORT_MS) },
      kept: situation.drift !== undefined && head !== undefined ? { head, counts } : undefined,
    };
  }

  /** Registers the instance, and then brings the cluster up to date after each change. Rejects when the instance ends. */
  async #publish(): Promise<never> {
    const { clock, rng } = this.#parts;
    const { signal } = this.#ending;
    signal.addEventListener("abort", () => this.#change.abort());
    signal.addEventListener("abort", () => this.#outdated.abort());
    const sent: Sent = { health: "", healthMs: 0, report: "", traffic: undefined };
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
        this.#runner.see(this.#reconciler.now);
        failures = 0;
        await sleep(clock, Math.max(0, dueMs - clock.nowMs()), change.signal);
      } catch (error) {
        signal.throwIfAborted();
        if (error === this.#outdated.signal.reason) continue;
        // Only a refused first registration shows a mistake of the user. No later error may end a machine that runs the program.
        const isFirst = this.#wasFresh && !this.#isAccepted && this.#registration === undefined;
        if (isRemoval(error)) this.#note("listing", "the cluster no longer lists this instance, so it registers again");
        else if (isRefusal(error) && isFirst && isDisterError(error)) this.#refuse(error);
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
    const { id, host, port, local, installed, tags, ttlMs, reachability } = this.#options;
    const service = this.#registeredName;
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
    const options = { id, host, local, installed, tags, weight: this.#weight, ttlMs, check };
    const registration = await client.register(service, { port }, options);
    const onState = (state: string | undefined): void => {
      this.isOutOfUse = state === "draining" || state === "maintenance";
      this.#change.abort();
    };
    const listener = { onState, onLine: (line: string) => this.#note("listing", line) };
    const watch = () => watchListing(client, { service, id, signal }, listener);
    if (!this.#watchesListing) void retry(watch, { ...this.#parts, signal }).catch(() => undefined);
    this.#watchesListing = true;
    return registration;
  }

  /**
   * Sends the instance's weight, report, and health to the cluster, if they have changed. The health is also repeated, so that its
   * check does not expire. Returns the time at which something must be sent again.
   */
  async #send(registration: Registration, sent: Sent): Promise<number> {
    const { client, clock } = this.#parts;
    const { id, ttlMs, port } = this.#options;
    const { signal } = this.#outdated;
    registration.setWeight(this.#weight);
    const lease = await registration.written({ signal });
    const report = this.#report();
    const health = healthOf(this.supervisor.status, port !== null);
    await this.#sendReport(report, lease, sent);
    if (sent.health !== `${lease} ${health.output}` || clock.nowMs() >= sent.healthMs + ttlMs / 3) {
      const output = health.output.slice(0, LIMITS.reportOutputCharsMax);
      Object.assign(sent, { health: "", healthMs: clock.nowMs() });
      const name = this.#registeredName;
      await client.services.report({ name, id, check: PROCESSES_CHECK, status: health.status, output }, { signal });
      sent.health = `${lease} ${health.output}`;
      this.#restartSilence();
    }
    const table = this.#reporter?.tableToSave(clock.nowMs());
    if (table !== undefined) this.#parts.keeper.update({ table });
    const isWatched = report.trial !== undefined || this.#judging !== undefined || this.isOutOfUse;
    const nextBeatMs =
      (report.trial?.beat ?? Math.floor(clock.nowMs() / TRIAL_REPORT_MS)) * TRIAL_REPORT_MS + TRIAL_REPORT_MS;
    return Math.min(sent.healthMs + ttlMs / 3, isWatched ? nextBeatMs : Number.POSITIVE_INFINITY);
  }

  /** If the cluster refuses the report, that is logged and the instance keeps running. No rollout counts on it then. */
  async #sendReport(report: InstanceReport, lease: LogId, sent: Sent): Promise<void> {
    const text = `${lease} ${JSON.stringify({ ...report, traffic: undefined })}`;
    if (sent.report === text && sent.traffic === report.traffic) return;
    sent.report = "";
    const value = recordText(report);
    const key = instanceReportKey(this.#options.service, lease);
    // A report with a version contains its variables, which must not stay in the history of the key.
    const put = { op: "put", key, value, lease, ...(report.kept && { autoPurge: true as const }) } as const;
    await this.#parts.client.txn({ then: [put] }, { signal: this.#ending.signal }).catch((error: unknown) => {
      if (!isDisterError(error) || !isRefusal(error) || isRemoval(error)) throw error;
      this.#note("report", `this instance cannot report to deploys and to "dister ps": ${error.message}`);
    });
    sent.report = text;
    sent.traffic = report.traffic;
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
            startTimeoutMs: this.supervisor.status.target?.program.startTimeoutMs ?? 0,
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

/**
 * Whether an error says that the lease has expired, or that an operator has removed the service. If the service has other instances,
 * the cluster refuses the id in the report of the health.
 */
function isRemoval(error: unknown): boolean {
  if (isDisterError(error, "DISTER_ERR_INVALID")) return error.details["field"] === "0.id";
  return isDisterError(error, "DISTER_ERR_SERVICE_NOT_FOUND") || isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND");
}

/** Whether repeating the call soon would only meet the same error. */
function isRefusal(error: unknown): boolean {
  return !isDisterError(error) || !(error.retryable || error.effect === "unknown");
}

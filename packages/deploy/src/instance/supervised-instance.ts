import { commandLine } from "@dister/model/text";
import {
  type Counting,
  type Judging,
  type ProcessSpec,
  type SavedTable,
  Supervisor,
  type SupervisorComponents,
  type SystemLauncher,
  type Traffic,
} from "@dister/supervisor";
import { hasCurrentFailed, instanceName } from "../records/application.ts";
import { bakeProblems } from "../records/problems.ts";
import type { InstanceReport } from "../records/report.ts";
import { scaledCount } from "../records/version.ts";
import { isExclusive } from "../settings/settings.ts";
import { writtenName } from "../settings/table.ts";
import { BakeJudge, type Notice } from "./bake-judge.ts";
import { holdTurn } from "./exclusive-turn.ts";
import { notify } from "./notify.ts";
import { effectiveSettings, lacksRelease, type Protocol, protocolOf, specOf } from "./process-spec.ts";
import { Reconciler, type ReconcilerOptions, type ReconcilerParts } from "./reconciler.ts";
import { type OwnMachine, Registrar, type RegistrarOptions, type RegistrarParts } from "./registrar.ts";
import { ReleaseRunner } from "./release-runner.ts";
import { type InstanceSnapshot, Reporter, type ReporterParts } from "./reporter.ts";
import {
  healthOf,
  hintOf,
  notifyProblems,
  outcomeOf,
  problemsOf,
  type Situation,
  trafficProblems,
  weightOf,
} from "./reports.ts";
import { type RunState, runningVersion, type StateKeeper } from "./state-keeper.ts";
import { TrafficReporter } from "./traffic-reporter.ts";

/** The dependencies of an instance. The errors of the client's background work should go to the same log. */
export interface InstanceComponents extends ReconcilerParts, Pick<SupervisorComponents, "launcher" | "onPass"> {
  /** The proxy. Absent for workers, which get no requests. */
  readonly traffic?: (Traffic & Counting<SavedTable>) | undefined;
  readonly keeper: StateKeeper;
  /** Keeps the directories of releases, as the methods of `SystemLauncher` with these names do. A rejection is tried again. */
  readonly releases?: Record<"keepRelease" | "pinRelease" | "linkRelease", (spec: ProcessSpec) => Promise<void>>;
  /** Finds the processes that a killed `dister run` has left behind. Default: there are none. */
  readonly orphans?: Pick<SystemLauncher, "waitForOrphans">;
  /** Tracks the address of this machine. Default: the address never changes. */
  readonly machine?: OwnMachine;
}

/** An instance of a service, and its processes. */
export interface InstanceOptions
  extends RegistrarOptions,
    Pick<ReconcilerOptions, "overrides" | "startId" | "protocol"> {
  /** The weight of each process for balancing. */
  readonly weight: number;
}

/**
 * Connects a {@link Supervisor} to a cluster. It runs what its {@link Reconciler} wants. Its {@link Registrar} registers the
 * instance, and its {@link Reporter} publishes the report and the health. The processes keep running if any of this fails.
 *
 * The instance is *running* until `drain` or `stop` aborts `#draining`. It is then *draining* for good, and has *ended* once all
 * processes have stopped and `#ended` aborts.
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
  readonly #parts: InstanceComponents;
  readonly #options: InstanceOptions;
  readonly #reconciler: Reconciler;
  readonly #registrar: Registrar;
  readonly #reporter: Reporter;
  readonly #runner: ReleaseRunner;
  /** Both are present if the program speaks HTTP. */
  readonly #traffic: TrafficReporter | undefined;
  readonly #judge: BakeJudge | undefined;
  #judging: Judging | undefined;
  /** Aborts when the instance begins to shut down, which takes it out of use for good. */
  readonly #draining = new AbortController();
  /** Aborts when all processes have stopped. */
  readonly #ended = new AbortController();
  readonly #reporting: Promise<void>;
  readonly #refusal = Promise.withResolvers<Error>();
  readonly #outgrowth = Promise.withResolvers<Protocol>();
  /**
   * For a program that must not run twice: the latest replacement of its process, for which instances take turns. The promise
   * resolves when this instance is back in use.
   */
  #turn: Promise<void> | undefined;
  /** The last attempt to run `notify`. A failure is reported until a person has acted, which writes a new head. */
  #lastNotify: { readonly headIndex: number | undefined; readonly failure: string | undefined } | undefined;
  /** The `runId` of the last rollout whose alert this instance has announced. */
  #announcedRollout: string | undefined;
  #orphans: "unknown" | "awaited" | "ended" = "unknown";
  /** The last line of the log for each subject, so that a lasting problem is logged once. */
  readonly #noted = new Map<string, string>();

  constructor(parts: InstanceComponents, options: InstanceOptions) {
    const { signal } = this.#ended;
    this.#parts = parts;
    this.#options = options;
    this.refused = this.#refusal.promise;
    this.outgrown = this.#outgrowth.promise;
    this.#reconciler = new Reconciler(parts, parts.keeper, {
      ...options,
      signal,
      onChange: () => this.#follow(),
      onRefusal: (error) => this.#reconciler.isFresh && this.#refusal.resolve(error),
    });
    this.#registrar = this.#createRegistrar();
    this.#reporter = this.#createReporter();
    this.#runner = new ReleaseRunner(parts, {
      ...options,
      name: instanceName(options),
      // Others tell from the report of an instance that its job is still running.
      specOf: (version) => (this.#reporter.isAccepted ? this.#reconciler.runnable(version) : undefined),
    });
    if (options.protocol === "http" && parts.traffic !== undefined) {
      const onNotice = (notice: Notice): void => this.#notify(notice);
      this.#traffic = new TrafficReporter(parts.traffic);
      this.#judge = new BakeJudge(parts, { ...options, signal: this.#draining.signal, onNotice });
    }
    const hooks = {
      onChange: () => this.#changed(),
      onProven: (spec: ProcessSpec) => this.#reconciler.noteProven(spec),
      takeTurn: (over: AbortSignal) => this.#takeTurn(over),
    };
    this.supervisor = new Supervisor({ ...parts, ...hooks }, this.#reconciler.saved);
    parts.keeper.onChange = () => this.#reporter.noteChange();
    parts.keeper.afterWrite = (state) => this.#keepReleases(state);
    void this.#registrar.watchAddress();
    this.#reporting = this.#reporter.run();
  }

  /** True if the cluster has last listed this instance as draining, or in maintenance. */
  get isOutOfUse(): boolean {
    return this.#registrar.isOutOfUse;
  }

  /**
   * Takes the instance out of use for good, and waits until the programs that call it have acknowledged that. The processes keep
   * serving. A release command that is running here ends first. Never rejects.
   */
  async drain(): Promise<void> {
    await this.#runner.close();
    this.#draining.abort();
    await this.#registrar.drain();
  }

  /**
   * Stops all processes, and removes the instance from the cluster. With the option `installed`, the instance stays listed in the
   * state `absent` instead.
   */
  async stop(): Promise<void> {
    this.#draining.abort();
    await Promise.all([this.supervisor.stop(), this.#runner.close()]);
    if (this.#traffic !== undefined) this.#parts.keeper.update({ table: this.#parts.traffic!.save() });
    this.#ended.abort();
    await Promise.all([this.#reporting, this.#turn]);
    await this.#registrar.leave();
  }

  #createRegistrar(): Registrar {
    const parts: RegistrarParts = {
      ...this.#parts,
      draining: this.#draining.signal,
      ended: this.#ended.signal,
      weight: () => weightOf(this.supervisor.status, this.#options.weight),
      note: (subject, line) => this.#note(subject, line),
      onChange: () => this.#reporter.noteChange(),
    };
    return new Registrar(parts, this.#options);
  }

  #createReporter(): Reporter {
    const parts: ReporterParts = {
      ...this.#parts,
      registrar: this.#registrar,
      ended: this.#ended.signal,
      note: (subject, line) => this.#note(subject, line),
      snapshot: (beat) => this.#snapshot(beat),
      onSent: () => this.#afterReport(),
      onCutOff: (isCutOff) => (this.#reconciler.isCutOff = isCutOff),
      // No error may end a machine that has saved a version, because it runs the program.
      onRefusal: this.#reconciler.isFresh ? this.#refusal.resolve : undefined,
    };
    return new Reporter(parts, this.#options);
  }

  get #situation(): Situation {
    const { current, drift } = this.#reconciler;
    return { current, drift, unsaved: this.#parts.keeper.failure };
  }

  get #fetchOutput(): InstanceReport["fetch"] {
    const { trial, followed, current } = this.#reconciler;
    // The cluster's version differs from the machine's while it waits for its release command, which needs the code too.
    const { fetchId } = specOf(trial?.version ?? followed?.head?.current ?? current, this.#options);
    return this.#parts.launcher.fetchOutput?.(fetchId);
  }

  #follow(): void {
    if (this.#ended.signal.aborted) return;
    const { service, type } = this.#options;
    const { wanted, otherProtocol, current, drift } = this.#reconciler;
    this.#runner.see(this.#reconciler.now);
    if (otherProtocol !== undefined) return this.#outgrowth.resolve(otherProtocol);
    this.#note("drift", drift && `this machine ${drift}. Decide with: ${commandLine("reconcile", service)}`);
    if (wanted === undefined) return this.#reporter.noteChange();
    const lacksType = protocolOf(current, this.#options) === undefined;
    const missing = lacksType && current.number > 0 ? `a version with the process type ${type}` : "the first release";
    const isIdle = (lacksType || lacksRelease(current, this.#options)) && !this.#reconciler.now?.isHeld;
    this.#note(
      "idle",
      isIdle ? `waiting for ${missing}. Deploy one with: ${commandLine("deploy", service, "RELEASE")}` : undefined,
    );
    if (wanted.trial !== undefined) this.#reporter.expectContact();
    this.#judging = wanted.judging;
    this.supervisor.want(wanted);
    this.#announceRollout();
    this.#judge?.see(this.#reconciler.followed);
    const { worked } = this.#parts.keeper.localState;
    const inUse = [wanted.stored, wanted.trial, wanted.former?.spec, this.supervisor.status.target];
    this.#reconciler.forgetExcept([...inUse.map((spec) => spec?.id), worked[0]?.version.runId]);
  }

  #announceRollout(): void {
    const { alert, head } = this.#reconciler.followed ?? {};
    if (head === undefined || alert?.notifier !== this.#options.startId || alert.runId === this.#announcedRollout)
      return;
    this.#announcedRollout = alert.runId;
    const event = hasCurrentFailed({ head, alert }) ? "alert" : "rolledBack";
    this.#notify({ ...alert.failure, event, head, command: alert.notify, version: alert, restored: head.current });
  }

  #notify(notice: Notice): void {
    const spec = specOf(notice.head.current, this.#options, this.#parts.keeper.localState.worked);
    const { headIndex } = this.#reconciler;
    void notify(
      this.#parts,
      notice,
      { service: this.#options.service, spec, signal: this.#ended.signal },
      (failure) => {
        this.#lastNotify = { headIndex, failure };
        this.#reporter.noteChange();
      },
    );
  }

  /** Returns {@link InstanceReport.generation}. A rollback needs no saved state, so that it works with a full disk. */
  #generation(running: number | undefined): InstanceReport["generation"] {
    const { localState, savedGeneration } = this.#parts.keeper;
    if (localState.isPaused && this.#orphans !== "ended") return "unknown";
    return (running ?? Math.min(savedGeneration, this.#reconciler.current.generation ?? 0)) || undefined;
  }

  async #awaitOrphans(): Promise<void> {
    this.#orphans = "awaited";
    await this.#parts.orphans?.waitForOrphans(specOf(this.#reconciler.current, this.#options).program.stopTimeoutMs);
    this.#orphans = "ended";
    this.#reporter.noteChange();
  }

  #changed(): void {
    const hasStopped = this.#parts.keeper.localState.isPaused && this.supervisor.status.processes.length === 0;
    if (hasStopped && this.#orphans === "unknown") void this.#awaitOrphans();
    this.#reporter.noteChange();
    // A stop ends all processes, which says nothing about the version.
    if (!this.#draining.signal.aborted)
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

  #afterReport(): void {
    const { clock, keeper } = this.#parts;
    const table = this.#traffic?.tableToSave(clock.nowMs());
    if (table !== undefined) keeper.update({ table });
    this.#runner.see(this.#reconciler.now);
  }

  #snapshot(beat: number): InstanceSnapshot {
    const report = this.#report(beat);
    const mayFetch = report.isFetching || this.#reconciler.now?.isHeld === true;
    return {
      report,
      health: healthOf(this.supervisor.status, this.#options.port !== null),
      isWatched: report.trial !== undefined || this.#judging !== undefined || this.isOutOfUse || mayFetch,
    };
  }

  #report(beat: number): InstanceReport {
    const { clock, keeper } = this.#parts;
    const { startId, type, overrides, protocol } = this.#options;
    const { status } = this.supervisor;
    const { target, trial, processes, count, readyCount, isHealthy, isFetching, detectionMs } = status;
    const { head, counts, isPaused } = keeper.localState;
    const situation = this.#situation;
    const settings = effectiveSettings(situation.current, this.#options);
    const state = { judging: this.#judging, isTrial: trial !== undefined, isOutOfUse: this.isOutOfUse };
    const traffic = this.#traffic?.report(state, () => this.supervisor.suspectOutput, clock.nowMs());
    const { followed } = this.#reconciler;
    const ofBake = followed === undefined ? [] : bakeProblems(followed).slice(0, 1);
    const notifyFailure =
      this.#lastNotify?.headIndex === this.#reconciler.headIndex ? this.#lastNotify?.failure : undefined;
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
      canCompare: protocol === "http" && target !== undefined && target.program.maxSurge !== 0,
      strategy: overrides.strategy ?? settings.strategy,
      isExclusive: isExclusive(settings) || undefined,
      generation: this.#generation(status.generation),
      isPaused,
      detectionMs,
      overrides: Object.keys(overrides).map(writtenName),
      problems: [
        ...problemsOf(status, situation),
        ...trafficProblems(traffic),
        ...notifyProblems(notifyFailure),
        ...ofBake,
      ],
      hint: hintOf(status),
      fetch: this.#fetchOutput,
      traffic,
      trial: trial && { ...trial, beat },
      kept: situation.drift !== undefined && head !== undefined ? { head, counts } : undefined,
    };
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
            drain: this.#registrar.drainLimits,
            over,
            final: this.#draining.signal,
            begin,
          }),
        )
        .finally(() => {
          begin();
          if (this.#turn === turn) this.#turn = undefined;
          this.#reporter.noteChange();
        });
      this.#turn = turn;
    });
  }

  #note(subject: string, line: string | undefined): void {
    if (line !== undefined && line !== this.#noted.get(subject) && !this.#ended.signal.aborted) this.#parts.log(line);
    this.#noted.set(subject, line ?? "");
  }
}

import { BAKE, type Version } from "@dister/deploy/internal/browser";
import {
  type InstanceOptions,
  type LocalState,
  type RunState,
  StateKeeper,
  SupervisedInstance,
} from "@dister/deploy/internal/instance";
import { deployKeys } from "@dister/model/deploys";
import type { Counting, FetchFailure, Launch, ProcessSpec, SavedTable, Task, Traffic } from "@dister/supervisor";
import { invariantChecker } from "@dister/supervisor/internal/testing";
import { sleep } from "@dister/types/internal/timers";
import type { Application } from "../applications/application.ts";
import { textOf } from "../applications/world.ts";
import { type CallerParts, Callers } from "./callers.ts";
import type { Disk } from "./disk.ts";
import { isSound } from "./ledger.ts";
import { behaviorOf, JOB_FAILURE, SERVICE, SimulatedProcess } from "./process.ts";
import type { VersionRules } from "./version-rules.ts";

/** A start with a saved version waits half a second for the cluster, and may have to open sealed values. */
const SAVED_START_MS = 1_000;
/** A retired process counts as an extra one for 5 s. The rules learn a little late that it was retired. */
const LEAVING_MS = 4_900;
const TTL_MS = 10_000;
/** A judge looks at its wall clock within this time. */
const SKIP_MS = 3_000;
/** An instance that has the cluster learns within this time that a trial has ended. */
const ROLLBACK_MS = 1_500;

/** What stays the same on a machine when its `dister run` is started again. */
export interface Unit {
  readonly options: Pick<InstanceOptions, "id" | "type" | "host" | "port" | "protocol" | "local" | "installed">;
  readonly disk: Disk;
  readonly rules: VersionRules;
  /** Its versions have sealed values, so none is ready at once. */
  readonly opensSecrets: boolean;
  /** No fetch succeeds before this time. */
  fetchFailsUntilMs: number;
}

export interface RunParts extends CallerParts {
  /** Called when it sends a verdict to the cluster. */
  readonly onVerdict: (run: Run) => void;
  /** Called when a healthy exclusive process is taken out of use. */
  readonly onGap: (run: Run) => void;
}

/** Shows each change of its local state to the rules. */
class ObservedKeeper extends StateKeeper {
  onUpdate: (before: LocalState) => void = () => {};

  override update(change: RunState): void {
    const before = this.localState;
    super.update(change);
    this.onUpdate(before);
  }
}

/**
 * One start of `dister run`, assembled as in the CLI, and the rules for its processes. The rules only see what the supervisor does
 * with the launcher, the router, and its state; only the wanted count comes from its status. A run is *running*, then *stopping*, and then *ended*; a crash ends it at once.
 */
export class Run {
  readonly application: Application;
  /** All that it has started, the oldest first. */
  readonly processes: SimulatedProcess[] = [];
  state: "running" | "stopping" | "ended" = "running";
  #pausedUntilMs = 0;
  #fetchCount = 0;
  #hasHadOneSlot = false;
  readonly #parts: RunParts;
  readonly #unit: Unit;
  readonly #callers: Callers | undefined;
  readonly #instance: SupervisedInstance;
  readonly #keeper: ObservedKeeper;
  /** The `runId` of each version whose last fetch has succeeded. */
  readonly #ready = new Set<string>();
  #hasFallback: boolean;
  /** The standbys that are to serve in place of the first slot, from its stop until the next routing. */
  #standIns: readonly SimulatedProcess[] | undefined;
  /** The last time at which a healthy exclusive process was taken out of use, and the number of processes until then. */
  #gap: { readonly sinceMs: number; readonly processCount: number } | undefined;

  constructor(parts: RunParts, unit: Unit, application: Application) {
    const { world } = parts;
    const { client, host, random, name } = application;
    const { options, disk, rules } = unit;
    const log = (line: string): void => world.log(`${name}: ${line}`);
    this.application = application;
    this.#parts = parts;
    this.#unit = unit;
    this.#callers =
      options.port === null
        ? undefined
        : new Callers(parts, application, {
            processes: this.processes,
            isHttp: options.protocol === "http",
            onRequest: (process) => this.#checkRolledBack(process),
          });
    this.#observeVerdicts();
    rules.noteStart();
    const ownDisk = disk.openFor(application, () => rules.noteWrite());
    this.#keeper = new ObservedKeeper({ disk: ownDisk, clock: host.clock, log }, disk.state);
    this.#keeper.onUpdate = (before) => this.#checkMemory(before);
    const saved = this.localState.worked[0]?.version;
    this.#hasFallback = saved?.settings.processes[options.type] !== undefined && !saved.isPurged;
    const launcher = {
      resolveDirectory: ({ variables }: ProcessSpec) => `/srv/${variables["RELEASE"]}`,
      start: (launch: Launch) => this.#start(launch),
      fetch: (spec: ProcessSpec, signal: AbortSignal) => this.#prepare(spec, signal),
      run: ({ name: task, spec, variables }: Task) => ({
        failure: task === "notify" ? this.#notify(spec.id, variables!) : this.#release(spec),
        output: () => ({ output: [], lineCount: 0 }),
      }),
    };
    const traffic = this.#callers && this.#observed(this.#callers);
    const onPass = invariantChecker((message) => world.fail("supervisor-invariants", `${name}: ${message}`));
    this.#instance = new SupervisedInstance(
      { client, clock: host.clock, rng: random, log, keeper: this.#keeper, launcher, traffic, onPass },
      { ...options, service: SERVICE, overrides: {}, weight: 100, startId: name, ttlMs: TTL_MS, minWaitMs: 200 },
    );
    void this.#instance.refused.then((error) => {
      world.log(`${name} is refused: ${textOf(error)}`);
      this.stop();
    });
    host.clock.setTimer(SAVED_START_MS, () => {
      const hasTarget = this.#instance.supervisor.status.target !== undefined;
      const hasStarted = this.processes.length > 0 || (hasTarget && this.#count === 0);
      if (saved && !saved.isPurged && this.state === "running" && this.#pausedUntilMs === 0 && !hasStarted)
        world.fail("saved-version", `${name} has not started its saved version`);
    });
  }

  get localState(): LocalState {
    return this.#keeper.localState;
  }

  /** Whether it has a version to return to. */
  get hasFallback(): boolean {
    return this.#hasFallback;
  }

  get #count(): number {
    return this.#instance.supervisor.status.count;
  }

  /** The processes of which something is left. */
  get remaining(): SimulatedProcess[] {
    return this.processes.filter(({ isGone }) => !isGone);
  }

  /** Since when it has had no process because it replaces one. A replacement is one start, or a failed start and the return. */
  get gapSinceMs(): number | undefined {
    if (this.#gap === undefined || this.state !== "running") return undefined;
    const later = this.processes.slice(this.#gap.processCount);
    const isOver = later.some(({ hasPassed }) => hasPassed) || (later[1]?.state ?? "starting") !== "starting";
    return isOver ? undefined : this.#gap.sinceMs;
  }

  /** Whether it has not been paused since a time, and all its nodes have been usable. */
  hasClusterSince(sinceMs: number): boolean {
    return this.#pausedUntilMs < sinceMs && this.application.routes.every(({ disturbedMs }) => disturbedMs < sinceMs);
  }

  pause(durationMs: number, first: "timers" | "input"): void {
    this.application.host.pause(durationMs, first);
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.#parts.world.nowMs + durationMs);
  }

  /** Moves its wall clock past the end of the longest bake for a moment. Its client takes that for a suspension. */
  skipDay(): void {
    const { host } = this.application;
    host.jumpWall(BAKE.maxMs);
    host.clock.setTimer(SKIP_MS, () => host.jumpWall(-BAKE.maxMs));
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.#parts.world.nowMs + SKIP_MS);
  }

  /** As after SIGTERM. */
  stop(): void {
    if (this.state !== "running") return;
    const [{ world }, { application }] = [this.#parts, this];
    this.state = "stopping";
    application.spawn(async () => {
      world.log(`${application.name} stops`);
      await this.#instance.drain();
      if (this.#callers !== undefined) this.#callers.isClosed = true;
      await this.#instance.stop();
      await this.#keeper.close();
      this.#parts.ledger.jobs?.checkStop(application);
      const [left] = this.remaining;
      if (left !== undefined) world.fail("no-process-left", `${left.name} remains after the end of its supervisor`);
      if (this.#fetchCount > 0) world.fail("no-process-left", `a fetch remains after the end of ${application.name}`);
      await application.close();
      this.crash(true);
    });
  }

  /** Its processes end with it, as they do through their guards or systemd. */
  crash(hasPower: boolean): void {
    this.application.crash(hasPower);
    this.state = "ended";
  }

  #observeVerdicts(): void {
    const { ledger, onVerdict } = this.#parts;
    const { client, host, random, name } = this.application;
    const txn = client.txn.bind(client);
    client.txn = (request, options) => {
      const last = request.then?.at(-1);
      if (last?.op !== "put" || last.key !== deployKeys(SERVICE).verdict) return txn(request, options);
      const { history } = this.localState.head!;
      const isOnDuty = (): boolean => this.state === "running" && this.localState.head!.history === history;
      ledger.rejections.noteJudge(last.value as string, { name, isOnDuty });
      onVerdict(this);
      // The delay lets a command read before the verdict, and write after it.
      return host.sleep(random.between(0, 20)).then(() => txn(request, options));
    };
  }

  /** Stands in for the command `notify`, which sometimes fails. */
  async #notify(runId: string, variables: ProcessSpec["variables"]): Promise<string | undefined> {
    const { world, ledger } = this.#parts;
    const { host, random, name } = this.application;
    const event = variables["DISTER_EVENT"];
    if (event === "rolledBack") ledger.rejections.noteNotice(name, runId, variables["DISTER_MESSAGE"]!);
    world.count(`runs of notify with the event ${event}`);
    await host.sleep(random.between(1, 200));
    return random.chance(0.2) ? "exited with code 1" : undefined;
  }

  /** Stands in for the release command, which sometimes takes long, and sometimes fails. */
  async #release({ id, variables }: ProcessSpec): Promise<string | undefined> {
    const { world, ledger } = this.#parts;
    const { host, random } = this.application;
    const end = ledger.jobs!.noteStart(this.application, id, variables["RELEASE"]);
    await host.sleep(random.next() * (world.isRecovering ? 500 : random.pick([500, 5_000, 25_000])));
    const hasSucceeded = world.isRecovering || random.chance(0.8);
    end(hasSucceeded);
    return hasSucceeded ? undefined : JOB_FAILURE;
  }

  #checkMemory(before: LocalState): void {
    const { localState } = this;
    const { rules, options } = this.#unit;
    this.#markSurplus();
    if (before.head !== undefined && localState.head !== undefined) rules.checkHead(before.head, localState.head);
    const worked = localState.worked[0]?.version;
    if (worked === undefined || worked.runId === before.worked[0]?.version.runId) return;
    rules.checkWorked(localState, this.#hasFallback && this.#count > 0);
    this.#hasFallback = worked.settings.processes[options.type] !== undefined;
  }

  #markSurplus(): void {
    const count = this.#count;
    this.#hasHadOneSlot ||= count === 1;
    for (const process of this.remaining) process.isSurplus ||= process.slot > count;
    if (count === 0 && this.processes.length > 0 && this.#callers !== undefined) this.#callers.wasEmptied = true;
  }

  #lacks({ program, variables }: ProcessSpec): boolean {
    return behaviorOf(program.command).fetchMs !== undefined && !this.#unit.disk.releases.has(variables["RELEASE"]);
  }

  #prepare(spec: ProcessSpec, signal: AbortSignal): Promise<FetchFailure | undefined> | undefined {
    const { host, random } = this.application;
    const markReady = (): undefined => void (signal.aborted || this.#ready.add(spec.id));
    this.#ready.delete(spec.id);
    if (this.#lacks(spec)) return this.#fetch(spec, signal).then((failure) => failure ?? markReady());
    return this.#unit.opensSecrets ? host.sleep(random.between(1, 200)).then(markReady) : markReady();
  }

  async #fetch({ program, variables }: ProcessSpec, signal: AbortSignal): Promise<FetchFailure | undefined> {
    const { host, random } = this.application;
    const { world } = this.#parts;
    const { fetchMs, harm } = behaviorOf(program.command);
    world.count("fetches");
    this.#fetchCount++;
    await sleep(host.clock, random.between(0.5, 1) * fetchMs!, signal);
    await host.sleep(random.between(1, 500));
    this.#fetchCount--;
    if (signal.aborted || harm === "fetch" || world.nowMs < this.#unit.fetchFailsUntilMs)
      return { reason: "the fetch exited with code 1", output: [] };
    this.#unit.disk.releases.add(variables["RELEASE"]);
    return undefined;
  }

  /** Whether a version has run here, or nothing speaks against it while the machine is asked for it. */
  #canRun(version: Version): boolean {
    const { runId } = version;
    const own = this.processes.filter((one) => one.runId === runId);
    if (own.some(({ hasPassed, isRetired }) => hasPassed && !isRetired)) return true;
    const isWanted = this.localState.head?.current.runId === runId;
    return isWanted && isSound(version) && this.#ready.has(runId) && own.every((one) => one.defectEndMs === 0);
  }

  /** Called for each request. A trial that was rolled back must lose its requests soon. */
  #checkRolledBack({ runId, name, isInUse, startedMs }: SimulatedProcess): void {
    const { world, ledger } = this.#parts;
    const rolledBackMs = ledger.rolledBackAtMs(runId);
    if (rolledBackMs === undefined || this.state !== "running") return;
    const others = this.processes.filter((one) => one.runId !== runId);
    const wanted = this.localState.head?.current.runId;
    const old = others.filter((one) => one.runId === wanted && one.startedMs < startedMs && one.retiredMs > startedMs);
    const hasStandby =
      old.some((one) => one.hasPassed) &&
      this.processes.every((one) => one.runId !== runId || one.launch.spec.program.strategy === "canary") &&
      this.processes.every((one) => !one.isExclusive && !one.isSurplus) &&
      others.every((one) => one.defectEndMs === 0);
    const isInformed = this.hasClusterSince(rolledBackMs - TTL_MS);
    // Without the cluster, a canary ends after one lease, and an instance that has switched keeps its version.
    // A client that uses HTTP can need longer to notice that a long poll is lost, while its other calls succeed.
    const unawareMs = Math.max(TTL_MS, this.application.silentMs);
    const limitMs =
      isInformed && hasStandby ? ROLLBACK_MS : isInUse ? Number.POSITIVE_INFINITY : unawareMs + ROLLBACK_MS;
    const lateMs = world.nowMs - Math.max(rolledBackMs, this.#pausedUntilMs);
    if (lateMs > limitMs)
      world.fail(
        "rolled-back-trials",
        `${name} gets a request ${lateMs.toFixed(0)} ms after its trial was rolled back`,
      );
  }

  async #start(launch: Launch): Promise<SimulatedProcess> {
    const { world, ledger } = this.#parts;
    const { options, rules } = this.#unit;
    const parent = this.application;
    const { id, program } = launch.spec;
    if (this.#lacks(launch.spec)) world.fail("fetched-code", `${parent.name} starts a release that it has not fetched`);
    const other = this.remaining.find(
      (one) => (one.isExclusive || program.maxSurge === 0) && !this.#isSibling(one, launch),
    );
    if (other !== undefined) world.fail("exclusive-programs", `a process starts while ${other.name} still exists`);
    const earlier = rules.rolledBackBy(id);
    if (earlier !== undefined && this.#canRun(earlier))
      world.fail("final-rollbacks", `${parent.name} starts ${id}, although it can run ${earlier.runId} of a rollback`);
    ledger.jobs?.checkProcess(parent.name, launch.spec.variables["RELEASE"]);
    ledger.started.add(id);
    const onStop = (stopped: SimulatedProcess): void => {
      this.#retire(stopped);
      this.#callers?.checkIdle(stopped);
    };
    const identity = { pid: this.processes.length + 1, hasPort: options.port !== null };
    const process = new SimulatedProcess({ world, parent, onStop }, launch, identity);
    this.processes.push(process);
    world.count("processes");
    this.#checkFormer(process);
    this.#checkSurge(process);
    await parent.host.sleep(parent.random.between(1, 20));
    return process;
  }

  /** Whether the count asks for a new process beside this one, which has the same version and another number. */
  #isSibling({ runId, slot }: SimulatedProcess, { spec, number }: Launch): boolean {
    return runId === spec.id && slot !== number && number <= this.#count && typeof spec.program.port !== "number";
  }

  /** Called when a process starts. Once a version that is baking has worked here, the former one starts only for a comparison. */
  #checkFormer(started: SimulatedProcess): void {
    const { world } = this.#parts;
    const { head, worked } = this.localState;
    if (head?.bake?.formerId !== started.runId) return;
    const { runId, settings } = head.current;
    const isTarget = this.#instance.supervisor.status.target?.id === started.runId;
    if (isTarget && worked[0]?.version.runId !== runId) return;
    world.count("processes for a comparison");
    started.slot = Math.min(started.slot, this.#count);
    if ((settings.bake ?? "rollback") !== "rollback" || head.bake.mode !== "rollback")
      world.fail("former-processes", `${started.name} runs the former version, which must never start again`);
    if (started.launch.number === 1)
      world.fail("former-processes", `${started.name} is for a comparison, and has the number 1`);
  }

  /** Called when a process starts. It is an extra one if a process with its number has passed and is in use. */
  #checkSurge(started: SimulatedProcess): void {
    const { world } = this.#parts;
    const { spec } = started.launch;
    const counted = this.remaining.filter((one) => !one.isAtFault && world.nowMs < one.retiredMs + LEAVING_MS);
    if (!counted.some((one) => one !== started && one.slot === started.slot && one.isInUse && one.hasPassed)) return;
    const count = Math.max(this.#count, ...counted.map(({ slot }) => slot));
    const maxSurge = spec.program.maxSurge ?? Math.ceil(count / 2);
    if (counted.length > count + maxSurge)
      world.fail(
        "extra-processes",
        `${started.name} is one of ${counted.length}, with ${count} and ${maxSurge} extra allowed`,
      );
  }

  /** Once a process of a rollback serves, those of the rolled-back version get requests only under overload. */
  #checkRoute(ports: readonly number[]): void {
    const routed = this.remaining.filter(({ port }) => ports.includes(port!));
    for (const { runId, name } of routed) {
      const earlier = this.#unit.rules.rolledBackBy(runId)?.runId;
      const isWanted = earlier !== undefined && earlier === this.#instance.supervisor.status.target?.id;
      if (isWanted && routed.some((one) => one.runId === earlier))
        this.#parts.world.fail("final-rollbacks", `${name} was rolled back, and shares the requests with ${earlier}`);
    }
  }

  /** The processes that have run the present trial. */
  get onTrial(): SimulatedProcess[] {
    return this.processes.filter(({ runId }) => runId === this.#instance.supervisor.status.trial?.id);
  }

  #checkBlame(): void {
    const refusal = this.#instance.supervisor.status.trial?.refusal;
    const processes = refusal?.startsWith("a process") ? this.onTrial : [];
    if (processes.length > 0 && processes.every(({ hasPassed, isBlamable }) => hasPassed && !isBlamable))
      this.#parts.world.fail("fair-blame", `${this.application.name} gives up a trial, because ${refusal}`);
  }

  #observed(callers: Callers): Traffic & Counting<SavedTable> {
    const { router } = callers;
    return {
      route: (route) => {
        const ports = route.kind === "forward" ? [...route.ports, ...(route.overflow ?? [])] : [];
        if (route.kind === "forward") this.#checkRoute(route.ports);
        this.#checkBlame();
        this.#markSurplus();
        for (const process of this.remaining) process.isInUse ||= ports.includes(process.port!);
        for (const process of this.remaining)
          if (process.isPassing && !ports.includes(process.port!)) this.#takeOutOfUse(process);
        this.#checkStandIn(ports);
        this.#checkFirstNumber();
        callers.route(route);
      },
      drain: (port, limitMs) => {
        this.#retire(this.processes.find((one) => one.port === port)!);
        return router.drain(port, limitMs);
      },
      observed: () => ({ ...router.observed(), previewPort: 3_001 }),
      checked: (isJudged, hasIncident) => router.checked(isJudged, hasIncident),
      report: () => router.report(),
      hasNews: () => router.hasNews(),
      save: () => router.save(),
      disconnect: (port) => router.disconnect(port),
      answerCount: (port) => router.answerCount(port),
    };
  }

  /** Called for each routing. The first one after the first slot was stopped early must have a standby in its place. */
  #checkStandIn(ports: readonly number[]): void {
    const standbys = this.#standIns;
    this.#standIns = undefined;
    if (standbys !== undefined && !standbys.some(({ port }) => ports.includes(port!)))
      this.#parts.world.fail(
        "serving-count",
        `${this.application.name} stops its first process, and no standby serves in its place`,
      );
  }

  /** With several slots, number 1 never becomes a standby, because programs run their scheduled jobs there. */
  #checkFirstNumber(): void {
    const [old, next] = this.processes.filter((one) => one.launch.number === 1 && !one.isRetired && one.hasPassed);
    if (!next?.isInUse || old!.isInUse || this.#hasHadOneSlot) return;
    // A drain begins just after the routing.
    this.application.host.defer(() => {
      if (!old!.isRetired)
        this.#parts.world.fail("former-processes", `${old!.name} stays as a standby with the number 1`);
    });
  }

  /** Returns the standbys, if they take all extra places, so that the first slot cannot start its replacement beside its process. */
  #standbysFor(first: SimulatedProcess): SimulatedProcess[] | undefined {
    const { target, count } = this.#instance.supervisor.status;
    const others = this.processes.filter((one) => one.slot > 1 && !one.isRetired);
    const standbys = others.filter(
      (old) =>
        old.hasPassed &&
        old.runId !== target?.id &&
        others.some((one) => one.slot === old.slot && one.runId === target?.id && one.hasPassed),
    );
    const isFull = standbys.length >= (target?.program.maxSurge ?? Math.ceil(count / 2));
    return first.slot === 1 && first.runId !== target?.id && standbys.length > 0 && isFull ? standbys : undefined;
  }

  #retire(process: SimulatedProcess): void {
    process.isRetired = true;
    process.retiredMs = Math.min(process.retiredMs, this.#parts.world.nowMs);
    this.#takeOutOfUse(process);
  }

  /** Called whenever the supervisor takes a process out of use. It needs a reason for one that has served and still answers. */
  #takeOutOfUse(process: SimulatedProcess): void {
    const { world, onGap } = this.#parts;
    if (!process.isInUse) return;
    process.isInUse = false;
    if (this.state !== "running" || !process.hasPassed || process.isAtFault) return;
    const { launch, slot, pid, name, runId } = process;
    const { target } = this.#instance.supervisor.status;
    if (process.isSurplus && target?.program.maxSurge !== 0) return world.count("removed processes");
    world.count("replaced processes");
    if (process.isExclusive || target?.program.maxSurge === 0) {
      if (!process.isPassing) return;
      this.#gap = { sinceMs: world.nowMs, processCount: this.processes.length };
      return onGap(this);
    }
    const standbys = this.#standbysFor(process);
    if (standbys !== undefined) {
      this.#standIns = standbys;
      return world.count("first slots that a standby has stood in for");
    }
    // A standby or a canary can be older than the process whose place it takes.
    const candidates = this.processes.filter(
      (one) =>
        one.pid !== pid && one.slot === slot && !one.isRetired && (one.runId !== runId || launch.number !== slot),
    );
    const successor = candidates.find(({ isInUse }) => isInUse) ?? candidates[0];
    if (successor === undefined)
      world.fail(
        "healthy-processes",
        `${name} is stopped, although it is healthy and no other version takes its place`,
      );
    else if (process.isPassing ? !(successor.isPassing && successor.isInUse) : !successor.hasPassed)
      world.fail("serving-count", `${name} is taken out of use before ${successor.name} passes its check`);
  }
}

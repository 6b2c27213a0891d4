import { isDeepStrictEqual } from "node:util";
import { sleep, type Variables } from "@dister/model";
import {
  type FetchFailure,
  type InstanceOptions,
  type Launch,
  type SavedVersion,
  SupervisedInstance,
  type Traffic,
} from "@dister/supervisor";
import type { Application } from "../applications/application.ts";
import { textOf, type World } from "../applications/world.ts";
import { Callers } from "./callers.ts";
import { type Operator, SERVICE } from "./operator.ts";
import { SimulatedProcess, TIMING } from "./process.ts";

/** A start with a saved version waits two seconds for the cluster. */
const SAVED_START_MS = 2_100;
const TTL_MS = 10_000;
/** An instance that has the cluster learns within this time that a trial has ended. */
const UNDO_MS = 1_500;

/** What stays the same on a machine when its `dister run` is started again. */
export interface Unit {
  readonly options: Pick<
    InstanceOptions,
    "id" | "host" | "port" | "count" | "isExclusive" | "isHttp" | "local" | "installed"
  >;
  /** The releases on its disk, by `NUMBER`. */
  readonly fetched: Set<string | undefined>;
  /** Its environment has sealed values, so no version is ready at once, not even the commit of a trial. */
  readonly opensSecrets: boolean;
  saved?: SavedVersion;
}

export interface RunParts {
  readonly world: World;
  readonly operator: Operator;
  /** Called when a healthy exclusive process is taken out of use. */
  readonly onGap: (run: Run) => void;
}

/**
 * One start of `dister run`, assembled as in the CLI, and the rules for its processes. The rules only see what the supervisor does
 * with the launcher, the router, and `save`. A run is *running*, then *stopping*, and then *ended*; a crash ends it at once.
 */
export class Run {
  readonly application: Application;
  /** All that it has started, the oldest first. */
  readonly processes: SimulatedProcess[] = [];
  state: "running" | "stopping" | "ended" = "running";
  #pausedUntilMs = 0;
  #fetchCount = 0;
  readonly #parts: RunParts;
  readonly #unit: Unit;
  readonly #callers: Callers | undefined;
  readonly #instance: SupervisedInstance;
  /** The last time at which a healthy exclusive process was taken out of use, and the number of processes until then. */
  #gap: { readonly sinceMs: number; readonly processCount: number } | undefined;

  constructor(parts: RunParts, unit: Unit, application: Application) {
    const { world, operator } = parts;
    const { client, host, random, name } = application;
    const { options, saved } = unit;
    this.application = application;
    this.#parts = parts;
    this.#unit = unit;
    this.#callers =
      options.port === null
        ? undefined
        : new Callers(world, application, this.processes, (process) => this.#checkUndone(process));
    this.#instance = new SupervisedInstance(
      {
        ...{ client, clock: host.clock, rng: random, log: (line) => world.log(`${name}: ${line}`) },
        launcher: {
          resolveFolder: () => operator.folder,
          start: (launch) => this.#start(launch),
          fetch: (variables, signal) => {
            if (this.#lacks(variables)) return this.#fetch(variables, signal);
            return unit.opensSecrets ? host.sleep(random.between(1, 200)).then(() => undefined) : undefined;
          },
        },
        traffic: this.#callers && this.#observed(this.#callers.router),
        save: (version) => this.#save(version),
      },
      { ...TIMING, ...options, saved, service: SERVICE, envKeys: [], startId: name, ttlMs: TTL_MS, minWaitMs: 200 },
    );
    void this.#instance.refused.then((error) => {
      world.log(`${name} is refused: ${textOf(error)}`);
      this.stop();
    });
    host.clock.setTimer(SAVED_START_MS, () => {
      if (saved && this.state === "running" && this.#pausedUntilMs === 0 && this.processes.length === 0)
        world.fail("saved-version", `${name} has not started its saved version`);
    });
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

  #lacks({ FETCH_MS, NUMBER }: Variables): boolean {
    return FETCH_MS !== undefined && !this.#unit.fetched.has(NUMBER);
  }

  async #fetch({ FETCH_MS, NUMBER, HARM }: Variables, signal: AbortSignal): Promise<FetchFailure | undefined> {
    const { host, random } = this.application;
    this.#parts.world.count("fetches");
    this.#fetchCount++;
    await sleep(host.clock, random.between(0.5, 1) * Number(FETCH_MS), signal);
    await host.sleep(random.between(1, 500));
    this.#fetchCount--;
    if (signal.aborted || HARM === "fetch") return { reason: "the fetch exited with code 1", output: [] };
    this.#unit.fetched.add(NUMBER);
    return undefined;
  }

  /** Called for each request. A trial that was undone must lose its requests soon. */
  #checkUndone({ environment, name, isInUse, startedMs }: SimulatedProcess): void {
    const { world, operator } = this.#parts;
    const undoneMs = operator.undoneAtMs(environment.NUMBER);
    if (undoneMs === undefined || this.#unit.options.isExclusive || this.state !== "running") return;
    const others = this.processes.filter((one) => one.environment.NUMBER !== environment.NUMBER);
    const hasStandby =
      others.some((one) => one.hasPassed && one.startedMs < startedMs) && others.every((one) => one.defectEndMs === 0);
    const isInformed = this.hasClusterSince(undoneMs - TTL_MS);
    // Without the cluster, a canary ends after one lease, and an instance that has switched keeps its version.
    const limitMs = isInformed && hasStandby ? UNDO_MS : isInUse ? Number.POSITIVE_INFINITY : TTL_MS + UNDO_MS;
    const lateMs = world.nowMs - Math.max(undoneMs, this.#pausedUntilMs);
    if (lateMs > limitMs)
      world.fail("undone-trials", `${name} gets a request ${lateMs.toFixed(0)} ms after its trial was undone`);
  }

  async #start(launch: Launch): Promise<SimulatedProcess> {
    const [{ world }, parent, { options }] = [this.#parts, this.application, this.#unit];
    if (this.#lacks(launch.variables))
      world.fail("fetched-code", `${parent.name} starts a release that it has not fetched`);
    const [other] = this.remaining;
    if (options.isExclusive && other !== undefined)
      world.fail("exclusive-programs", `a process starts while ${other.name} still exists`);
    const onStop = (stopped: SimulatedProcess): void => {
      this.#retire(stopped);
      this.#callers?.checkIdle(stopped);
    };
    const identity = { pid: this.processes.length + 1, hasPort: options.port !== null };
    const process = new SimulatedProcess({ world, parent, onStop }, launch, identity);
    this.processes.push(process);
    world.count("processes");
    await parent.host.sleep(parent.random.between(1, 20));
    return process;
  }

  #observed(router: Traffic): Traffic {
    return {
      route: (route) => {
        const ports = route.kind === "forward" ? [...route.ports, ...(route.overflow ?? [])] : [];
        for (const process of this.remaining) process.isInUse ||= ports.includes(process.port!);
        for (const process of this.remaining)
          if (process.isPassing && !ports.includes(process.port!)) this.#takeOutOfUse(process);
        router.route(route);
      },
      drain: (port, limitMs) => {
        this.#retire(this.processes.find((one) => one.port === port)!);
        return router.drain(port, limitMs);
      },
      observed: (id) => ({ ...router.observed(id), previewPort: 3_001 }),
      answerCount: (port) => router.answerCount(port),
    };
  }

  #retire(process: SimulatedProcess): void {
    process.isRetired = true;
    this.#takeOutOfUse(process);
  }

  /** Called whenever the supervisor takes a process out of use. It needs a reason for one that has served and still answers. */
  #takeOutOfUse(process: SimulatedProcess): void {
    const { world, operator, onGap } = this.#parts;
    if (!process.isInUse) return;
    process.isInUse = false;
    if (this.state !== "running" || !process.hasPassed || process.isAtFault) return;
    world.count("replaced processes");
    if (this.#unit.options.isExclusive) {
      if (!process.isPassing) return;
      this.#gap = { sinceMs: world.nowMs, processCount: this.processes.length };
      return onGap(this);
    }
    const { launch, pid, name } = process;
    // A standby or a canary can be older than the process whose place it takes.
    const later = this.processes.filter(
      (one) => (one.pid > pid || (one.pid < pid && !one.isRetired)) && one.startedMs < world.nowMs,
    );
    const candidates = later.filter((one) => one.launch.number === launch.number && !one.isRetired);
    const successor = candidates.find(({ isInUse }) => isInUse) ?? candidates[0];
    // A restart, or a change that is taken back halfway, can replace a process with an equal one.
    const hasChanged = later.some((one) => !isDeepStrictEqual({ ...one.launch, number: launch.number }, launch));
    if (successor === undefined || !(hasChanged || operator.hasRestarts))
      world.fail(
        "healthy-processes",
        `${name} is stopped, although it is healthy and no other version takes its place`,
      );
    else if (process.isPassing ? !(successor.isPassing && successor.isInUse) : !successor.hasPassed)
      world.fail("serving-count", `${name} is taken out of use before ${successor.name} passes its check`);
  }

  #save(version: SavedVersion): void {
    const { world, operator } = this.#parts;
    const text = JSON.stringify(version);
    if (!operator.wasStored(version))
      world.fail("trial-not-saved", `${this.application.name} saves a version that was never stored: ${text}`);
    const { saved } = this.#unit;
    if (saved !== undefined && saved.variables["NUMBER"] !== version.variables["NUMBER"] && operator.isUnfit(version))
      world.fail("saved-version", `${this.application.name} saves a version that has not served for long: ${text}`);
    world.count("saved versions");
    this.#unit.saved = JSON.parse(text) as SavedVersion;
  }
}

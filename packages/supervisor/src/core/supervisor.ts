import type { Clock, Timer } from "@dister/types";
import { endsProcess, type Incident } from "./blame.ts";
import { Child, type ChildParts } from "./child.ts";
import { Fetches } from "./fetches.ts";
import { JudgeFeed } from "./judge-feed.ts";
import type { Launcher } from "./launcher.ts";
import { Layout } from "./layout.ts";
import type { Action } from "./plan/draft.ts";
import { plan } from "./plan/plan.ts";
import { countOf, type ProcessSpec } from "./program.ts";
import { keepalivePortsOf, pairOf, routingOf } from "./routing.ts";
import { type Slot, Slots } from "./slots.ts";
import {
  type ActualState,
  type Goal,
  LEAVING_MS,
  type Pass,
  type Placement,
  type Role,
  type TurnState,
  viewOf,
} from "./state.ts";
import { type SupervisorStatus, statusOf, trialStatusOf } from "./status.ts";
import { TrackRecord } from "./track-record.ts";
import type { Routing, Traffic } from "./traffic.ts";
import type { Refusal } from "./version-state.ts";
import { type DesiredState, Versions } from "./versions.ts";

/** The dependencies of a supervisor, and its callbacks. */
export interface SupervisorComponents {
  /** The source of time and timers. */
  readonly clock: Clock;
  /** Fetches code, and starts processes. */
  readonly launcher: Launcher;
  /** The proxy. Absent for workers, which get no requests. */
  readonly traffic?: Traffic | undefined;
  /** Receives lines for the operator. */
  readonly log: (line: string) => void;
  /** Called after anything that can have changed {@link Supervisor.status}. */
  readonly onChange?: () => void;
  /** Called when a stored version has proved to work, and becomes the version to return to after a failure. */
  readonly onProven?: (spec: ProcessSpec) => void;
  /**
   * Used for a program that must not run twice, and so is down while its process is replaced. It resolves when this machine may
   * stop the old process, for example because no other machine is doing the same. The signal aborts when the replacement is over,
   * or no longer needed. Must not reject.
   */
  readonly takeTurn?: (signal: AbortSignal) => Promise<void>;
  /** @internal Receives the result of each pass, so that a test can check the invariants. */
  readonly onPass?: (pass: Pass) => void;
}

const NOTHING_TO_RUN: Goal = { count: 0 };

/**
 * Keeps a number of processes alive, and replaces them when another version is wanted. Each event is followed by one synchronous
 * *pass*: `Versions` chooses the *target*, which all processes should run, `plan` compares that with the processes, and this class
 * carries out the resulting actions. To *retire* a process takes it out of use for good. A program is *exclusive* if it must not
 * run beside another version, or beyond its count.
 *
 * These invariants hold after each pass, and `invariants.ts` checks them:
 * 1. A failure retires only the process that has failed.
 * 2. A serving process is retired only when its successor serves or a standby takes its place, unless a program is exclusive, the
 *    count is lowered, or the supervisor pauses or stops.
 * 3. An extra process starts only while there are fewer of them than the program's `maxSurge`. The successor of a process that
 *    uses too much memory does not wait for that.
 * 4. Every process is listed until nothing is left of it. Until it is retired, no other process has its role in its slot.
 * 5. There is at most one canary, which does not outlast its trial. A standby outlasts a trial only as the former version.
 * 6. With several slots, no process with the number 1 becomes a canary or a standby, because programs run their scheduled jobs there.
 */
export class Supervisor {
  readonly #components: SupervisorComponents;
  readonly #versions: Versions;
  readonly #fetches: Fetches;
  readonly #trackRecord: TrackRecord;
  readonly #judgeFeed: JudgeFeed;
  readonly #slots = new Slots();
  /** All processes, the oldest first. */
  #processes: Child[] = [];
  #lastId = 0;
  #wanted: Pick<DesiredState, "count" | "judging" | "pause"> = {};
  #goal = NOTHING_TO_RUN;
  #turn: { state: TurnState; readonly end?: AbortController } = { state: "none" };
  /** Present during a pause: the time until which requests wait. */
  #pause: { readonly holdUntilMs: number } | undefined;
  /** The last fallback that `onProven` has received. */
  #proven: ProcessSpec | undefined;
  #timer: Timer | undefined;
  /** Present once `stop` has been called. */
  #stopping: { readonly stopped: Promise<void>; readonly resolve: () => void } | undefined;

  /**
   * Starts nothing before the first call of {@link want}.
   * @param saved - the last version that `onProven` received in an earlier run.
   */
  constructor(components: SupervisorComponents, saved?: ProcessSpec) {
    this.#components = components;
    this.#versions = new Versions(saved);
    this.#fetches = new Fetches(components, this.#versions, () => this.#advance());
    this.#trackRecord = new TrackRecord(components, this.#versions);
    this.#judgeFeed = new JudgeFeed(components.traffic);
    this.#proven = saved;
  }

  /** Sets what the processes are to run. */
  want(wanted: DesiredState): void {
    const isFirst = this.#versions.stored === undefined;
    this.#judgeFeed.update(wanted.judging);
    if (wanted.pause === undefined) this.#pause = undefined;
    else if (this.#pause === undefined) this.#beginPause(wanted.stored);
    this.#wanted = wanted;
    this.#versions.update(wanted);
    if (isFirst && wanted.hasFailedBefore) this.#versions.postponeStored(this.#components.clock.nowMs());
    this.#advance();
  }

  /** Drains and stops all processes, and resolves when none is left. */
  stop(): Promise<void> {
    if (this.#stopping === undefined) {
      const { promise: stopped, resolve } = Promise.withResolvers<void>();
      this.#stopping = { stopped, resolve };
      this.#advance();
    }
    return this.#stopping.stopped;
  }

  /** The state of all processes at this moment. */
  get status(): SupervisorStatus {
    const layout = new Layout(this.#goal, this.#actual);
    const { stored, trial } = this.#versions;
    const facts = trial && {
      ...trial,
      needsPreview: this.#wanted.judging?.hasPreview === true,
      previewPort: this.#components.traffic?.observed().previewPort,
      hasPendingFailure: this.#trackRecord.hasPendingFailure(trial.version),
    };
    return {
      ...statusOf(layout),
      ...(this.#pause && { count: countOf(stored!.spec.program, this.#wanted.count) }),
      isFetching: this.#fetches.count > 0,
      refusal: stored?.refusal,
      trial: facts && trialStatusOf(layout, facts),
    };
  }

  /** The last lines of a process that has shown a suspected symptom, with the values of its variables masked. */
  get suspectOutput(): Refusal["output"] {
    return this.#judgeFeed.suspectOutput(this.#processes);
  }

  get #actual(): ActualState<Child, Slot> {
    const { all: slots, extraBackoff } = this.#slots;
    return { processes: this.#processes, slots, extraBackoff, turn: this.#turn.state, lastId: this.#lastId };
  }

  /** Runs one pass. @param failedId - the process whose incident has caused the pass. */
  #advance(failedId?: number): void {
    const { clock, traffic, onPass, onChange } = this.#components;
    const nowMs = clock.nowMs();
    this.#updateGoal(nowMs);
    for (const action of plan(this.#goal, this.#actual, nowMs)) this.#carryOut(action);
    onPass?.({ desired: this.#goal, processes: this.#processes.map(viewOf), failedId, nowMs });

    this.#noteServing(nowMs);
    this.#announceFallback();
    traffic?.route(this.#routing());
    this.#setTimer(nowMs);
    onChange?.();
    if (this.#processes.length + this.#fetches.count === 0) this.#stopping?.resolve();
  }

  #updateGoal(nowMs: number): void {
    const isRunning = this.#stopping === undefined;
    this.#trackRecord.settlePending(this.#processes, nowMs);
    this.#fetches.want(isRunning ? this.#versions.unfetched(nowMs) : []);
    const paused = this.#pause && {
      ...NOTHING_TO_RUN,
      holdsRequests: this.#wanted.pause === "hold" && nowMs < this.#pause.holdUntilMs,
    };
    this.#goal = isRunning ? (paused ?? this.#versions.goal(this.#wanted, nowMs)) : NOTHING_TO_RUN;
    const { target, count } = this.#goal;
    this.#trackRecord.noteGoal(this.#goal);
    this.#slots.prepare(target, count);
    // A version that gets a fresh start keeps the processes that already run its id.
    for (const child of this.#processes) {
      const isInLine = child.role === "current" || child.role === "successor";
      if (isInLine && child.version.spec.id === target?.spec.id) child.version = target;
    }
  }

  #carryOut(action: Action): void {
    switch (action.kind) {
      case "start":
        return this.#start(action.process);
      case "assign":
        return this.#assign(this.#childOf(action.id), action.role);
      case "retire":
        return this.#childOf(action.id).retire();
      case "removeSurplusSlots":
        return this.#slots.shrinkTo(this.#goal.count);
      case "requestTurn":
        return this.#requestTurn();
      case "endTurn":
        return this.#endTurn();
    }
  }

  #childOf(id: number): Child {
    return this.#processes.find((child) => child.id === id)!;
  }

  #start(placement: Placement): void {
    const parts: ChildParts = {
      ...this.#components,
      isAnyServing: () => this.#processes.some(({ state }) => state === "serving"),
      onEvent: (child, incident) => {
        this.#judgeFeed.count(child, incident);
        if (incident !== undefined) this.#handleIncident(child, incident);
        this.#advance(incident && child.id);
      },
      onEnd: (child) => {
        this.#processes = this.#processes.filter((other) => other !== child);
        this.#advance();
      },
    };
    this.#lastId = placement.id;
    this.#processes.push(new Child(parts, placement));
  }

  #assign(child: Child, role: Role): void {
    if (child.role === "standby") this.#components.log(`sending requests to ${child.name} again`);
    child.role = role;
  }

  /** All machines pause together, so a healthy machine takes its turn without asking. */
  #beginPause({ program }: ProcessSpec): void {
    const { isHealthy } = this.status;
    this.#pause = { holdUntilMs: this.#components.clock.nowMs() + program.startTimeoutMs };
    this.#endTurn();
    if (isHealthy) this.#turn = { state: "taken" };
  }

  #requestTurn(): void {
    const turn = { state: "waiting" as TurnState, end: new AbortController() };
    void Promise.resolve(this.#components.takeTurn?.(turn.end.signal)).then(() => {
      turn.state = "taken";
      this.#advance();
    });
    this.#turn = turn;
  }

  #endTurn(): void {
    this.#turn.end?.abort();
    this.#turn = { state: "none" };
  }

  #handleIncident(child: Child, incident: Incident): void {
    const { clock, log } = this.#components;
    if (!child.isRetired) log(`${child.name} ${incident.reason}`);
    this.#trackRecord.noteIncident(child, incident, { processes: this.#processes, desired: this.#goal });
    if (child.isRetired) return;
    this.#slots.noteIncident(child, incident, { nowMs: clock.nowMs(), wallMs: clock.wallMs() });
    if (!endsProcess(incident, child.role)) return;
    child.retire();
    // If the version has never worked and its spec names no directory, resolve the directory again at the next start, because someone
    // may repair the version by moving a symbolic link.
    const { version } = child;
    const isInUse = this.#processes.some((other) => other.version === version && !other.isRetired);
    if (!version.hasPassed && !isInUse) version.directory = undefined;
  }

  #noteServing(nowMs: number): void {
    for (const child of this.#processes) {
      if (child.role !== "current" || child.state !== "serving") continue;
      this.#slots.noteServing(child, nowMs);
      const servedMs = nowMs - this.#slots.servingSinceMs(child);
      if (child.version === this.#goal.target) this.#trackRecord.noteServing(child.version, servedMs);
    }
  }

  #announceFallback(): void {
    const { fallback } = this.#versions;
    // A rollback can give the same processes another label.
    if (fallback === undefined || (fallback.spec.id === this.#proven?.id && fallback.spec.label === this.#proven.label))
      return;
    this.#proven = { ...fallback.spec, directory: fallback.directory };
    this.#components.onProven?.(this.#proven);
  }

  #routing(): Routing {
    const layout = new Layout(this.#goal, this.#actual);
    const { judging } = this.#wanted;
    const pair = judging && pairOf(layout, judging, this.#versions.trial);
    // A trial is counted by the patterns of the stored version, so that both versions and the baseline have the same routes.
    const { routes, startTimeoutMs } = this.#versions.stored?.spec.program ?? {};
    if (this.#goal.holdsRequests) return { kind: "hold", limitMs: startTimeoutMs!, pair, routes };
    // Before the first version can run, the proxy keeps holding its requests.
    const isAboutToStart = this.#goal.target === undefined && this.#fetches.count > 0 && this.#proven !== undefined;
    return isAboutToStart
      ? { kind: "hold", pair, routes }
      : { ...routingOf(layout), pair, routes, keepalivePorts: keepalivePortsOf(layout) };
  }

  /** Schedules a pass for the next time at which a decision can change without an event. */
  #setTimer(nowMs: number): void {
    const times = [
      ...this.#versions.retryTimesMs,
      ...this.#trackRecord.dueTimesMs,
      ...this.#slots.dueTimesMs,
      this.#pause?.holdUntilMs ?? 0,
      ...this.#processes.map(({ retiredAtMs }) => retiredAtMs + LEAVING_MS),
    ];
    const nextMs = Math.min(...times.filter((ms) => ms > nowMs));
    this.#timer?.cancel();
    if (this.#stopping !== undefined || !Number.isFinite(nextMs)) return;
    this.#timer = this.#components.clock.setTimer(nextMs - nowMs, () => this.#advance());
  }
}

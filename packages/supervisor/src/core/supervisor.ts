import type { Timer } from "@dister/types/internal";
import { BLAME, type Incident } from "./blame.ts";
import { Child, type ChildParts, FAILED_CHECKS_MAX } from "./child.ts";
import { Excuses } from "./excuses.ts";
import { Fetches } from "./fetches.ts";
import { countOf, type ProcessSpec } from "./program.ts";
import { noteEnd, type Starts } from "./restarts.ts";
import {
  isCrashLooping,
  isExpecting,
  newSeat,
  pairOf,
  processReports,
  routingOf,
  type Seat,
  servedVersion,
} from "./seats.ts";
import { LEAVING_MS, type Pass } from "./state.ts";
import type { SupervisorStatus, TrialStatus } from "./status.ts";
import type { Judging } from "./traffic.ts";
import { type DesiredState, type Refusal, type VersionState, Versions } from "./versions.ts";

/** The dependencies of a supervisor, and its callbacks. */
export interface SupervisorComponents extends Pick<ChildParts, "clock" | "launcher" | "traffic" | "log"> {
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

/** Milliseconds of serving after which earlier failures of a seat are forgotten. */
const STEADY_MS = 30_000;
/** Milliseconds of serving after which a stored version becomes the one to fall back on. */
const PROOF_MS = 60_000;

/**
 * Keeps a number of processes alive, and replaces them when another version is wanted. Each event is followed by one synchronous
 * pass of `#advance`, which starts processes and retires them (takes them out of use for good), until the right number of
 * processes run the *target*, the version that {@link Versions} has chosen. A program is *exclusive* if it must not run twice.
 *
 * Invariants:
 * 1. A failure retires only the process that has failed.
 * 2. A serving process is retired only when its replacement or a standby serves in its place, unless a program is exclusive, the
 *    count is lowered, or the supervisor stops.
 * 3. A replacement or a canary starts only while there are fewer extra processes than the program's `maxSurge`. A process
 *    that uses too much memory does not wait for a canary or a standby to end.
 * 4. Every process is in `#children` until nothing is left of it.
 * 5. There is at most one canary, which does not outlast its trial. A standby lasts while its version is wanted as the former one.
 * 6. With several seats, neither a canary nor a standby has the number 1, because programs run their scheduled jobs there.
 */
export class Supervisor {
  readonly #components: SupervisorComponents;
  readonly #versions: Versions;
  /** The first `#count` seats are *kept*. Any further seat is *surplus*, and ends when the kept seats have taken over. */
  readonly #seats: Seat[] = [];
  readonly #children = new Set<Child>();
  readonly #origins = new WeakMap<Child, { id: number; seat: Seat }>();
  #startCount = 0;
  readonly #fetches: Fetches;
  readonly #excuses = new Excuses();
  #judging: Judging | undefined;
  /** The last lines of the latest process that has had an incident while its version was being judged. */
  #incidentOutput: Refusal["output"];
  #wantedCount: number | undefined;
  #target: VersionState | undefined;
  /** The last fallback that `onProven` has received. */
  #proven: ProcessSpec | undefined;
  /** The starts of replacements and canaries. */
  #successors: Starts = { failedStartCount: 0, notBeforeMs: 0 };
  /**
   * Present while the serving process of a program that must not run twice is being replaced. Machines do this one at a time: the
   * state is `waiting` until it is this machine's turn, and `taken` once the old process may stop.
   */
  #turn: { state: "waiting" | "taken"; readonly end: AbortController } | undefined;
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
    this.#proven = saved;
  }

  /** Sets what the processes are to run. */
  want(wanted: DesiredState): void {
    const isFirst = this.#versions.stored === undefined;
    this.#wantedCount = wanted.count;
    if (wanted.judging?.id !== this.#judging?.id) this.#incidentOutput = undefined;
    this.#judging = wanted.judging;
    this.#versions.update(wanted);
    if (isFirst && wanted.hasFailedBefore) this.#versions.postponeStored(this.#components.clock.nowMs());
    this.#advance();
  }

  /** Drains and stops all processes, and resolves when none is left. */
  stop(): Promise<void> {
    if (this.#stopping === undefined) {
      let resolve!: () => void;
      const stopped = new Promise<void>((done) => (resolve = done));
      this.#stopping = { stopped, resolve };
      this.#advance();
    }
    return this.#stopping.stopped;
  }

  get status(): SupervisorStatus {
    const serving = this.#seats.filter((seat) => servedVersion(seat) !== undefined);
    return {
      processes: processReports(this.#seats, [...this.#children]),
      isHealthy: serving.length > 0 || this.#turn?.state === "taken",
      isBusy: serving.length > 0 && serving.every(({ current }) => current?.isBusy),
      isCrashLooping: this.#seats.some(isCrashLooping),
      target: this.#target?.spec,
      count: this.#count,
      readyCount: this.#readyCount,
      isChanging: this.#isChanging,
      isFetching: this.#fetches.count > 0,
      refusal: this.#versions.stored?.refusal,
      trial: this.#trialStatus(),
      hint: [...this.#children].find(({ isRetired, result }) => !isRetired && result?.hint)?.result?.hint,
      detectionMs: this.#detectionMs,
    };
  }

  /** The last lines of a process that has shown a suspected symptom, with the values of its variables masked. */
  get suspectOutput(): Refusal["output"] {
    const { suspectPort } = this.#components.traffic?.observed() ?? {};
    const suspect = suspectPort && [...this.#children].find(({ process }) => process?.port === suspectPort);
    return (suspect && suspect.process!.lastLines?.()) || this.#incidentOutput;
  }

  get #detectionMs(): number {
    const { checkIntervalMs = 0, checkTimeoutMs = 0 } = this.#target?.spec.program ?? {};
    return Math.max(FAILED_CHECKS_MAX * checkIntervalMs, checkIntervalMs + checkTimeoutMs);
  }

  get #count(): number {
    return this.#target === undefined ? 0 : countOf(this.#target.spec.program, this.#wantedCount);
  }

  get #keptSeats(): Seat[] {
    return this.#seats.slice(0, this.#count);
  }

  get #readyCount(): number {
    return this.#keptSeats.filter((seat) => servedVersion(seat) === this.#target).length;
  }

  get #isChanging(): boolean {
    const isAnyOutdated = this.#seats.some((seat) => this.#isOutdated(seat));
    return isAnyOutdated || this.#seats.length > this.#count || this.#turn !== undefined;
  }

  #trialStatus(): TrialStatus | undefined {
    const { trial } = this.#versions;
    if (trial === undefined) return undefined;
    const { spec, isFetched, refusal } = trial.version;
    const canary = this.#seats.find((seat) => seat.canary)?.canary;
    const hasSwitched = this.#target === trial.version && !this.#isChanging && this.#readyCount === this.#count;
    // A process that is busy, or starts again after a planned exit, is not to blame. But it may also be frozen, so the trial stands
    // still until the process answers.
    const isSilent = ({ isBusy, state, result }: Child): boolean =>
      isBusy || (state === "starting" && result !== undefined);
    const isInDoubt = [...this.#children].some((child) => child.version === trial.version && isSilent(child));
    // Until the preview port has opened, a verification would reach the old version.
    const { previewPort } = this.#components.traffic?.observed() ?? {};
    const lacksPreview = this.#judging?.hasPreview === true && this.#count > 0 && previewPort === undefined;
    const isServing = hasSwitched || canary?.state === "serving";
    const isComplete = isServing && !isInDoubt && !lacksPreview && !this.#excuses.isCharged(trial.version);
    return {
      id: spec.id,
      previewPort,
      step: isComplete ? trial.step : isFetched ? "fetch" : undefined,
      refusal: refusal?.reason,
      output: refusal?.output,
    };
  }

  #advance(failed?: Child): void {
    const { clock, traffic, onChange } = this.#components;
    const nowMs = clock.nowMs();
    const isOldFailing = this.#oldChildren.some(({ state, isBusy }) => state === "failing" || isBusy);
    for (const { version, cause } of this.#excuses.takeDue(nowMs, isOldFailing)) this.#blame(version, cause);
    this.#fetches.want(this.#stopping === undefined ? this.#versions.unfetched(nowMs) : []);
    this.#setTarget(this.#stopping === undefined ? this.#versions.target(nowMs) : undefined);
    while (this.#seats.length < this.#count) this.#seats.push(newSeat(this.#seats.length + 1));
    this.#advanceCanary(nowMs);
    for (const seat of this.#seats) this.#advanceSeat(seat, nowMs);
    this.#removeSurplus();
    this.#advanceTurn();
    this.#replaceBatch(nowMs);
    this.#startFormer(nowMs);
    this.#components.onPass?.(this.#passOf(failed, nowMs));
    this.#announceFallback();
    // Before the first version can run, the proxy keeps holding its requests.
    const isAboutToStart = this.#target === undefined && this.#fetches.count > 0 && this.#proven !== undefined;
    const pair = this.#judging && pairOf(this.#seats, [...this.#children], this.#judging, this.#versions.trial);
    traffic?.route({ ...(isAboutToStart ? { kind: "hold" } : routingOf(this.#seats, this.#target)), pair });
    this.#setTimer(nowMs);
    onChange?.();
    if (this.#children.size + this.#fetches.count === 0) this.#stopping?.resolve();
  }

  #passOf(failed: Child | undefined, nowMs: number): Pass {
    const processes = [...this.#children].map((child) => {
      const { id, seat } = this.#origins.get(child)!;
      const { number, state, version, isOversized, retiredAtMs } = child;
      const place = (["current", "successor", "canary", "standby"] as const).find((one) => seat[one] === child);
      const role = place !== undefined && this.#seats.includes(seat) ? place : ("retired" as const);
      const isLaunched = child.process !== undefined;
      return { id, slot: seat.number, number, role, state, version, isLaunched, isOversized, retiredAtMs };
    });
    const { trial, former } = this.#versions;
    const canary = trial?.version.refusal === undefined ? trial?.version : undefined;
    const desired = { target: this.#target, count: this.#count, canary, former };
    return { desired, processes, failedId: failed && this.#origins.get(failed)!.id, nowMs };
  }

  /** The processes in use that do not run a trial. */
  get #oldChildren(): Child[] {
    return [...this.#children].filter(({ version, isRetired }) => !version.isTrial && !isRetired);
  }

  /** Sets the version that all processes should run. Another version also resets the delays that earlier failures have caused. */
  #setTarget(target: VersionState | undefined): void {
    const last = this.#target;
    this.#target = target;
    if (target === undefined) return;
    // A version without a command has nothing to prove. One that is only scaled to 0 may be broken, but a rollback must hold.
    const { program, isRollback } = target.spec;
    if (this.#count === 0 && (program.command.length === 0 || isRollback)) {
      this.#versions.pass(target);
      this.#versions.prove(target);
    }
    if (last?.spec.id === target.spec.id) return;
    this.#successors = { failedStartCount: 0, notBeforeMs: 0 };
    for (const seat of this.#seats) Object.assign(seat, { failureCount: 0, failedStartCount: 0, notBeforeMs: 0 });
  }

  /**
   * Starts a canary in the last seat when a trial asks for one, and stops it when it is no longer wanted. At the switch, the
   * canary keeps running, and replaces the old process in its seat.
   */
  #advanceCanary(nowMs: number): void {
    const seat = this.#seats.find(({ canary }) => canary) ?? this.#keptSeats.at(-1);
    if (seat === undefined) return;
    const { version, step } = this.#versions.trial ?? {};
    const isAsked =
      this.#judging !== undefined && (step === "start" || step === "compare") && this.#stopping === undefined;
    const wanted = isAsked && version!.isFetched && version!.refusal === undefined ? version : undefined;
    const { canary, successor } = seat;
    if (canary !== undefined && canary.version !== wanted) {
      if (canary.version === this.#target) {
        if (successor !== undefined) this.#retire(seat, successor);
        seat.successor = canary;
        seat.canary = undefined;
      } else this.#retire(seat, canary);
    }
    const mayStart = wanted !== undefined && !this.#isBlocked(wanted) && this.#roomFor(wanted, nowMs) > 0;
    if (mayStart && nowMs >= this.#successors.notBeforeMs) seat.canary ??= this.#start(seat, wanted);
  }

  /** Stops a standby that is no longer needed, and gives it requests again when the new version is undone. */
  #advanceStandby(seat: Seat, standby: Child): void {
    const { current } = seat;
    const target = this.#target;
    const isStaying = current !== undefined && current.version === target;
    if (isStaying && (target.isTrial || this.#isFormer(standby))) return;
    const isWorse = current?.state === "serving" && standby.state !== "serving";
    const isSuperseded = current?.version.isTrial === false && standby.version.spec.id !== target?.spec.id;
    if (isStaying || isWorse || isSuperseded || target === undefined) return this.#retire(seat, standby);
    if (current !== undefined) this.#retire(seat, current);
    seat.current = standby;
    seat.standby = undefined;
    this.#components.log(`sending requests to ${standby.name} again`);
  }

  #isFormer({ version }: Child): boolean {
    return version.spec.id === this.#versions.former?.spec.id;
  }

  /** Starts one process of the former version for a comparison, if none is left. */
  #startFormer(nowMs: number): void {
    const former = this.#versions.formerToStart;
    const seat = this.#keptSeats.at(-1);
    if (!former?.isFetched || seat?.current?.state !== "serving" || this.#isChanging) return;
    if (this.#oldChildren.some((child) => this.#isFormer(child)) || this.#isBlocked(former)) return;
    const mayStart = nowMs >= this.#successors.notBeforeMs && this.#roomFor(this.#target!, nowMs) > 0;
    if (mayStart) seat.standby = this.#start(seat, former, Math.max(2, seat.number));
  }

  /**
   * Takes an old process out of use, because its replacement is ready. During a trial, the last batch of such processes keeps
   * running as standbys. So older pages keep working, and jobs keep being done while a new worker without a check is still booting.
   */
  #makeWay(seat: Seat, old: Child): void {
    if (this.#target!.spec.program.strategy !== "canary") return this.#retire(seat, old);
    const others = this.#keptSeats.filter((other) => other !== seat && other.number > 1);
    const waiting = others.filter((other) => this.#isOutdated(other) && other.successor === undefined);
    const extra = others.filter(({ standby, successor }) => standby ?? successor);
    const isLast = waiting.length === 0 || waiting.length + extra.length < this.#maxSurge(this.#target!);
    const isWanted = (this.#target!.isTrial || this.#isFormer(old)) && isLast && (seat.number > 1 || this.#count === 1);
    // A process that fails its check, or is starting after a crash, stays too, because it may soon serve again.
    if (!isWanted || !old.version.hasPassed || old.version.isTrial) return this.#retire(seat, old);
    seat.standby = old;
    seat.current = undefined;
  }

  #advanceSeat(seat: Seat, nowMs: number): void {
    const target = this.#target;
    for (const child of [seat.current, seat.successor]) {
      if (child !== undefined && child.version.spec.id === target?.spec.id) child.version = target;
    }
    if (seat.renewal?.version !== target) seat.renewal = undefined;
    if (seat.standby !== undefined) this.#advanceStandby(seat, seat.standby);
    for (const child of [seat.current, seat.successor]) {
      if (child === undefined) continue;
      const isAbandoned = child.state === "starting" && seat.successor?.result?.outcome !== "passed";
      const isUseless = child.version !== target && (child === seat.successor || isAbandoned);
      const isNeedless = child === seat.successor && seat.current !== undefined && !this.#isOutdated(seat);
      if (isUseless || isNeedless) this.#retire(seat, child);
    }
    if (seat.successor?.result?.outcome === "passed" && seat.current !== undefined) this.#makeWay(seat, seat.current);
    if (seat.current === undefined) {
      seat.current = seat.successor;
      seat.successor = undefined;
    }

    const isDue = target !== undefined && seat.number <= this.#count && nowMs >= seat.notBeforeMs;
    if (seat.current === undefined && isDue && !this.#isBlocked(target)) {
      const mustWait = this.#lacksSparePlace(seat) && this.#leaving(nowMs).some(({ number }) => number === 1);
      if (!mustWait) seat.current = this.#start(seat, target);
    }
    if (seat.current?.state !== "serving") return;
    const { version } = seat.current;
    const servingSinceMs = seat.renewal?.servingSinceMs ?? seat.current.servingSinceMs;
    if (version === target) this.#versions.pass(version);
    if (nowMs - servingSinceMs >= STEADY_MS) seat.failureCount = 0;
    if (nowMs - servingSinceMs >= PROOF_MS && version === target) this.#versions.prove(version);
  }

  /** Ends the surplus seats, once the kept seats have started the target. Without a target, all seats are surplus. */
  #removeSurplus(): void {
    const isComing = ({ current }: Seat): boolean => current?.version !== this.#target || current?.state === "starting";
    if (this.#keptSeats.some(isComing)) return;
    for (const seat of this.#seats.splice(this.#count)) {
      for (const child of [seat.current, seat.successor, seat.canary, seat.standby]) child?.retire();
    }
  }

  /** Starts replacements for as many outdated processes as may run beside the others. */
  #replaceBatch(nowMs: number): void {
    const target = this.#target;
    if (target === undefined || nowMs < this.#successors.notBeforeMs || this.#isBlocked(target)) return;
    const outdated = this.#keptSeats.filter((seat) => this.#isOutdated(seat) && seat.successor === undefined);
    // A failing process goes first, because replacing it costs nothing.
    outdated.sort((a, b) => Number(b.current!.state === "failing") - Number(a.current!.state === "failing"));
    for (const seat of outdated.slice(0, this.#roomFor(target, nowMs))) {
      seat.successor = this.#start(seat, target);
    }
    const oversized = outdated.find(({ current }) => current!.isOversized);
    if (oversized !== undefined && this.#seats.every(({ successor }) => successor === undefined))
      oversized.successor = this.#start(oversized, target);
    const [first] = outdated;
    if (first !== undefined && first.successor === undefined && this.#lacksSparePlace(first)) {
      this.#retire(first, first.current!);
    }
  }

  /** If the standbys take all extra places, they serve in place of the first seat, whose old process leaves before the new one starts. */
  #lacksSparePlace({ number, standby }: Seat): boolean {
    const standbyCount = this.#seats.filter((seat) => seat.standby).length;
    return number === 1 && standby === undefined && standbyCount >= this.#maxSurge(this.#target!);
  }

  #maxSurge({ spec }: VersionState): number {
    return spec.program.maxSurge ?? Math.ceil(this.#count / 2);
  }

  /** Returns how many further extra processes a version may start now. */
  #roomFor(version: VersionState, nowMs: number): number {
    const beside = this.#seats
      .flatMap(({ successor, canary, standby }) => [successor, canary, standby])
      .filter(Boolean);
    return Math.max(0, this.#maxSurge(version) - beside.length - this.#leaving(nowMs).length);
  }

  #leaving(nowMs: number): Child[] {
    return [...this.#children].filter((child) => child.isRetired && nowMs < child.retiredAtMs + LEAVING_MS);
  }

  /**
   * If the old or the new program must not run twice: stops the outdated processes once it is this machine's turn.
   * `#advanceSeat` starts the next process when they are gone.
   */
  #advanceTurn(): void {
    const target = this.#target;
    const outdated = this.#seats.filter((seat) => this.#isOutdated(seat));
    if (outdated.some(({ current }) => isExclusive(current!.version) || isExclusive(target!))) {
      const isFree = this.#turn?.state === "taken" || outdated.every(({ current }) => current!.state === "failing");
      if (isFree) for (const seat of outdated) this.#retire(seat, seat.current!);
      else this.#turn ??= this.#requestTurn();
      return;
    }
    if (this.#turn?.state === "taken" && this.#keptSeats.some(isExpecting)) return;
    this.#turn?.end.abort();
    this.#turn = undefined;
  }

  #requestTurn() {
    const turn = { state: "waiting" as "waiting" | "taken", end: new AbortController() };
    void Promise.resolve(this.#components.takeTurn?.(turn.end.signal)).then(() => {
      turn.state = "taken";
      this.#advance();
    });
    return turn;
  }

  /** A process that was started for a comparison, and has then taken over, can have another number than its seat. */
  #isOutdated({ current, number }: Seat): boolean {
    if (this.#target === undefined || current === undefined) return false;
    return current.version !== this.#target || current.number !== number || current.isOversized;
  }

  /** Whether a process of a version must wait, because it or an existing process must not run beside another. */
  #isBlocked(version: VersionState): boolean {
    return [...this.#children].some((child) => isExclusive(version) || isExclusive(child.version));
  }

  #start(seat: Seat, version: VersionState, number = seat.number): Child {
    const onEvent = (child: Child, incident?: Incident): void => {
      this.#countCheck(child, incident);
      if (incident !== undefined) this.#handleIncident(seat, child, incident);
      if (child.hasEnded) this.#children.delete(child);
      this.#advance(incident && child);
    };
    const child = new Child({ ...this.#components, onEvent }, number, version);
    this.#children.add(child);
    this.#origins.set(child, { id: ++this.#startCount, seat });
    return child;
  }

  #retire(seat: Seat, child: Child): void {
    child.retire();
    for (const place of ["current", "successor", "canary", "standby"] as const) {
      if (seat[place] === child) seat[place] = undefined;
    }
  }

  #countCheck({ version, state, process }: Child, incident: Incident | undefined): void {
    const isJudged = version.spec.id === this.#judging?.id;
    const hasIncident = incident !== undefined && BLAME[incident.kind].blames !== "nobody";
    if (hasIncident && isJudged) this.#incidentOutput = process?.lastLines?.();
    const isCounted = hasIncident || state === "serving" || state === "failing";
    if (isCounted && (isJudged || !version.isTrial))
      this.#components.traffic?.checked(
        isJudged,
        hasIncident,
        incident?.kind === "crash" || incident?.kind === "freeze",
      );
  }

  #blame(version: VersionState, cause: Refusal): void {
    const { clock, log } = this.#components;
    if (this.#versions.fail(version, cause, clock.nowMs()) && this.#versions.target(clock.nowMs()) !== version)
      log(`giving up on ${version.spec.label}${version.isTrial ? "" : " for now"}`);
  }

  #handleIncident(seat: Seat, child: Child, incident: Incident): void {
    const { clock, log } = this.#components;
    const { kind, reason } = incident;
    const { isReplaced, blames } = BLAME[kind];
    const { version } = child;
    const nowMs = clock.nowMs();
    if (!child.isRetired) log(`${child.name} ${reason}`);
    if (blames !== "nobody" && !version.isTrial) this.#excuses.noteOldIncident(nowMs);
    if (blames === "any version" || (blames === "a trial" && version.isTrial)) {
      const cause = { reason: `a process ${reason}`, output: child.process?.lastLines?.() };
      const charge = { version, cause, atMs: nowMs, waitMs: this.#detectionMs };
      const facts = { hasPassed: child.hasPassed, hasWitness: this.#oldChildren.length > 0 };
      if (!version.isTrial || !this.#excuses.accept(charge, facts)) this.#blame(version, cause);
    }
    if (kind === "oversize") seat.lastEnd = { reason, at: new Date(clock.wallMs()).toISOString() };
    else if (child === seat.current) {
      const servingSinceMs = seat.renewal?.servingSinceMs ?? child.servingSinceMs;
      const isRenewed = kind === "plannedExit" && child.state === "serving";
      seat.renewal = isRenewed ? { version, servingSinceMs } : undefined;
    }
    // A replacement that fails its check does not keep its place, because the process that it was to replace still serves.
    if (isReplaced || child === seat.successor) this.#replace(seat, child, incident);
  }

  /** Retires a process after an incident, and sets the time of the next start. */
  #replace(seat: Seat, child: Child, incident: Incident): void {
    const { clock } = this.#components;
    const { version } = child;
    noteEnd({ seat, child, successors: this.#successors }, incident, { nowMs: clock.nowMs(), wallMs: clock.wallMs() });
    this.#retire(seat, child);
    // If the version has never worked, resolve its directory again at the next start, because someone may repair it by moving a
    // symbolic link.
    const isInUse = [...this.#children].some((other) => other.version === version && !other.isRetired);
    if (!version.hasPassed && !isInUse) version.directory = undefined;
  }

  #announceFallback(): void {
    const { fallback } = this.#versions;
    // A rollback can give the same processes another label.
    if (fallback === undefined || (fallback.spec.id === this.#proven?.id && fallback.spec.label === this.#proven.label))
      return;
    this.#proven = { ...fallback.spec, directory: fallback.directory };
    this.#components.onProven?.(this.#proven);
  }

  #setTimer(nowMs: number): void {
    const times = [
      ...this.#versions.retryTimesMs,
      ...this.#excuses.dueTimesMs,
      this.#successors.notBeforeMs,
      ...this.#seats.map((one) => one.notBeforeMs),
      ...[...this.#children].map((one) => one.retiredAtMs + LEAVING_MS),
    ];
    const nextMs = Math.min(...times.filter((ms) => ms > nowMs));
    this.#timer?.cancel();
    if (this.#stopping !== undefined || !Number.isFinite(nextMs)) return;
    this.#timer = this.#components.clock.setTimer(nextMs - nowMs, () => this.#advance());
  }
}

function isExclusive({ spec }: VersionState): boolean {
  return spec.program.strategy === "recreate";
}

import type { Timer } from "@dister/types";
import { BLAME, type Incident } from "./blame.ts";
import { Child, type ChildParts, FAILED_CHECKS_MAX } from "./child.ts";
import { countOf, type Proposal } from "./program.ts";
import {
  CRASH_LOOP_FAILURES,
  isCrashLooping,
  isExpecting,
  newSeat,
  processReports,
  routeOf,
  type Seat,
  servedVersion,
} from "./seats.ts";
import type { SupervisorStatus, TrialStatus } from "./status.ts";
import { type Candidate, Versions, type Wanted } from "./versions.ts";

/** The dependencies of a supervisor, and its callbacks. */
export interface SupervisorComponents extends Pick<ChildParts, "clock" | "launcher" | "traffic" | "log"> {
  /** Called after anything that can have changed {@link Supervisor.status}. */
  readonly onChange?: () => void;
  /** Called when a stored version has proved to work, and becomes the version to return to after a failure. */
  readonly onProven?: (proposal: Proposal) => void;
  /**
   * Used for a program that must not run twice, and so is down while its process is replaced. It resolves when this machine may
   * stop the old process, for example because no other machine is doing the same. The signal aborts when the replacement is over,
   * or no longer needed. Must not reject.
   */
  readonly takeTurn?: (signal: AbortSignal) => Promise<void>;
}

/**
 * The delay before a process is started again. It doubles with each start in a row that has failed. It stays short after a
 * process that has passed its check, because a visitor may have crashed that process.
 */
const RESTART = { firstMs: 100, maxMs: 15_000, passedMaxMs: 1_000 };
/** Milliseconds of serving after which earlier failures of a seat are forgotten. */
const STEADY_MS = 30_000;
/** Milliseconds of serving after which a stored version becomes the one to fall back on. */
const PROOF_MS = 60_000;
/**
 * Milliseconds for which a retired process still counts as an extra process. Most have ended by then, and one that finishes a
 * long job must not hold up the next batch.
 */
const LEAVING_MS = 5_000;

/**
 * Keeps a number of processes alive, and replaces them when another version is wanted. Each event is followed by one synchronous
 * pass of `#advance`, which starts processes and retires them (takes them out of use for good), until the right number of
 * processes run the *target*, the version that {@link Versions} has chosen. A program is *exclusive* if it must not run twice.
 *
 * Invariants:
 * 1. A failure retires only the process that has failed.
 * 2. A serving process is retired only when its replacement serves, unless a program is exclusive, the count is lowered, or the
 *    supervisor stops.
 * 3. A replacement or a canary starts only while there are fewer extra processes than the program's `maxSurge`.
 * 4. Every process is in `#children` until nothing is left of it.
 * 5. There is at most one canary, and one standby (an old process kept to undo a trial). Neither outlasts the trial.
 */
export class Supervisor {
  readonly #components: SupervisorComponents;
  readonly #versions: Versions;
  /** The first `#count` seats are *kept*. Any further seat is *surplus*, and ends when the kept seats have taken over. */
  readonly #seats: Seat[] = [];
  readonly #children = new Set<Child>();
  /** The running fetches, each with the controller that ends it. */
  readonly #fetches = new Map<Candidate, AbortController>();
  #wantedCount: number | undefined;
  #target: Candidate | undefined;
  /** The last fallback that `onProven` has received. */
  #proven: Proposal | undefined;
  /** How many replacements or canaries have failed in a row, and the time before which no further one starts. */
  #successors = { failedStartCount: 0, notBeforeMs: 0 };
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
  constructor(components: SupervisorComponents, saved?: Proposal) {
    this.#components = components;
    this.#versions = new Versions(saved);
    this.#proven = saved;
  }

  /** Sets what the processes are to run. */
  want(wanted: Wanted): void {
    const isFirst = this.#versions.stored === undefined;
    this.#wantedCount = wanted.count;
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
    const { checkIntervalMs = 0, checkTimeoutMs = 0 } = this.#target?.proposal.program ?? {};
    const serving = this.#seats.filter((seat) => servedVersion(seat) !== undefined);
    return {
      processes: processReports(this.#seats, [...this.#children]),
      isHealthy: serving.length > 0 || this.#turn?.state === "taken",
      isBusy: serving.length > 0 && serving.every(({ current }) => current?.isBusy),
      isCrashLooping: this.#seats.some(isCrashLooping),
      target: this.#target?.proposal,
      count: this.#count,
      readyCount: this.#readyCount,
      isChanging: this.#isChanging,
      isFetching: this.#fetches.size > 0,
      refusal: this.#versions.stored?.refusal,
      trial: this.#trialStatus(),
      hint: [...this.#children].find(({ isRetired, result }) => !isRetired && result?.hint)?.result?.hint,
      detectionMs: Math.max(FAILED_CHECKS_MAX * checkIntervalMs, checkIntervalMs + checkTimeoutMs),
    };
  }

  get #count(): number {
    return this.#target === undefined ? 0 : countOf(this.#target.proposal.program, this.#wantedCount);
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
    const { proposal, isFetched, refusal } = trial.version;
    const canary = this.#seats.find((seat) => seat.canary)?.canary;
    const observed = this.#components.traffic?.observed(proposal.id);
    // Report the output of a canary only if it may explain a failure, because the report leaves this machine.
    const { failures = 0, clientErrors = 0, requests = 0 } = observed?.comparison?.canary ?? {};
    const isSuspect = failures > 0 || clientErrors > requests / 2;
    const hasSwitched = this.#target === trial.version && !this.#isChanging && this.#readyCount === this.#count;
    // A process that is busy, or starts again after a planned exit, is not to blame. But it may also be frozen, so the trial stands
    // still until the process answers.
    const isSilent = ({ isBusy, state, result }: Child): boolean =>
      isBusy || (state === "starting" && result !== undefined);
    const isInDoubt = [...this.#children].some((child) => child.version === trial.version && isSilent(child));
    const isComplete = (hasSwitched || canary?.state === "serving") && !isInDoubt;
    return {
      ...observed,
      id: proposal.id,
      step: isComplete ? trial.step : isFetched ? "fetch" : undefined,
      refusal: refusal?.reason,
      output: refusal?.output ?? (isSuspect ? canary?.process?.lastLines?.() : undefined),
    };
  }

  #advance(): void {
    const { clock, traffic, onChange } = this.#components;
    const nowMs = clock.nowMs();
    this.#advanceFetches(nowMs);
    this.#setTarget(this.#stopping === undefined ? this.#versions.target(nowMs) : undefined);
    while (this.#seats.length < this.#count) this.#seats.push(newSeat(this.#seats.length + 1));
    this.#advanceCanary(nowMs);
    for (const seat of this.#seats) this.#advanceSeat(seat, nowMs);
    this.#removeSurplus();
    this.#advanceTurn();
    this.#replaceBatch(nowMs);
    this.#announceFallback();
    // Before the first version can run, the proxy keeps holding its requests.
    const isAboutToStart = this.#target === undefined && this.#fetches.size > 0 && this.#proven !== undefined;
    traffic?.route(isAboutToStart ? { kind: "hold" } : routeOf(this.#seats, this.#target, this.#versions.trial));
    this.#setTimer(nowMs);
    onChange?.();
    if (this.#children.size + this.#fetches.size === 0) this.#stopping?.resolve();
  }

  /**
   * Starts to fetch the code of each wanted version that is not on this machine yet, while the processes keep serving. Aborts the
   * fetches of versions that are no longer wanted.
   */
  #advanceFetches(nowMs: number): void {
    const { clock, launcher, log } = this.#components;
    const wanted = this.#stopping === undefined ? this.#versions.unfetched(nowMs) : [];
    for (const [version, end] of this.#fetches) if (!wanted.includes(version)) end.abort();
    for (const version of wanted.filter((one) => !this.#fetches.has(one))) {
      const end = new AbortController();
      const fetching = launcher.fetch?.(version.proposal, end.signal);
      version.isFetched = fetching === undefined;
      if (fetching !== undefined) this.#fetches.set(version, end);
      void fetching?.then((failure) => {
        this.#fetches.delete(version);
        if (end.signal.aborted) return this.#advance();
        version.isFetched = failure === undefined;
        if (failure !== undefined) {
          log(`giving up on ${version.proposal.label}${version.isTrial ? "" : " for now"}: ${failure.reason}`);
          this.#versions.refuse(version, failure, clock.nowMs());
        }
        this.#advance();
      });
    }
  }

  /** Sets the version that all processes should run. Another version also resets the delays that earlier failures have caused. */
  #setTarget(target: Candidate | undefined): void {
    const last = this.#target;
    this.#target = target;
    if (target === undefined) return;
    // A version without a command has nothing to prove. One that is only scaled to 0 may be broken, but a rollback must hold.
    const { program, isRollback } = target.proposal;
    if (this.#count === 0 && (program.command.length === 0 || isRollback)) {
      this.#versions.pass(target);
      this.#versions.prove(target);
    }
    if (last?.proposal.id === target.proposal.id) return;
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
    const { version, step, canary: rules } = this.#versions.trial ?? {};
    const isAsked = rules !== undefined && (step === "start" || step === "compare") && this.#stopping === undefined;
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

  /** Stops the standby when the trial is stored, and gives it requests again when the trial is undone. */
  #advanceStandby(seat: Seat, standby: Child): void {
    const { current } = seat;
    const target = this.#target;
    const isStaying = current !== undefined && current.version === target;
    if (isStaying && target.isTrial) return;
    const isWorse = current?.state === "serving" && standby.state !== "serving";
    if (isStaying || isWorse || target === undefined) return this.#retire(seat, standby);
    if (current !== undefined) this.#retire(seat, current);
    seat.current = standby;
    seat.standby = undefined;
    this.#components.log(`sending requests to ${standby.name} again`);
  }

  /**
   * Takes an old process out of use, because its replacement is ready. During a trial, the last such process keeps running as
   * the standby. So jobs keep being done while a new worker without a check is still booting.
   */
  #makeWay(seat: Seat, old: Child): void {
    const isLast = this.#keptSeats.every((other) => other === seat || !(this.#isOutdated(other) || other.standby));
    const isWanted = this.#target!.isTrial && isLast;
    if (!isWanted || old.state !== "serving" || old.version.isTrial) return this.#retire(seat, old);
    seat.standby = old;
    seat.current = undefined;
  }

  #advanceSeat(seat: Seat, nowMs: number): void {
    const target = this.#target;
    for (const child of [seat.current, seat.successor]) {
      if (child !== undefined && child.version.proposal.id === target?.proposal.id) child.version = target;
    }
    if (seat.renewal?.version !== target) seat.renewal = undefined;
    if (seat.standby !== undefined) this.#advanceStandby(seat, seat.standby);
    for (const child of [seat.current, seat.successor]) {
      if (child === undefined) continue;
      const isUseless = child.version !== target && (child === seat.successor || child.state === "starting");
      const isNeedless = child === seat.successor && seat.current?.version === target;
      if (isUseless || isNeedless) this.#retire(seat, child);
    }
    if (seat.successor?.result?.outcome === "passed" && seat.current !== undefined) this.#makeWay(seat, seat.current);
    if (seat.current === undefined) {
      seat.current = seat.successor;
      seat.successor = undefined;
    }

    const isDue = target !== undefined && seat.number <= this.#count && nowMs >= seat.notBeforeMs;
    if (seat.current === undefined && isDue && !this.#isBlocked(target)) seat.current = this.#start(seat, target);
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
  }

  /** Returns how many further extra processes a version may start now. */
  #roomFor({ proposal }: Candidate, nowMs: number): number {
    const maxSurge = proposal.program.maxSurge ?? Math.ceil(this.#count / 2);
    const beside = this.#seats
      .flatMap(({ successor, canary, standby }) => [successor, canary, standby])
      .filter(Boolean);
    const leaving = [...this.#children].filter((child) => child.isRetired && nowMs < child.retiredAtMs + LEAVING_MS);
    return Math.max(0, maxSurge - beside.length - leaving.length);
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

  #isOutdated({ current }: Seat): boolean {
    return this.#target !== undefined && current !== undefined && current.version !== this.#target;
  }

  /** Whether a process of a version must wait, because it or an existing process must not run beside another. */
  #isBlocked(version: Candidate): boolean {
    return [...this.#children].some((child) => isExclusive(version) || isExclusive(child.version));
  }

  #start(seat: Seat, version: Candidate): Child {
    const onEvent = (child: Child, incident?: Incident): void => {
      if (incident !== undefined) this.#handleIncident(seat, child, incident);
      if (child.hasEnded) this.#children.delete(child);
      this.#advance();
    };
    const child = new Child({ ...this.#components, onEvent }, seat.number, version);
    this.#children.add(child);
    return child;
  }

  #retire(seat: Seat, child: Child): void {
    child.retire();
    for (const place of ["current", "successor", "canary", "standby"] as const) {
      if (seat[place] === child) seat[place] = undefined;
    }
  }

  #handleIncident(seat: Seat, child: Child, incident: Incident): void {
    const { clock, log } = this.#components;
    const { kind, reason } = incident;
    const { isReplaced, blames } = BLAME[kind];
    const { version } = child;
    const nowMs = clock.nowMs();
    if (!child.isRetired) log(`${child.name} ${reason}`);
    if (blames === "any version" || (blames === "a trial" && version.isTrial)) {
      const cause = { reason: `a process ${reason}`, output: child.process?.lastLines?.() };
      if (this.#versions.fail(version, cause, nowMs) && this.#versions.target(nowMs) !== version)
        log(`giving up on ${version.proposal.label}${version.isTrial ? "" : " for now"}`);
    }
    if (child === seat.current) {
      const servingSinceMs = seat.renewal?.servingSinceMs ?? child.servingSinceMs;
      const isRenewed = kind === "plannedExit" && child.state === "serving";
      seat.renewal = isRenewed ? { version, servingSinceMs } : undefined;
    }
    // A replacement that fails its check does not keep its place, because the process that it was to replace still serves.
    if (isReplaced || child === seat.successor) this.#replace(seat, child, incident);
  }

  /** Retires a process after an incident, and sets the time of the next start. */
  #replace(seat: Seat, child: Child, { kind, reason }: Incident): void {
    const { clock } = this.#components;
    const { version } = child;
    const isPlanned = kind === "plannedExit";
    if (!isPlanned) seat.lastEnd = { reason, at: new Date(clock.wallMs()).toISOString() };
    // A process that hung for its whole start time counts as a crash loop at once, because its callers have already waited too
    // long.
    const weight = kind === "neverAnswered" && !version.hasPassed ? CRASH_LOOP_FAILURES : 1;
    if (child === seat.current && BLAME[kind].isCrash) {
      seat.restarts++;
      seat.failureCount += weight;
    }
    const starts = child === seat.current ? seat : this.#successors;
    // No process follows a standby, and a trial that is given up must not delay the next one.
    const isFollowed = child !== seat.standby && !(version.isTrial && version.refusal !== undefined);
    if (isFollowed) {
      starts.failedStartCount = isPlanned || child.hasWorked ? 0 : starts.failedStartCount + weight;
      const delayMs = RESTART.firstMs * 2 ** Math.max(0, starts.failedStartCount - 1);
      starts.notBeforeMs = clock.nowMs() + Math.min(delayMs, child.hasPassed ? RESTART.passedMaxMs : RESTART.maxMs);
    }
    this.#retire(seat, child);
    // If the version has never worked, resolve its folder again at the next start, because someone may repair it by moving a
    // symbolic link.
    const isInUse = [...this.#children].some((other) => other.version === version && !other.isRetired);
    if (!version.hasPassed && !isInUse) version.folder = undefined;
  }

  #announceFallback(): void {
    const { fallback } = this.#versions;
    // A rollback can give the same processes another label.
    if (
      fallback === undefined ||
      (fallback.proposal.id === this.#proven?.id && fallback.proposal.label === this.#proven.label)
    )
      return;
    this.#proven = { ...fallback.proposal, folder: fallback.folder };
    this.#components.onProven?.(this.#proven);
  }

  #setTimer(nowMs: number): void {
    const times = [
      ...this.#versions.retryTimesMs,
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

function isExclusive({ proposal }: Candidate): boolean {
  return proposal.program.isExclusive;
}

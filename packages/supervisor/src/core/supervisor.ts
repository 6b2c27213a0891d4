import type { ProcessReport, TrialReport, TrialStep } from "@dister/model";
import type { Timer } from "@dister/types";
import { Child, type ChildParts, FAILED_CHECKS_MAX, type Failure, type Timing } from "./child.ts";
import { CRASH_LOOP_FAILURES, isCrashLooping, processReports, routeOf, type Seat } from "./seats.ts";
import { covers, type Proposal, type SavedVersion, type Version, Versions, type Wanted } from "./versions.ts";

/** The dependencies of a supervisor, and its callbacks. */
export interface SupervisorComponents extends Pick<ChildParts, "clock" | "launcher" | "traffic" | "log"> {
  /** Called after anything that can have changed {@link Supervisor.status}. */
  readonly onChange?: () => void;
  /**
   * Called when a new version has proved to work, and becomes the version to return to after a failure. The callback can save
   * that version to disk.
   */
  readonly save?: (version: SavedVersion) => void;
  /**
   * Used for a program that must not run twice, and so is down while its process is replaced. It resolves when this machine may
   * stop the old process, for example because no other machine is doing the same. The signal aborts when the replacement is over,
   * or no longer needed. Must not reject.
   */
  readonly takeTurn?: (signal: AbortSignal) => Promise<void>;
}

/** What to run. All times are in milliseconds. */
export interface SupervisorOptions extends Timing {
  /** The number of processes to run. It is 1 for a program that must not run twice (`isExclusive`). */
  readonly count: number;
  /** The program must not run twice, so the old process stops before the new one starts. */
  readonly isExclusive: boolean;
  /** The last version known to work, which the `save` callback received in an earlier run of the supervisor. */
  readonly saved?: SavedVersion | undefined;
}

/** The state of all processes at one moment. */
export interface SupervisorStatus {
  readonly processes: readonly ProcessReport[];
  /**
   * True if a process passes its check. For a program that must not run twice, it also stays true during the gap in which a
   * healthy process is replaced.
   */
  readonly isHealthy: boolean;
  /** A process keeps failing soon after each start. */
  readonly isCrashLooping: boolean;
  /** Processes are being replaced with another version. */
  readonly isChanging: boolean;
  /**
   * The environment that the processes run. While they are being replaced, this is still the old environment. The new environment
   * of a rollout appears here only once all processes pass their checks with it.
   */
  readonly running: Proposal | undefined;
  /** The progress of the new version that a rollout is trying on this machine. Undefined if no rollout is trying a version here. */
  readonly trial: TrialStatus | undefined;
  /** The code of a version is being fetched. */
  readonly isFetching: boolean;
  /**
   * The wanted versions that have failed on this machine, with the reasons. They can be the version that a rollout is trying, and
   * the version that is stored in the cluster.
   */
  readonly refused: readonly { readonly proposal: Proposal; readonly reason: string }[];
  /** The longest time in milliseconds between a failure of a check and its effect on this status. */
  readonly detectionMs: number;
}

/** The progress of the new version that a rollout is trying on this machine, and what has been observed about that version. */
export interface TrialStatus extends Omit<TrialReport, "id"> {
  readonly proposal: Proposal;
  /**
   * The last step that this machine has completed in preparing the new version: `fetch`, `start`, or `compare`. Undefined while
   * the code is still being fetched.
   */
  readonly step: TrialStep | undefined;
}

/** The delay before a process is started again. It doubles with each failure in a row. */
const RESTART = { firstMs: 100, maxMs: 15_000 };
/** Milliseconds of serving after which earlier failures of a seat are forgotten. */
const STEADY_MS = 30_000;
/** Milliseconds of serving after which a stored version becomes the one to fall back on. */
const PROOF_MS = 60_000;

/**
 * Keeps a number of processes alive, and replaces them when another version is wanted. Each event is followed by one synchronous
 * pass of `#advance`, which starts processes and retires them (takes them out of use for good), until `count` processes run the
 * version that {@link Versions} has chosen. A program is *exclusive* if it must not run twice.
 *
 * Invariants:
 * 1. A failure retires only the process that has failed.
 * 2. A serving process is retired only when its replacement serves, unless the program is exclusive or the supervisor stops.
 * 3. At most one replacement is starting. Processes that drain or stop hold up nothing, unless the program is exclusive.
 * 4. Every process is in `#children` until nothing is left of it.
 * 5. There is at most one canary, and one standby (an old process kept to undo a rollout). Neither outlasts the rollout.
 */
export class Supervisor {
  readonly #components: SupervisorComponents;
  readonly #options: SupervisorOptions;
  readonly #versions: Versions;
  readonly #seats: readonly Seat[];
  readonly #children = new Set<Child>();
  /** The running fetches, each with the controller that ends it. */
  readonly #fetches = new Map<Version, AbortController>();
  #target: Version | undefined;
  #saved: Version | undefined;
  /**
   * The backoff for replacing processes with the wanted version: how many of its new processes have failed in a row, and the time
   * before which no further process is started.
   */
  #successors = { failureCount: 0, notBeforeMs: 0 };
  /**
   * Present while the serving process of a program that must not run twice is being replaced. Machines do this one at a time: the
   * state is `waiting` until it is this machine's turn, and `taken` once the old process may stop.
   */
  #turn: { state: "waiting" | "taken"; readonly end: AbortController } | undefined;
  #timer: Timer | undefined;
  /** Present once `stop` has been called. */
  #stopping: { readonly stopped: Promise<void>; readonly resolve: () => void } | undefined;

  /** Starts nothing before the first call of {@link want}. */
  constructor(components: SupervisorComponents, options: SupervisorOptions) {
    this.#components = components;
    this.#options = options;
    this.#versions = new Versions(options);
    this.#saved = this.#versions.fallback;
    const unused = { failureCount: 0, notBeforeMs: 0, restarts: 0 };
    this.#seats = Array.from({ length: options.count }, (_, at) => ({ number: at + 1, ...unused }));
  }

  /** Sets what the processes are to run. Without an argument, they start with the saved version, if there is one. */
  want(wanted?: Wanted): void {
    if (wanted !== undefined) this.#versions.update(wanted);
    this.#advance();
  }

  /**
   * Gives up the new version that a rollout is trying: stops its canary process, and the command that fetches its code. Does
   * nothing if the rollout has already asked all processes to switch to that version.
   */
  abandonCanary(reason: string): void {
    const { trial } = this.#versions;
    if (trial === undefined || trial.step === "switch" || trial.version.refusal !== undefined) return;
    this.#components.log(`abandoning the trial, because ${reason}`);
    this.#versions.refuse(trial.version, { reason }, this.#components.clock.nowMs());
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
    const { checkIntervalMs, checkTimeoutMs } = this.#options;
    const target = this.#target;
    const old = this.#seats.find((seat) => this.#isOutdated(seat))?.current?.version;
    const isComplete = this.#seats.every(({ current }) => current?.state === "serving");
    const isServing = this.#seats.some(({ current }) => current?.state === "serving");
    return {
      processes: processReports(this.#seats, [...this.#children]),
      isHealthy: isServing || this.#turn?.state === "taken",
      isCrashLooping: this.#seats.some(isCrashLooping),
      isChanging: old !== undefined || this.#turn !== undefined,
      running: (old ?? (target?.isTrial && !isComplete ? undefined : target))?.proposal,
      trial: this.#trialStatus(),
      isFetching: this.#fetches.size > 0,
      refused: this.#versions.refused.map(({ proposal, refusal }) => ({ proposal, reason: refusal! })),
      detectionMs: Math.max(FAILED_CHECKS_MAX * checkIntervalMs, checkIntervalMs + checkTimeoutMs),
    };
  }

  #trialStatus(): TrialStatus | undefined {
    const { trial } = this.#versions;
    if (trial === undefined) return undefined;
    const { proposal, isFetched, output } = trial.version;
    const { canary } = this.#seats.at(-1)!;
    const observed = this.#components.traffic?.observed(proposal.id);
    // Report the output of a canary only if it may explain a failure, because the report leaves this machine.
    const { failures = 0, clientErrors = 0, requests = 0 } = observed?.comparison?.canary ?? {};
    const isSuspect = failures > 0 || clientErrors > requests / 2;
    return {
      ...observed,
      proposal,
      step: canary?.state === "serving" ? trial.step : isFetched ? "fetch" : undefined,
      output: output ?? (isSuspect ? canary?.process?.lastLines?.() : undefined),
    };
  }

  #advance(): void {
    const { clock, traffic, onChange } = this.#components;
    const nowMs = clock.nowMs();
    this.#advanceFetches(nowMs);
    this.#setTarget(this.#stopping === undefined ? this.#versions.target(nowMs) : undefined);
    this.#advanceCanary(this.#seats.at(-1)!);
    for (const seat of this.#seats) this.#advanceSeat(seat, nowMs);
    this.#replaceOne(nowMs);
    this.#saveFallback();
    traffic?.route(routeOf(this.#seats, this.#target, this.#versions.trial));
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
      const fetching = launcher.fetch?.(version.proposal.variables, end.signal);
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

  /**
   * Starts a canary process when a rollout asks for one, and stops it when it is no longer wanted. If the rollout switches all
   * processes to the new version, the canary keeps running, and replaces the old process in its seat.
   */
  #advanceCanary(seat: Seat): void {
    const { version, step, canary: rules } = this.#versions.trial ?? {};
    const isAsked = rules !== undefined && (step === "start" || step === "compare") && this.#stopping === undefined;
    const wanted = isAsked && version!.isFetched && version!.refusal === undefined ? version : undefined;
    const { canary, successor } = seat;
    if (canary !== undefined && canary.version !== wanted) {
      const isNeeded = canary.version === this.#target;
      if (isNeeded && successor !== undefined) this.#retire(seat, successor);
      if (isNeeded) [seat.successor, seat.canary] = [canary, undefined];
      else this.#retire(seat, canary);
    }
    if (wanted !== undefined) seat.canary ??= this.#start(seat, wanted);
  }

  /**
   * Handles the standby, an old process that is kept running during a rollout. If the rollout succeeds, the standby is stopped.
   * If the rollout is undone, the standby gets requests again.
   */
  #advanceStandby(seat: Seat, standby: Child): void {
    const [{ current }, target] = [seat, this.#target];
    if (target === undefined) return this.#retire(seat, standby);
    // If a restart was undone, both processes match the target. Prefer the standby then, because only it is known to be good.
    const isStaying = current !== undefined && covers(current.version, target) && !covers(standby.version, target);
    if (isStaying && target.isTrial) return;
    if (isStaying || (current?.state === "serving" && standby.state !== "serving")) return this.#retire(seat, standby);
    if (current !== undefined) this.#retire(seat, current);
    [seat.current, seat.standby] = [standby, undefined];
    this.#components.log(`sending requests to ${standby.name} again`);
  }

  /**
   * Takes an old process out of use, because its replacement is ready. During a rollout, the first such process keeps running as
   * a standby, so that the rollout can be undone quickly. A background worker is never kept, because it would keep taking jobs.
   */
  #makeWay(seat: Seat, old: Child): void {
    const isWanted = this.#target!.isTrial && this.#components.traffic && this.#seats.every(({ standby }) => !standby);
    if (isWanted && old.state === "serving" && !old.version.isTrial) [seat.standby, seat.current] = [old, undefined];
    else this.#retire(seat, old);
  }

  /**
   * Sets the version that all processes should run. If that version needs new processes, it also resets the restart delays that
   * failures of the previous version have caused.
   */
  #setTarget(target: Version | undefined): void {
    const last = this.#target;
    this.#target = target;
    if (target === undefined || (last !== undefined && covers(last, target))) return;
    this.#successors = { failureCount: 0, notBeforeMs: 0 };
    for (const seat of this.#seats) Object.assign(seat, { failureCount: 0, notBeforeMs: 0 });
  }

  #advanceSeat(seat: Seat, nowMs: number): void {
    const target = this.#target;
    if (seat.standby !== undefined) this.#advanceStandby(seat, seat.standby);
    for (const child of [seat.current, seat.successor]) {
      if (child === undefined) continue;
      if (target !== undefined && covers(child.version, target)) child.version = target;
      // Stop the processes of a trial if there is no target. That happens when the very first deploy is undone, and nothing will
      // replace them.
      const isOrphaned = target === undefined && child.version.isTrial;
      const isUseless =
        child.version !== target && (child === seat.successor || child.state === "starting" || isOrphaned);
      const isNeedless = child === seat.successor && seat.current?.version === target;
      if (isUseless || isNeedless || this.#stopping !== undefined) this.#retire(seat, child);
    }
    if (seat.successor?.result?.outcome === "passed" && seat.current !== undefined) this.#makeWay(seat, seat.current);
    if (seat.current === undefined) [seat.current, seat.successor] = [seat.successor, undefined];

    const isBlocked = nowMs < seat.notBeforeMs || (this.#options.isExclusive && this.#children.size > 0);
    if (seat.current === undefined && target !== undefined && !isBlocked) seat.current = this.#start(seat, target);
    if (seat.current?.state !== "serving") return;
    const { version, servingSinceMs } = seat.current;
    if (version === target) this.#versions.pass(version);
    if (nowMs - servingSinceMs >= STEADY_MS) seat.failureCount = 0;
    if (nowMs - servingSinceMs >= PROOF_MS && version === target) this.#versions.prove(version);
  }

  /** Begins to replace one outdated process. A failing one goes first, because replacing it costs nothing. */
  #replaceOne(nowMs: number): void {
    const outdated = this.#seats.filter((seat) => this.#isOutdated(seat));
    const seat = outdated.find(({ current }) => current!.state === "failing") ?? outdated[0];
    if (this.#options.isExclusive) return this.#replaceExclusive(this.#seats[0]!);
    const isAnyStarting = [...this.#children].some(({ state }) => state === "starting");
    if (seat === undefined || isAnyStarting || nowMs < this.#successors.notBeforeMs) return;
    seat.successor = this.#start(seat, this.#target!);
  }

  /**
   * For a program that must not run twice: stops the outdated process once it is this machine's turn to restart. `#advanceSeat`
   * starts the next process when the old process is gone.
   */
  #replaceExclusive(seat: Seat): void {
    const { current } = seat;
    if (this.#isOutdated(seat)) {
      if (current!.state === "failing" || this.#turn?.state === "taken") this.#retire(seat, current!);
      else this.#turn ??= this.#requestTurn();
      return;
    }
    const isComing =
      (current?.state ?? "starting") === "starting" && !isCrashLooping(seat) && this.#target !== undefined;
    if (this.#turn?.state === "taken" && isComing) return;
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

  #start(seat: Seat, version: Version): Child {
    const onEvent = (child: Child, failure?: Failure): void => {
      if (failure !== undefined) this.#handleFailure(seat, child, failure);
      if (child.hasEnded) this.#children.delete(child);
      this.#advance();
    };
    const child = new Child({ ...this.#components, timing: this.#options, onEvent }, seat.number, version);
    this.#children.add(child);
    return child;
  }

  #retire(seat: Seat, child: Child): void {
    child.retire();
    for (const place of ["current", "successor", "canary", "standby"] as const) {
      if (seat[place] === child) seat[place] = undefined;
    }
  }

  #handleFailure(seat: Seat, child: Child, { kind, reason }: Failure): void {
    const { clock, log } = this.#components;
    const { version } = child;
    const nowMs = clock.nowMs();
    log(`${child.name} ${reason}`);
    // Do not blame a stored version for a check that passed and then begins to fail. The cause is usually a dependency, such as a
    // database.
    const isBlamed = kind !== "check" || version.isTrial;
    const cause = { reason: `a process ${reason}`, output: child.process?.lastLines?.() };
    if (isBlamed && this.#versions.fail(version, cause, nowMs) && this.#versions.target(nowMs) !== version) {
      log(`giving up on ${version.proposal.label}${version.isTrial ? "" : " for now"}`);
    }
    const isSuccessor = child === seat.successor;
    // A process that answers with errors keeps its seat, because a restart would not bring a failed database back.
    if (!isSuccessor && (kind === "check" || kind === "never-passed")) return;

    seat.lastEnd = { reason, at: new Date(clock.wallMs()).toISOString() };
    if (child === seat.canary || child === seat.standby) return this.#retire(seat, child);
    const failures = isSuccessor ? this.#successors : seat;
    // A process that hung for its whole start time counts as a crash loop at once, because its callers have already waited too
    // long.
    failures.failureCount += kind === "hang" && !version.hasPassed ? CRASH_LOOP_FAILURES : 1;
    failures.notBeforeMs = nowMs + Math.min(RESTART.firstMs * 2 ** (failures.failureCount - 1), RESTART.maxMs);
    if (!isSuccessor) seat.restarts++;
    this.#retire(seat, child);
    // If the version has never worked, resolve its folder again at the next start, because someone may repair it by moving a
    // symbolic link.
    const isInUse = [...this.#children].some((other) => other.version === version && !other.isRetired);
    if (!version.hasPassed && !isInUse) version.folder = undefined;
  }

  #saveFallback(): void {
    const { fallback } = this.#versions;
    if (fallback === this.#saved) return;
    this.#saved = fallback;
    this.#components.save?.({ ...fallback!.proposal, folder: fallback!.folder! });
  }

  #setTimer(nowMs: number): void {
    const times = [
      this.#versions.retryAtMs,
      this.#successors.notBeforeMs,
      ...this.#seats.map((one) => one.notBeforeMs),
    ];
    const nextMs = Math.min(...times.filter((ms) => ms > nowMs));
    this.#timer?.cancel();
    if (this.#stopping !== undefined || !Number.isFinite(nextMs)) return;
    this.#timer = this.#components.clock.setTimer(nextMs - nowMs, () => this.#advance());
  }
}

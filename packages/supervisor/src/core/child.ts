import { bytesText, durationText } from "@dister/model/text";
import type { Clock } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { type Incident, isResourceExhaustion } from "./blame.ts";
import type { CheckResult, Launcher, RunningProcess } from "./launcher.ts";
import type { ProcessState } from "./process-report.ts";
import type { Timing } from "./program.ts";
import type { Placement, ProcessView, Role } from "./state.ts";
import type { Traffic } from "./traffic.ts";
import type { VersionState } from "./version-state.ts";
import { isWrongPath, wrongPathLimitMs } from "./wrong-path.ts";

export interface ChildParts {
  readonly clock: Clock;
  readonly launcher: Launcher;
  /** The proxy. Absent for workers, which get no requests. */
  readonly traffic?: Traffic | undefined;
  readonly log: (line: string) => void;
  /** Whether any process of the supervisor passes its check. */
  readonly isAnyServing: () => boolean;
  /** Called after each check and each change of the state; with an incident, if there has just been one. */
  readonly onEvent: (child: Child, incident?: Incident) => void;
  /** Called last, when nothing is left of the process. */
  readonly onEnd: (child: Child) => void;
}

/** Consecutive failed checks after which a process is taken out of use. */
const FAILED_CHECKS_MAX = 2;
/** A starting process is checked this many times more often, so that it gets requests soon after it is ready. */
const START_CHECK_FACTOR = 20;
/** A process that has answered no request must pass its checks for this long, so that its start counts as a success. */
const STARTED_MS = 2_000;
/** For so long, a reply spares a process the request of the default check, which most programs write to their log. */
const RECENT_REPLY_MS = 5_000;
/**
 * The time between two measurements of a process's memory, and the least change that is reported. A process is replaced for its
 * memory only at a minimum age, so that a limit which is too low does not replace it all the time.
 */
const MEMORY = { intervalMs: 5_000, changeShare: 0.1, ageMsMin: 30_000 };

/**
 * One process, from its start until nothing is left of it.
 *
 * ```
 * starting ──▶ serving ◀──▶ failing
 *    │            │            │        retire()
 *    └────────────┴────────────┴──▶ draining ──▶ stopping
 * ```
 * A process that still answers with errors at the end of its start time also becomes `failing`. A `serving` process can be *busy*.
 * The child only observes and reports; the supervisor chooses its role, and decides when to retire it.
 */
export class Child implements ProcessView {
  readonly id: number;
  readonly slot: number;
  readonly number: number;
  readonly startedAtWallMs: number;
  /** The version that the process runs. The supervisor replaces this object if a later one has the same id. */
  version: VersionState;
  role: Role;
  state: Exclude<ProcessState, "busy"> = "starting";
  /** The real process; undefined until the launcher has started it. */
  process: RunningProcess | undefined;
  /** The result of the last check. */
  result: CheckResult | undefined;
  /** The time since which the process has been serving without a break; infinite while it is not serving. */
  servingSinceMs = Number.POSITIVE_INFINITY;
  /** When the process was taken out of use for good; infinite until then. */
  retiredAtMs = Number.POSITIVE_INFINITY;
  /** It has passed before, but has answered neither its last check nor a request. That lasts until it answers or is stopped. */
  isBusy = false;
  /** Undefined until it was measured. */
  memoryBytes: number | undefined;
  /** It has used more memory than its program allows. */
  isOversized = false;
  readonly #parts: ChildParts;
  readonly #retired = new AbortController();
  #firstPassMs = Number.POSITIVE_INFINITY;
  /** Why the process was reported as silent. Undefined unless it was. */
  #silence: string | undefined;
  #failedCheckCount = 0;
  /** For how long the process has been starting, or has not answered. */
  #waitedMs = 0;
  /** The value of `#waitedMs` since which all checks of a starting process have found a wrong path. */
  #wrongPathSinceMs: number | undefined;
  #answerCount = 0;
  /** When the process was last seen to answer a caller, or the request of a check. */
  #repliedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: ChildParts, { id, slot, number, role, version }: Placement) {
    this.#parts = parts;
    this.id = id;
    this.slot = slot;
    this.number = number;
    this.role = role;
    this.version = version;
    this.startedAtWallMs = parts.clock.wallMs();
    // Start in a microtask, so that the caller has stored this child before it gets the first event.
    void Promise.resolve().then(() => this.#live());
  }

  /** The name of the process in the log. */
  get name(): string {
    return `process ${this.number}${this.process === undefined ? "" : ` (pid ${this.process.pid})`}`;
  }

  get isRetired(): boolean {
    return this.role === "retired";
  }

  get isLaunched(): boolean {
    return this.process !== undefined;
  }

  get passesCheck(): boolean {
    return this.result?.outcome === "passed";
  }

  get hasPassed(): boolean {
    return Number.isFinite(this.#firstPassMs);
  }

  /** Whether the start of the process has succeeded. If so, there is no reason to wait before the next start. */
  get hasWorked(): boolean {
    const servedMs = this.#parts.clock.nowMs() - this.#firstPassMs;
    return servedMs >= STARTED_MS || (servedMs >= 0 && this.#currentAnswerCount > 0);
  }

  /**
   * Takes the process out of use for good. The caller must tell the proxy to stop sending requests to the process's port, in the
   * same turn of the event loop.
   */
  retire(): void {
    if (this.isRetired) return;
    this.role = "retired";
    this.state = "draining";
    this.retiredAtMs = this.#parts.clock.nowMs();
    this.#retired.abort();
  }

  get #timing(): Timing {
    return this.version.spec.program;
  }

  get #currentAnswerCount(): number {
    const port = this.process?.port;
    return port === undefined ? 0 : (this.#parts.traffic?.answerCount(port) ?? 0);
  }

  async #live(): Promise<void> {
    const { traffic, log, onEvent, onEnd } = this.#parts;
    const process = await this.#start();
    if (process !== undefined) {
      void process.exited.then(({ isClean, reason }) => {
        const isPlanned = isClean && this.hasPassed;
        this.#report({ kind: isPlanned ? "plannedExit" : "crash", reason });
      });
      onEvent(this);
      if (process.memoryBytes !== undefined) void this.#measureUntilRetired(process);
      await this.#checkUntilRetired(process);
      if (process.port !== undefined) await traffic?.drain(process.port, this.#timing.drainTimeoutMs);
      const isFrozen = this.#silence !== undefined && !(this.isBusy && this.#hasAnsweredRequests());
      this.state = "stopping";
      this.isBusy = false;
      onEvent(this, isFrozen ? { kind: "freeze", reason: this.#silence! } : undefined);
      await this.#stop(process);
      log(`${this.name} has stopped`);
    }
    onEnd(this);
  }

  /**
   * The program gets half of its time to end its long-lived connections. The proxy then closes them, because many programs wait
   * for all their connections, and would be killed before they have cleaned up.
   */
  async #stop(process: RunningProcess): Promise<void> {
    const { clock, traffic } = this.#parts;
    const disconnect = (): void => void (process.port !== undefined && traffic?.disconnect(process.port));
    const timer = clock.setTimer(this.#timing.stopTimeoutMs / 2, disconnect);
    await process.stop();
    timer.cancel();
    disconnect();
  }

  async #start(): Promise<RunningProcess | undefined> {
    const { launcher, log } = this.#parts;
    const { number, version } = this;
    const { spec } = version;
    try {
      version.directory ??= spec.directory ?? launcher.resolveDirectory(spec);
      this.process = await launcher.start({ number, spec, directory: version.directory });
      const { port } = this.process;
      log(`${this.name} starts with ${spec.label}${port === undefined ? "" : ` at port ${port}`}`);
    } catch (error) {
      this.#report({
        kind: isResourceExhaustion(error) ? "resourceExhaustion" : "crash",
        reason: `could not start: ${(error as Error).message}`,
      });
    }
    return this.process;
  }

  async #checkUntilRetired(process: RunningProcess): Promise<void> {
    const { clock } = this.#parts;
    const timing = this.#timing;
    const { signal } = this.#retired;
    for (let lastMs = clock.nowMs(); !signal.aborted;) {
      const startMs = clock.nowMs();
      const result = await this.#check(process, signal);
      if (signal.aborted) return;
      // A longer time between two results means that this machine was paused, which is no fault of the process.
      const elapsedMs = Math.min(clock.nowMs() - lastMs, timing.checkIntervalMs + timing.checkTimeoutMs);
      lastMs = clock.nowMs();
      if (result.outcome !== "unknown") {
        this.result = result;
        this.#parts.onEvent(this, this.#evaluate(result, elapsedMs));
      }
      const intervalMs = timing.checkIntervalMs / (this.state === "starting" ? START_CHECK_FACTOR : 1);
      await sleep(clock, Math.max(0, startMs + intervalMs - clock.nowMs()), signal);
    }
  }

  async #check(process: RunningProcess, signal: AbortSignal): Promise<CheckResult> {
    const { clock } = this.#parts;
    const hasRecentReply = clock.nowMs() - this.#repliedAtMs < RECENT_REPLY_MS;
    const result = await process.check(signal, hasRecentReply);
    if (!hasRecentReply && result.outcome === "passed") this.#repliedAtMs = clock.nowMs();
    return result;
  }

  async #measureUntilRetired(process: RunningProcess): Promise<void> {
    const { clock, onEvent } = this.#parts;
    const { signal } = this.#retired;
    for (let ageMs = MEMORY.intervalMs; ; ageMs += MEMORY.intervalMs) {
      await sleep(clock, MEMORY.intervalMs, signal);
      const bytes = signal.aborted ? undefined : await process.memoryBytes!();
      if (signal.aborted) return;
      if (bytes === undefined) continue;
      const { memoryBytesMax = Number.POSITIVE_INFINITY } = this.version.spec.program;
      const isChanged = Math.abs(bytes - (this.memoryBytes ?? 0)) > MEMORY.changeShare * bytes;
      if (isChanged) this.memoryBytes = bytes;
      if (bytes > memoryBytesMax && ageMs >= MEMORY.ageMsMin && !this.isOversized) {
        this.isOversized = true;
        const reason = `used ${bytesText(bytes)}, more than the ${bytesText(memoryBytesMax)} of max-memory`;
        this.#report({ kind: "oversize", reason });
      } else if (isChanged) onEvent(this);
    }
  }

  /**
   * Applies a check result, which moves the state between `starting`, `serving`, and `failing`. Returns an incident if there
   * has just been one.
   */
  #evaluate(result: CheckResult, elapsedMs: number): Incident | undefined {
    const { outcome, output } = result;
    const { clock, log } = this.#parts;
    const timing = this.#timing;
    // Replies make up for a check that has timed out, but not a closed port, behind which a stream can go on for ever.
    const hasReplied = this.#hasAnsweredRequests();
    if (hasReplied) this.#repliedAtMs = clock.nowMs();
    const hasAnswered = outcome === "timeout" ? hasReplied : outcome !== "unreachable";
    this.isBusy = this.state === "serving" && outcome === "timeout" && !hasAnswered;
    if (outcome === "passed") {
      if (this.state !== "serving") log(`${this.name} passes its check`);
      this.state = "serving";
      this.servingSinceMs = Math.min(this.servingSinceMs, clock.nowMs());
      this.#firstPassMs = Math.min(this.#firstPassMs, clock.nowMs());
      this.#failedCheckCount = 0;
      this.#waitedMs = 0;
      return undefined;
    }
    this.#waitedMs += elapsedMs;
    if (this.state === "starting") return this.#evaluateStart(result);
    if (hasAnswered) this.#waitedMs = 0;
    if (this.#waitedMs >= timing.hangTimeoutMs) {
      this.#silence = `did not answer for ${durationText(timing.hangTimeoutMs)}: ${output}`;
      return { kind: "silence", reason: this.#silence };
    }
    if (outcome !== "timeout") this.#failedCheckCount++;
    if (this.state === "failing" || this.#failedCheckCount < FAILED_CHECKS_MAX) return undefined;
    this.state = "failing";
    this.servingSinceMs = Number.POSITIVE_INFINITY;
    return { kind: "failedCheck", reason: `fails its check: ${output}` };
  }

  /** Applies a failed check of a starting process. Returns an incident if its time is over. */
  #evaluateStart(result: CheckResult): Incident | undefined {
    const timing = this.#timing;
    this.#wrongPathSinceMs = isWrongPath(result) ? (this.#wrongPathSinceMs ?? this.#waitedMs) : undefined;
    const wrongPathMs = this.#waitedMs - (this.#wrongPathSinceMs ?? this.#waitedMs);
    const limitMs = wrongPathLimitMs(this.version);
    const endsEarly = wrongPathMs >= limitMs && !this.#parts.isAnyServing();
    if (this.#waitedMs < timing.startTimeoutMs && !endsEarly) return undefined;
    this.state = "failing";
    this.#waitedMs = 0;
    const summary = endsEarly
      ? `failed its check for ${durationText(limitMs)} while no process served (this limit grows with start-timeout)`
      : `did not pass its check within ${durationText(timing.startTimeoutMs)}`;
    return {
      kind: result.outcome === "failed" ? "neverPassed" : "neverAnswered",
      reason: `${summary}: ${result.output}`,
    };
  }

  /** Whether the process has answered a request, or sent more of a reply, since the last call. */
  #hasAnsweredRequests(): boolean {
    const before = this.#answerCount;
    this.#answerCount = this.#currentAnswerCount;
    return this.#answerCount > before;
  }

  #report(incident: Incident): void {
    if (!this.isRetired) this.#parts.onEvent(this, incident);
  }
}

/** Returns the longest time in milliseconds until a process of a version counts as failing or busy, or 0 without a version. */
export function detectionMsOf(version: VersionState | undefined): number {
  const { checkIntervalMs = 0, checkTimeoutMs = 0 } = version?.spec.program ?? {};
  return Math.max(FAILED_CHECKS_MAX * checkIntervalMs, checkIntervalMs + checkTimeoutMs);
}

import { durationText, sleep } from "@dister/model";
import type { Clock } from "@dister/types";
import type { CheckResult, Launcher, RunningProcess } from "./launcher.ts";
import type { ProcessState } from "./process-report.ts";
import type { Timing } from "./program.ts";
import type { Traffic } from "./traffic.ts";
import type { Candidate } from "./versions.ts";

/**
 * How a process has failed. After `exit` and `hang` the process is lost. After the other kinds it still runs, but answers with
 * errors.
 */
export interface Failure {
  readonly kind: "exit" | "hang" | "never-passed" | "check";
  readonly reason: string;
}

export interface ChildParts {
  readonly clock: Clock;
  readonly launcher: Launcher;
  /** The proxy. Absent for workers, which get no requests. */
  readonly traffic?: Traffic | undefined;
  readonly log: (line: string) => void;
  /** Called after each check and each change of the state; with a failure, if the process has just failed. */
  readonly onEvent: (child: Child, failure?: Failure) => void;
}

/** Consecutive failed checks after which a process is taken out of use. A check that times out counts as all of them. */
export const FAILED_CHECKS_MAX = 2;
/** A starting process is checked this many times more often, so that it gets requests soon after it is ready. */
const START_CHECK_FACTOR = 20;

/**
 * One process, from its start until nothing is left of it.
 *
 * ```
 * starting ──▶ serving ◀──▶ failing
 *    │            │            │        retire()
 *    └────────────┴────────────┴──▶ draining ──▶ stopping ──▶ hasEnded
 * ```
 * A process that still answers with errors at the end of its start time also becomes `failing`. The child only observes and
 * reports; the supervisor decides when to retire it.
 */
export class Child {
  readonly number: number;
  readonly startedAtWallMs: number;
  /** The version that the process runs. The supervisor replaces this object if a later one has the same id. */
  version: Candidate;
  state: ProcessState = "starting";
  /** The real process; undefined until the launcher has started it. */
  process: RunningProcess | undefined;
  /** The result of the last check. */
  result: CheckResult | undefined;
  /** The time since which the process has been serving without a break; infinite while it is not serving. */
  servingSinceMs = Number.POSITIVE_INFINITY;
  /** When the process was taken out of use for good; infinite until then. */
  retiredAtMs = Number.POSITIVE_INFINITY;
  hasEnded = false;
  readonly #parts: ChildParts;
  readonly #retired = new AbortController();
  #drainLimitMs: number;
  #failedCheckCount = 0;
  /** For how long the process has been starting, or has not answered. */
  #waitedMs = 0;
  #answerCount = 0;

  constructor(parts: ChildParts, number: number, version: Candidate) {
    this.#parts = parts;
    this.number = number;
    this.version = version;
    this.startedAtWallMs = parts.clock.wallMs();
    this.#drainLimitMs = this.#timing.drainTimeoutMs;
    // Start in a microtask, so that the caller has stored this child before it gets the first event.
    void Promise.resolve().then(() => this.#live());
  }

  /** The name of the process in the log. */
  get name(): string {
    return `process ${this.number}${this.process === undefined ? "" : ` (pid ${this.process.pid})`}`;
  }

  get isRetired(): boolean {
    return this.#retired.signal.aborted;
  }

  /**
   * Takes the process out of use for good. The caller must tell the proxy to stop sending requests to the process's port, in the
   * same turn of the event loop.
   */
  retire(): void {
    if (this.isRetired) return;
    this.state = "draining";
    this.retiredAtMs = this.#parts.clock.nowMs();
    this.#retired.abort();
  }

  get #timing(): Timing {
    return this.version.proposal.program;
  }

  async #live(): Promise<void> {
    const { traffic, log, onEvent } = this.#parts;
    const process = await this.#start();
    if (process !== undefined) {
      void process.exited.then((reason) => this.#fail({ kind: "exit", reason }));
      onEvent(this);
      await this.#checkUntilRetired(process);
      if (process.port !== undefined) await traffic?.drain(process.port, this.#drainLimitMs);
      this.state = "stopping";
      onEvent(this);
      await process.stop();
      log(`${this.name} has stopped`);
    }
    this.hasEnded = true;
    onEvent(this);
  }

  async #start(): Promise<RunningProcess | undefined> {
    const { launcher, log } = this.#parts;
    const { number, version } = this;
    const { proposal } = version;
    try {
      version.folder ??= launcher.resolveFolder(proposal);
      this.process = await launcher.start({ number, proposal, folder: version.folder });
      const { port } = this.process;
      log(`${this.name} starts with ${proposal.label}${port === undefined ? "" : ` at port ${port}`}`);
    } catch (error) {
      this.#fail({ kind: "exit", reason: `could not start: ${(error as Error).message}` });
    }
    return this.process;
  }

  async #checkUntilRetired(process: RunningProcess): Promise<void> {
    const { clock } = this.#parts;
    const timing = this.#timing;
    const { signal } = this.#retired;
    for (let lastMs = clock.nowMs(); !signal.aborted; ) {
      const startMs = clock.nowMs();
      const result = await process.check(signal);
      if (signal.aborted) return;
      // A longer time between two results means that this machine was paused, which is no fault of the process.
      const elapsedMs = Math.min(clock.nowMs() - lastMs, timing.checkIntervalMs + timing.checkTimeoutMs);
      lastMs = clock.nowMs();
      this.result = result;
      const failure = this.#evaluate(result, elapsedMs);
      this.#parts.onEvent(this, failure);
      const intervalMs = timing.checkIntervalMs / (this.state === "starting" ? START_CHECK_FACTOR : 1);
      await sleep(clock, Math.max(0, startMs + intervalMs - clock.nowMs()), signal);
    }
  }

  /**
   * Applies a check result, which moves the state between `starting`, `serving`, and `failing`. Returns a failure if the process
   * has just failed.
   */
  #evaluate({ outcome, output }: CheckResult, elapsedMs: number): Failure | undefined {
    const { clock, log } = this.#parts;
    const timing = this.#timing;
    if (outcome === "passed") {
      if (this.state !== "serving") log(`${this.name} passes its check`);
      this.state = "serving";
      this.servingSinceMs = Math.min(this.servingSinceMs, clock.nowMs());
      this.#failedCheckCount = 0;
      this.#waitedMs = 0;
      return undefined;
    }
    this.#waitedMs += elapsedMs;
    if (this.state === "starting") {
      if (this.#waitedMs < timing.startTimeoutMs) return undefined;
      const reason = `did not pass its check within ${durationText(timing.startTimeoutMs)}: ${output}`;
      this.state = "failing";
      this.#waitedMs = 0;
      return { kind: outcome === "failed" ? "never-passed" : "hang", reason };
    }
    if (this.#hasAnsweredRequests() || outcome === "failed") this.#waitedMs = 0;
    if (this.#waitedMs >= timing.hangTimeoutMs) {
      this.#drainLimitMs = 0;
      return { kind: "hang", reason: `did not answer for ${durationText(timing.hangTimeoutMs)}: ${output}` };
    }
    this.#failedCheckCount += outcome === "timeout" ? FAILED_CHECKS_MAX : 1;
    if (this.state === "failing" || this.#failedCheckCount < FAILED_CHECKS_MAX) return undefined;
    this.state = "failing";
    this.servingSinceMs = Number.POSITIVE_INFINITY;
    return { kind: "check", reason: `fails its check: ${output}` };
  }

  /**
   * Whether the process has answered a request since the last call. If so, it is overloaded and not hung, and killing it would
   * make things worse.
   */
  #hasAnsweredRequests(): boolean {
    const before = this.#answerCount;
    const port = this.process?.port;
    this.#answerCount = port === undefined ? 0 : (this.#parts.traffic?.answerCount(port) ?? 0);
    return this.#answerCount > before;
  }

  #fail(failure: Failure): void {
    if (!this.isRetired) this.#parts.onEvent(this, failure);
  }
}

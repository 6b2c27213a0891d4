/** Processes that exist only on a clock, for tests of a supervisor and of what is built on it. */

import { RELEASE_VARIABLE } from "@dister/model/environment";
import type { Clock } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import type {
  CheckResult,
  Exit,
  FetchFailure,
  Launch,
  Launcher,
  RunningProcess,
  RunningTask,
  Task,
} from "./core/launcher.ts";
import type { ProcessSpec } from "./core/program.ts";

export { invariantChecker } from "./core/invariants.ts";

/** What a scripted process does: it passes its check, answers it with an error, answers nothing, or has ended with code 1 or 0. */
export type Behavior = "works" | "fails" | "hangs" | "exits" | "finishes";

/** How the processes of one release behave. Times are in milliseconds. */
export interface Script {
  /** What a process does once it has started. Default: `works`. */
  readonly behavior?: Behavior;
  /** The HTTP status with which a process that `fails` answers its check. Default: 503. */
  readonly status?: number;
  /** Default: 1,000. */
  readonly startMs?: number;
  /** The time from the stop signal to the end. Default: 0. */
  readonly stopMs?: number;
  /** The time that the fetch takes. Default: the code is already here. */
  readonly fetchMs?: number;
  readonly fetchFails?: boolean;
  /** The time that a task takes. Default: 0. */
  readonly taskMs?: number;
  readonly taskFails?: boolean;
  /** The memory that a process uses at first. Default: it cannot be measured. */
  readonly memoryBytes?: number;
}

/** A launcher whose processes follow the script of their variable `RELEASE`. */
export class ScriptedLauncher implements Launcher {
  /** The scripts by release. A change applies to the processes that start afterwards. */
  readonly scripts: Record<string, Script> = {};
  /** All processes that were ever started, the oldest first. */
  readonly started: ScriptedProcess[] = [];
  /** All tasks that were ever started, the oldest first. */
  readonly tasks: Task[] = [];
  /** What a link in the working directory points to at present. */
  directory = "/srv/first";
  /** The highest number of processes that have existed at once. */
  peakCount = 0;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The processes that have not been stopped, the oldest first. */
  get running(): ScriptedProcess[] {
    return this.started.filter(({ isGone }) => !isGone);
  }

  /** The releases of the running processes, such as `v1 v1 v2`. */
  get releases(): string {
    return this.running.map(({ release }) => release).join(" ");
  }

  fetch({ variables }: ProcessSpec, signal: AbortSignal): Promise<FetchFailure | undefined> | undefined {
    const { fetchMs, fetchFails } = this.scripts[variables[RELEASE_VARIABLE]!] ?? {};
    if (fetchMs === undefined && !fetchFails) return undefined;
    const failure = fetchFails ? { reason: "the fetch exited with code 1", output: ["no such tag"] } : undefined;
    return sleep(this.#clock, fetchMs ?? 0, signal).then(() => failure);
  }

  run(task: Task): RunningTask {
    const { taskMs = 0, taskFails } = this.scripts[task.spec.variables[RELEASE_VARIABLE]!] ?? {};
    const output = [`${task.command} begins`];
    this.tasks.push(task);
    const failure = sleep(this.#clock, taskMs).then(() => {
      output.push(`${task.command} ends`);
      return taskFails ? "exited with code 1" : undefined;
    });
    return { failure, output: () => ({ output: [...output], lineCount: output.length }) };
  }

  resolveDirectory(): string {
    return this.directory;
  }

  async start(launch: Launch): Promise<ScriptedProcess> {
    const script = this.scripts[launch.spec.variables[RELEASE_VARIABLE]!] ?? {};
    const process = new ScriptedProcess(this.#clock, launch, { ...script, pid: this.started.length + 1 });
    this.started.push(process);
    this.peakCount = Math.max(this.peakCount, this.running.length);
    return process;
  }
}

export class ScriptedProcess implements RunningProcess {
  readonly pid: number;
  /** The same number as the pid, unless the program has no port. */
  readonly port: number | undefined;
  readonly launch: Launch;
  readonly exited: Promise<Exit>;
  readonly memoryBytes?: () => Promise<number | undefined>;
  usedBytes: number | undefined;
  /** The HTTP status of its failed checks. */
  status: number;
  isGone = false;
  readonly #clock: Clock;
  readonly #stopMs: number;
  #behavior: Behavior | "starts" = "starts";
  readonly #exit = Promise.withResolvers<Exit>();

  constructor(
    clock: Clock,
    launch: Launch,
    {
      pid,
      behavior = "works",
      status = 503,
      startMs = 1_000,
      stopMs = 0,
      memoryBytes,
    }: Script & { readonly pid: number },
  ) {
    this.#clock = clock;
    this.#stopMs = stopMs;
    this.pid = pid;
    this.status = status;
    this.usedBytes = memoryBytes;
    if (memoryBytes !== undefined) this.memoryBytes = async () => this.usedBytes;
    this.port = launch.spec.program.port === "none" ? undefined : pid;
    this.launch = launch;
    this.exited = this.#exit.promise;
    clock.setTimer(startMs, () => this.#behavior === "starts" && this.become(behavior));
  }

  get release(): string | undefined {
    return this.launch.spec.variables[RELEASE_VARIABLE];
  }

  become(behavior: Behavior): void {
    this.#behavior = behavior;
    if (behavior === "exits") this.#exit.resolve({ isClean: false, reason: "exited with code 1" });
    if (behavior === "finishes") this.#exit.resolve({ isClean: true, reason: "exited with code 0" });
  }

  async check(signal: AbortSignal, hasRecentReply = false): Promise<CheckResult> {
    const onlyConnects = hasRecentReply && this.launch.spec.program.check.type === "reply";
    if (this.#behavior === "hangs" && onlyConnects) return { outcome: "passed", output: "" };
    if (this.#behavior === "works") return { outcome: "passed", output: "" };
    if (this.#behavior === "fails") return { outcome: "failed", output: `status ${this.status}`, status: this.status };
    if (this.#behavior !== "hangs") return { outcome: "unreachable", output: "nothing listens" };
    await sleep(this.#clock, this.launch.spec.program.checkTimeoutMs, signal);
    return { outcome: "timeout", output: "no answer" };
  }

  lastLines(): readonly string[] {
    return [`last line of ${this.release}`];
  }

  async stop(): Promise<void> {
    if (this.#stopMs > 0) await sleep(this.#clock, this.#stopMs);
    this.isGone = true;
  }
}

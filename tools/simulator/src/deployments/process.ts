// The program that `dister run` supervises. What a process does follows from its command and the seed.

import type { CheckResult, Exit, Launch, RunningProcess } from "@dister/supervisor";
import { sleep } from "@dister/types/internal/timers";
import type { Application } from "../applications/application.ts";
import type { World } from "../applications/world.ts";

export const JOB_FAILURE = "exited with code 1";
export const SERVICE = "shop";

/** The settings of every simulated version, in milliseconds. They are shorter than the defaults, so that a run reaches them. */
export const TIMING = {
  checkIntervalMs: 1_000,
  checkTimeoutMs: 1_000,
  startTimeoutMs: 8_000,
  hangTimeoutMs: 4_000,
  drainTimeoutMs: 2_000,
};

/** The longest silence that cannot reach the hang timeout, however the checks fall. */
export const BUSY_MS = TIMING.checkTimeoutMs;

/** `failing`: it answers its check with an error. `exited`: its main process has ended, but may have left others behind. */
export const DEFECTS = ["exited", "hanging", "failing"] as const;
export type Defect = (typeof DEFECTS)[number];

/** What the code of a release does. It is the argument of the command. Times are in milliseconds. */
export interface Behavior {
  /** The longest time until a process listens. */
  readonly startMs: number;
  readonly ignoresStop?: boolean | undefined;
  /** The time that the fetch of its code takes. Default: there is nothing to fetch. */
  readonly fetchMs?: number | undefined;
  /** A harm that no check shows. With `checkout`, one route fails, and only after the version has been stored. */
  readonly harm?: "requests" | "checkout" | "fetch" | undefined;
  readonly defect?: Defect | undefined;
  /** For how long a process works before its defect shows. Default: it never works. */
  readonly worksMs?: number | undefined;
}

export function commandOf(behavior: Behavior): string[] {
  return ["server", JSON.stringify(behavior)];
}

/** The reverse of {@link commandOf}. A version without a command has no behavior. */
export function behaviorOf(command: string | readonly string[] | undefined): Partial<Behavior> {
  return JSON.parse(command?.[1] ?? "{}") as Partial<Behavior>;
}

const RESULTS: Readonly<Record<SimulatedProcess["state"], CheckResult>> = {
  starting: { outcome: "unreachable", output: "nothing listens" },
  working: { outcome: "passed", output: "" },
  failing: { outcome: "failed", output: "status 503" },
  hanging: { outcome: "timeout", output: "timed out" },
  exited: { outcome: "unreachable", output: "nothing listens" },
};

export interface ProcessParts {
  readonly world: World;
  /** The `dister run` that has started the process. It learns nothing while it is paused. */
  readonly parent: Application;
  /** Called when the process is told to stop. */
  readonly onStop: (process: SimulatedProcess) => void;
}

/** One process. It records what the supervisor has done with it and has heard from it, for the rules. */
export class SimulatedProcess implements RunningProcess {
  readonly pid: number;
  readonly port: number | undefined;
  readonly launch: Launch;
  readonly behavior: Partial<Behavior>;
  readonly startedMs: number;
  /** The number of its slot. Only a process for a comparison can have another number itself. */
  slot: number;
  readonly exited: Promise<Exit>;
  state: "starting" | "working" | Defect = "starting";
  /** Whether the last result that the supervisor has got is `passed`, and whether any result was. */
  isPassing = false;
  hasPassed = false;
  /** Whether it has exited or hung by itself, which allows the supervisor to stop it. */
  isAtFault = false;
  /** Whether it has had a defect that may count against its version. A planned exit and a short silence do not. */
  isBlamable = false;
  /** Whether the supervisor has taken it out of use for good. */
  isRetired = false;
  retiredMs = Number.POSITIVE_INFINITY;
  /** Whether the count of its instance has been lower than its slot. */
  isSurplus = false;
  /** Whether it gets ordinary requests, or would if it passed its check. A canary and a standby do not. */
  isInUse: boolean;
  isToldToStop = false;
  /** Nothing is left of it. */
  isGone = false;
  /** The end of its last defect, which is infinite while that lasts. */
  defectEndMs = 0;
  readonly #parts: ProcessParts;
  readonly #exit = Promise.withResolvers<Exit>();

  constructor(parts: ProcessParts, launch: Launch, { pid, hasPort }: { pid: number; hasPort: boolean }) {
    const { world, parent } = parts;
    this.#parts = parts;
    this.pid = pid;
    this.port = hasPort ? pid : undefined;
    this.isInUse = !hasPort;
    this.launch = launch;
    this.slot = launch.number;
    this.startedMs = world.nowMs;
    this.exited = this.#exit.promise;
    this.behavior = behaviorOf(launch.spec.program.command);
    const { startMs = 100, defect, worksMs } = this.behavior;
    world.simulation.after(parent.random.between(0.2, 1) * startMs, `${this.name} is up`, () => {
      if (this.state !== "starting") return;
      this.state = "working";
      if (defect !== undefined && worksMs === undefined) this.suffer(defect);
      else if (defect !== undefined) world.simulation.after(worksMs!, "a defect", () => this.suffer(defect));
    });
  }

  get name(): string {
    return `pid ${this.pid} of ${this.#parts.parent.name}`;
  }

  /** The `runId` of its version. */
  get runId(): string {
    return this.launch.spec.id;
  }

  get isExclusive(): boolean {
    return this.launch.spec.program.maxSurge === 0;
  }

  /** @param durationMs - after which it works again; default: never. */
  suffer(defect: Defect, durationMs?: number): void {
    const { world, parent } = this.#parts;
    if (this.state === "exited" || this.isToldToStop) return;
    world.log(`${this.name} is ${defect}`);
    const isBusy = defect === "hanging" && this.isPassing && durationMs !== undefined && durationMs <= BUSY_MS;
    this.isBlamable ||= !isBusy;
    this.state = defect;
    this.defectEndMs = world.nowMs + (durationMs ?? Number.POSITIVE_INFINITY);
    this.isAtFault ||= defect !== "failing";
    if (defect === "exited")
      return parent.host.defer(() => this.#exit.resolve({ isClean: false, reason: "exited with code 1" }));
    if (durationMs === undefined) return;
    world.simulation.after(durationMs, `${this.name} recovers`, () => {
      if (this.state === defect) this.state = "working";
    });
  }

  /** Exits with code 0, as a worker does that limits its time. */
  finish(): void {
    const { world, parent } = this.#parts;
    world.log(`${this.name} exits as planned`);
    this.state = "exited";
    this.isAtFault = true;
    this.defectEndMs = Number.POSITIVE_INFINITY;
    parent.host.defer(() => this.#exit.resolve({ isClean: true, reason: "exited with code 0" }));
  }

  async check(signal: AbortSignal): Promise<CheckResult> {
    const { host, random } = this.#parts.parent;
    const { state } = this;
    await sleep(host.clock, state === "hanging" ? TIMING.checkTimeoutMs : random.between(0.5, 5), signal);
    if (signal.aborted) return RESULTS.exited;
    this.isPassing = state === "working";
    this.hasPassed ||= this.isPassing;
    return RESULTS[state];
  }

  async stop(): Promise<void> {
    const { world, parent, onStop } = this.#parts;
    onStop(this);
    this.isToldToStop = true;
    const mustBeKilled = this.state === "hanging" || (this.state !== "exited" && this.behavior.ignoresStop);
    await parent.host.sleep(mustBeKilled ? this.launch.spec.program.stopTimeoutMs : parent.random.between(1, 200));
    this.state = "exited";
    this.isGone = true;
    this.defectEndMs = Math.min(this.defectEndMs, world.nowMs);
    this.#exit.resolve({ isClean: false, reason: "was ended by SIGTERM" });
  }
}

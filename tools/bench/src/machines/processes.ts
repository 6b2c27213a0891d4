import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { cpuUsOf, memoryMibOf } from "../systems.ts";
import { within } from "./waits.ts";

const PROBE = `--import=${new URL("profile-probe.ts", import.meta.url).href}`;
const PROBE_MS = 60_000;

/** A process of Node.js that the benchmark has started. It has a channel to its parent, and ends when that channel closes. */
export class Process {
  readonly child: ChildProcess;
  readonly ended: Promise<void>;
  #cpuMs = 0;
  #isPaused = false;

  constructor(args: readonly string[], logPath: string) {
    const log = openSync(logPath, "a");
    this.child = spawn(process.execPath, args, { stdio: ["ignore", log, log, "ipc"], env: {} });
    closeSync(log);
    // A message to a process that has just ended fails with this event.
    this.child.on("error", () => {});
    this.ended = new Promise((resolve) => this.child.once("exit", () => resolve()));
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  get isAwake(): boolean {
    return this.isRunning && !this.#isPaused;
  }

  /** Pauses the process until the result is disposed of. */
  pause(): Disposable {
    this.#isPaused = true;
    this.child.kill("SIGSTOP");
    const resume = (): void => {
      this.#isPaused = false;
      this.child.kill("SIGCONT");
    };
    return { [Symbol.dispose]: resume };
  }

  /** The CPU time so far. After the end of the process, this is the last value that was read. */
  get cpuMs(): number {
    if (this.isRunning) this.#cpuMs = cpuUsOf(this.child.pid!) / 1_000;
    return this.#cpuMs;
  }

  /** The resident memory; 0 for a process that is ending or has ended. */
  get rssMib(): number {
    try {
      return memoryMibOf(this.child.pid!, "VmRSS");
    } catch {
      return 0;
    }
  }

  /** Resolves when `profile-probe.ts` in the process has done a step, or the process has ended. */
  async askProbe(step: "start" | "stop", path?: string): Promise<void> {
    if (!this.isAwake) return;
    const done = Promise.withResolvers<void>();
    const onMessage = ({ profile }: { profile?: string }): void => {
      if (profile === step) done.resolve();
    };
    this.child.on("message", onMessage).send({ profile: step, path });
    await within(PROBE_MS, Promise.race([done.promise, this.ended]));
    this.child.off("message", onMessage);
  }

  end(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.child.kill(signal);
    return this.ended;
  }
}

/** Starts the processes of a run, keeps their logs, and profiles them. Disposing of it kills all that still run. */
export class Processes implements AsyncDisposable {
  readonly #logs: string;
  readonly #profiles: string | undefined;
  readonly #all: Process[] = [];
  /** The newest process of each name, among those that are profiled. */
  readonly #profiled = new Map<string, Process>();
  #isProfiling = false;

  /** @param directories.profiles - undefined for a run without profiles. */
  constructor({ logs, profiles }: { logs: string; profiles: string | undefined }) {
    this.#logs = logs;
    this.#profiles = profiles;
    for (const directory of [logs, profiles ?? logs]) mkdirSync(directory, { recursive: true });
    // A paused process does not notice that its channel has closed.
    process.prependOnceListener("exit", () => void this[Symbol.asyncDispose]());
  }

  start(name: string, args: readonly string[], isProfiled: boolean): Process {
    const hasProbe = isProfiled && this.#profiles !== undefined;
    const started = new Process(hasProbe ? [PROBE, ...args] : args, join(this.#logs, `${name}.log`));
    this.#all.push(started);
    if (hasProbe) this.#profiled.set(name, started);
    if (hasProbe && this.#isProfiling) void started.askProbe("start");
    return started;
  }

  /** Writes the profiles of a phase. A process that ends leaves none, and the profile of its successor begins at its start. */
  async profile<T>(phase: string, run: () => Promise<T>): Promise<T> {
    // One process starts or writes its profile at a time, because both pause a server.
    for (const one of this.#profiled.values()) await one.askProbe("start");
    this.#isProfiling = true;
    const result = await run();
    this.#isProfiling = false;
    for (const [name, one] of this.#profiled)
      await one.askProbe("stop", join(this.#profiles!, `${phase}-${name}.cpuprofile`));
    return result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map((one) => one.end("SIGKILL")));
  }
}

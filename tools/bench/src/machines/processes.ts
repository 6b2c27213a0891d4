import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { cpuUsOf, memoryMibOf } from "../systems.ts";

const PROBE = `--import=${new URL("profile-probe.ts", import.meta.url).href}`;

/** A process of Node.js that the benchmark has started. It has a channel to its parent, and ends when that channel closes. */
export class Process {
  readonly child: ChildProcess;
  readonly ended: Promise<void>;
  #cpuMs = 0;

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
  }

  start(name: string, args: readonly string[], isProfiled: boolean): Process {
    const hasProbe = isProfiled && this.#profiles !== undefined;
    const started = new Process(hasProbe ? [PROBE, ...args] : args, join(this.#logs, `${name}.log`));
    this.#all.push(started);
    if (hasProbe) this.#profiled.set(name, started);
    if (hasProbe && this.#isProfiling) started.child.send({ profile: "start" });
    return started;
  }

  /** Writes the profiles of a phase. A process that ends leaves none, and the profile of its successor begins at its start. */
  async profile<T>(phase: string, run: () => Promise<T>): Promise<T> {
    for (const { child } of this.#profiled.values()) child.send({ profile: "start" });
    this.#isProfiling = true;
    const result = await run();
    this.#isProfiling = false;
    // One process writes at a time, because writing pauses a server.
    for (const [name, { child, ended }] of this.#profiled) {
      const written = Promise.withResolvers<void>();
      const onMessage = ({ profile }: { profile?: string }) => profile === "written" && written.resolve();
      child.on("message", onMessage);
      child.send({ profile: "stop", path: join(this.#profiles!, `${phase}-${name}.cpuprofile`) });
      await Promise.race([written.promise, ended]);
      child.off("message", onMessage);
    }
    return result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map((one) => one.end("SIGKILL")));
  }
}

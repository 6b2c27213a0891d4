import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

const MAIN = fileURLToPath(new URL("../../../apps/daemon/dist/disterd.cjs", import.meta.url));
const WRONG_CLOCK = new URL("wrong-clock.ts", import.meta.url).href;
const HANGING_SYNCS = new URL("hanging-syncs.ts", import.meta.url).href;

/** The exit of a process. */
export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** Standard error of this process. */
  readonly stderr: string;
}

/** One `disterd` process. It writes its output directly to files, so that none is lost when a process is killed. */
export class Daemon {
  readonly ended: Promise<Ended>;
  readonly #process: ChildProcess;
  #isOver = false;
  #isPaused = false;
  #starvedMs = 0;

  /**
   * @param files.clockOffset - file with the number of milliseconds that is added to its wall clock.
   * @param files.hangingSyncs - while this file exists, its syncs do not return.
   * @param before - a command that runs the daemon with the same process id; none by default.
   */
  constructor(
    args: readonly string[],
    files: { cwd: string; stdout: string; stderr: string; clockOffset: string; hangingSyncs: string },
    before: readonly string[] = [],
  ) {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("DISTER_"));
    const stdout = openSync(files.stdout, "a");
    const stderr = openSync(files.stderr, "w");
    const flags = ["--conditions=@dister/source", "--disable-warning=ExperimentalWarning"];
    const imports = [`--import=${WRONG_CLOCK}`, `--import=${HANGING_SYNCS}`];
    const [command, ...rest] = [...before, process.execPath, ...flags, ...imports, MAIN, ...args];
    const options = {
      cwd: files.cwd,
      env: {
        ...Object.fromEntries(inherited),
        CHAOS_CLOCK_OFFSET: files.clockOffset,
        CHAOS_HANGING_SYNCS: files.hangingSyncs,
      },
    };
    this.#process = spawn(command!, rest, { ...options, stdio: ["ignore", stdout, stderr] });
    closeSync(stdout);
    closeSync(stderr);
    this.ended = new Promise((resolve) => {
      this.#process.once("close", (code, signal) => {
        this.#isOver = true;
        resolve({ code, signal, stderr: readFileSync(files.stderr, "utf8") });
      });
    });
  }

  get pid(): number {
    return this.#process.pid!;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Returns how long the main thread has waited for a CPU since the last call. Always 0 except on Linux. */
  takeStarvedMs(): number {
    const beforeMs = this.#starvedMs;
    try {
      this.#starvedMs = Number(readFileSync(`/proc/${this.pid}/schedstat`, "utf8").split(" ")[1]) / 1e6;
    } catch {
      // The process has just ended, or this system does not count.
    }
    return this.#starvedMs - beforeMs;
  }

  /** Sends a signal to this process; does nothing if it has ended. */
  signal(signal: NodeJS.Signals): void {
    if (signal === "SIGSTOP" || signal === "SIGCONT") this.#isPaused = signal === "SIGSTOP";
    this.#process.kill(signal);
  }
}

import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import type { Socket } from "node:net";
import { until } from "./until.ts";

/** Exit status and output of a process. */
export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ChildOptions {
  readonly cwd?: string;
  /** Added to the environment of this process, from which all `DISTER_` variables are removed. */
  readonly env?: Readonly<Record<string, string>>;
  /** Signals to the group of this process, such as Ctrl-C, do not reach the child. */
  readonly detached?: boolean;
  /** If true, the child's standard input stays open for writing. By default, the child's input is empty. */
  readonly hasInput?: boolean;
}

/**
 * Put before a command that refuses root. Under root, the command then is another user in a namespace, and still owns root's files.
 * The list is empty for all other users.
 */
export const WITHOUT_ROOT: readonly string[] =
  process.geteuid?.() === 0 ? ["unshare", "--map-user=1000", "--map-group=1000"] : [];

/** A child process with its output. It keeps this process alive only after {@link Child.ended} was read. */
export class Child {
  readonly process: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<Ended>;
  #stdout = "";
  #stderr = "";
  #hasEnded = false;

  constructor([program, ...args]: readonly string[], { env, hasInput, ...options }: ChildOptions = {}) {
    // Drop `NODE_OPTIONS` too, because it contains the loaders and debuggers of the test runner.
    const inherited = Object.entries(process.env).filter(([name]) => !/^DISTER_|^NODE_OPTIONS$/.test(name));
    const child = spawn(program!, args, { ...options, env: { ...Object.fromEntries(inherited), ...env } });
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      this.#stdout += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.#stderr += text;
    });
    child.on("error", (error) => {
      this.#stderr += error.message;
    });
    child.stdin.on("error", () => {});
    if (!hasInput) child.stdin.end();
    this.#ended = new Promise((resolve) => {
      child.once("close", (code, signal) => {
        this.#hasEnded = true;
        resolve({ code, signal, stdout: this.#stdout, stderr: this.#stderr });
      });
    });
    this.process = child;
    for (const handle of this.#handles()) handle.unref();
  }

  get pid(): number {
    return this.process.pid!;
  }

  get output(): string {
    return this.#stdout + this.#stderr;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get ended(): Promise<Ended> {
    for (const handle of this.#handles()) handle.ref();
    return this.#ended;
  }

  /** Waits until the output matches a pattern, and returns the match. @throws Error if the process ends without it. */
  prints(pattern: RegExp): Promise<RegExpExecArray> {
    const describe = (): string => `${pattern} in the output:\n${this.output}`;
    return until(() => {
      const match = pattern.exec(this.output);
      if (match === null && this.#hasEnded) throw new Error(`the process has ended without ${describe()}`);
      return match;
    }, describe);
  }

  /** Sends a signal, and waits for the end. */
  signal(signal: NodeJS.Signals): Promise<Ended> {
    this.process.kill(signal);
    return this.ended;
  }

  #handles(): { ref(): void; unref(): void }[] {
    const { stdin, stdout, stderr } = this.process;
    return [this.process, stdin as Socket, stdout as Socket, stderr as Socket];
  }
}

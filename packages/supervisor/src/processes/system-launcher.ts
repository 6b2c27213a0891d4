// Runs the program of a supervisor as real processes: with their ports, their environment, and their checks.

import { realpathSync, statSync } from "node:fs";
import { constants } from "node:os";
import { type ProbeResult, tcpProbe, webProbe } from "@dister/health";
import { durationText, sleep, type Variables } from "@dister/model";
import { writtenAddress } from "@dister/types";
import { systemClock } from "@dister/types/system";
import type { CheckResult, Launch, Launcher, RunningProcess } from "../core/launcher.ts";
import { type ClaimedPort, claimPort, isOpenToAll } from "./ports.ts";
import { codeOfSignal, type ProcessTree, shellCommand, startTree, type TreeOptions } from "./process-tree.ts";

/** How a process shows that it works. */
export type ProcessCheck =
  /** A GET of the path must return a status of 2xx. Each header has the form `Name: value`. */
  | { readonly type: "http"; readonly path: string; readonly headers: readonly string[] }
  /** Its port must accept a connection. */
  | { readonly type: "tcp" }
  /** A shell command, with the environment and the folder of the process, must exit with code 0. */
  | { readonly type: "command"; readonly command: string }
  /** It must stay alive for a second. */
  | { readonly type: "none" };

/** A program, and how to run it. */
export interface Program {
  /** `$NAME` and `${NAME}` in the arguments stand for `PORT`, `HOST`, and the extra ports. Everything else stays as it is. */
  readonly command: readonly string[];
  /** An absolute path, which may be a link. `$NAME` and `${NAME}` stand for variables of the version. */
  readonly cwd: string;
  /** The variables that a version adds to, or overrides. */
  readonly env: TreeOptions["env"];
  /** `free`: each process gets a free port in `PORT`. A number: the program always listens there. `none`: it is a worker. */
  readonly port: "free" | "none" | number;
  /** Names of variables that get further free ports. */
  readonly extraPorts: readonly string[];
  readonly check: ProcessCheck;
  readonly checkTimeoutMs: number;
  readonly stopSignal: NodeJS.Signals;
  /** Milliseconds between the stop signal and SIGKILL. */
  readonly stopTimeoutMs: number;
}

const HOST = "127.0.0.1";
const VARIABLE = /\$(?:\{(\w+)\}|(\w+))/g;
/** Milliseconds for which a program without a check must run. */
const UNCHECKED_MS = 1_000;
/** Milliseconds for which a port stays claimed after its process has ended, so that no late request reaches another program. */
const PORT_REST_MS = 5_000;
/** Names of variables whose values only this launcher can choose. */
const OWN_VARIABLES = ["PORT", "DISTER_PROCESS"];

/** The launcher for real processes. Each gets `PORT`, its number in `DISTER_PROCESS`, and `HOST` unless its version sets that. */
export class SystemLauncher implements Launcher {
  readonly #program: Program;
  readonly #log: (line: string) => void;
  readonly #trees = new Set<ProcessTree>();
  readonly #noted = new Set<string>();

  constructor(program: Program, log: (line: string) => void) {
    this.#program = program;
    this.#log = log;
  }

  resolveFolder(variables: Variables): string {
    const { cwd, env } = this.#program;
    const path = cwd.replace(VARIABLE, (_all, braced, plain) => {
      const name: string = braced ?? plain;
      const value = variables[name] ?? env[name];
      if (!value) throw new Error(`the folder ${cwd} needs the variable ${name}`);
      return value;
    });
    if (!isFolder(path)) throw new Error(`the folder ${cwd} does not exist`);
    return realpathSync(path);
  }

  async start({ number, variables, folder }: Launch): Promise<RunningProcess> {
    const { command, env: inherited, stopTimeoutMs: graceMs } = this.#program;
    const cwd = isFolder(folder) ? folder : this.resolveFolder(variables);
    if (cwd !== folder) this.#note(`${folder} no longer exists, so processes start in ${cwd}`);
    const { ports, release } = await this.#claimPorts();
    const address: Variables = ports["PORT"] === undefined ? ports : { ...ports, HOST: variables["HOST"] ?? HOST };
    const own: Variables = { ...address, DISTER_PROCESS: String(number) };
    for (const name of [...OWN_VARIABLES, ...this.#program.extraPorts]) {
      const isOverridden = variables[name] !== undefined && own[name] !== undefined && variables[name] !== own[name];
      if (isOverridden) this.#note(`${name} of the environment is not used, because each process gets its own`);
    }
    const options = { env: { ...inherited, PWD: cwd, ...variables, ...own }, cwd, stdin: "ignore", graceMs } as const;
    const expand = (word: string): string =>
      word.replace(VARIABLE, (all, braced, plain) =>
        Object.hasOwn(address, braced ?? plain) ? address[braced ?? plain]! : all,
      );
    const tree = await startTree(command.map(expand), options).catch((error: unknown) => {
      release();
      throw error;
    });
    this.#trees.add(tree);
    void tree.ended.then(() => {
      this.#trees.delete(tree);
      setTimeout(release, PORT_REST_MS).unref();
    });
    return this.#running(tree, ports["PORT"] === undefined ? undefined : Number(ports["PORT"]), options);
  }

  /** Passes a signal on to the program of each process. */
  signal(signal: NodeJS.Signals): void {
    for (const tree of this.#trees) tree.signalProgram(signal);
  }

  #running(tree: ProcessTree, port: number | undefined, options: TreeOptions): RunningProcess {
    const { stopSignal, stopTimeoutMs } = this.#program;
    let hasPassed = false;
    return {
      pid: tree.pid,
      port,
      exited: tree.exited.then(endText),
      check: async (signal) => {
        const result = await this.#check({ port, options, hasPassed }, signal);
        if (!hasPassed && result.outcome === "passed" && port !== undefined) void this.#warnIfOpen(port);
        hasPassed ||= result.outcome === "passed";
        return result;
      },
      stop: async () => {
        const startMs = systemClock.nowMs();
        await tree.stop(stopSignal);
        if (systemClock.nowMs() - startMs < stopTimeoutMs) return;
        this.#log(
          `pid ${tree.pid} did not end within ${durationText(stopTimeoutMs)} after ${stopSignal}, and was killed`,
        );
      },
    };
  }

  async #check(
    { port = 0, options, hasPassed }: { port: number | undefined; options: TreeOptions; hasPassed: boolean },
    signal: AbortSignal,
  ): Promise<CheckResult> {
    const { check, checkTimeoutMs: timeoutMs } = this.#program;
    switch (check.type) {
      case "http": {
        const url = `http://${writtenAddress(HOST, port)}${check.path}`;
        return resultOf(await webProbe({ url, headers: check.headers.join("\n"), expect: "2xx", timeoutMs, signal }));
      }
      case "tcp":
        return resultOf(await tcpProbe({ host: HOST, port, timeoutMs, signal }));
      case "command":
        return await runCheck(check.command, { ...options, timeoutMs }, signal);
      case "none":
        if (!hasPassed) await sleep(systemClock, UNCHECKED_MS, signal);
        return { outcome: "passed", output: "" };
    }
  }

  /** Returns the ports as variables. */
  async #claimPorts(): Promise<{ ports: Variables; release: () => void }> {
    const { port, extraPorts, checkTimeoutMs: timeoutMs } = this.#program;
    // The other program would pass the check in place of the new process.
    if (typeof port === "number" && (await tcpProbe({ host: HOST, port, timeoutMs })).ok) {
      throw new Error(`another program listens at port ${port}`);
    }
    const claims = new Map<string, ClaimedPort>(typeof port === "number" ? [["PORT", { port, release() {} }]] : []);
    const release = (): void => {
      for (const claim of claims.values()) claim.release();
    };
    try {
      for (const name of port === "free" ? ["PORT", ...extraPorts] : extraPorts) claims.set(name, await claimPort());
    } catch (error) {
      release();
      throw error;
    }
    return { ports: Object.fromEntries([...claims].map(([name, claim]) => [name, String(claim.port)])), release };
  }

  async #warnIfOpen(port: number): Promise<void> {
    const line = `the program listens on all addresses, so other machines can bypass the proxy. Let it listen at $HOST, which is ${HOST}`;
    if (!this.#noted.has(line) && (await isOpenToAll(port))) this.#note(line);
  }

  /** Logs a line once, and not for each process. */
  #note(line: string): void {
    if (!this.#noted.has(line)) this.#log(line);
    this.#noted.add(line);
  }
}

async function runCheck(
  command: string,
  { timeoutMs, ...options }: TreeOptions & { readonly timeoutMs: number },
  signal: AbortSignal,
): Promise<CheckResult> {
  const tree = await startTree(shellCommand(command), { ...options, output: "ignore", graceMs: 0 }).catch(
    (error: Error) => error,
  );
  if (tree instanceof Error) return { outcome: "failed", output: tree.message };
  const over = new AbortController();
  const end = (): void => over.abort();
  signal.addEventListener("abort", end);
  const code = await Promise.race([tree.exited, sleep(systemClock, signal.aborted ? 0 : timeoutMs, over.signal)]);
  signal.removeEventListener("abort", end);
  end();
  await tree.stop();
  if (code === undefined)
    return { outcome: "timeout", output: `the check command took more than ${durationText(timeoutMs)}` };
  return { outcome: code === 0 ? "passed" : "failed", output: `the check command ${endText(code)}` };
}

function resultOf({ ok, output }: ProbeResult): CheckResult {
  if (ok) return { outcome: "passed", output };
  if (output.startsWith("status")) return { outcome: "failed", output };
  if (output.startsWith("timed out")) return { outcome: "timeout", output };
  const isRefused = output.endsWith("ECONNREFUSED");
  return {
    outcome: "unreachable",
    output: isRefused ? `the program does not listen on ${HOST} at the port in $PORT` : output,
  };
}

/** Shells and npm report the signal that has ended their program as an exit code above 128, so both cases read the same. */
function endText(code: number): string {
  const signal = (Object.keys(constants.signals) as NodeJS.Signals[]).find((name) => codeOfSignal(name) === code);
  return signal === undefined ? `exited with code ${code}` : `was ended by ${signal}`;
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

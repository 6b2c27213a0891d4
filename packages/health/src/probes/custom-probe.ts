import { type ChildProcess, spawn } from "node:child_process";
import { isAbsolute } from "node:path";
import {
  type Finish,
  type ProbeComponents,
  type ProbeOptions,
  type ProbeResult,
  reasonOf,
  runProbe,
  type Verdict,
} from "./probe.ts";

/** Executables that `custom` checks may run: none, any, or a list of absolute paths that must match exactly. */
export type CustomChecks = "off" | "any" | readonly string[];

/** The program that {@link customProbe} runs. The inherited options for addresses and TLS have no effect on it. */
export interface CustomProbeOptions extends ProbeOptions {
  /** The executable and its arguments: words separated by blanks, or a JSON list of strings. No shell is used. */
  readonly script: string;
  /** The executables that may run. Any other script is not started, and the result is the failure `notRun`. */
  readonly allowed: CustomChecks;
  /**
   * If set, the script's exit code decides the result, as in Nagios and Consul: 0 is ok, and 1 is a warning. The output is
   * ignored.
   */
  readonly result?: "exit-code" | undefined;
}

/** Limit of the output of a script, which is expected to print one character. */
export const SCRIPT_OUTPUT_CHARS_MAX = 1_024;

/** The exit codes of a shell for a command that is not executable, or not found. */
const COMMAND_NOT_RUN = [126, 127];

/** The complete environment of a script: nothing is inherited from this process. */
const ENVIRONMENT = Object.freeze({ PATH: "/usr/local/bin:/usr/bin:/bin", LANG: "C.UTF-8" });

/**
 * Runs an allowed executable: ok if it prints `1` and only white space around it, unless `result` is set. It runs as
 * the user of this process, in `/`, without input. At its end or timeout, the rest of its process group is killed.
 */
export function customProbe(options: CustomProbeOptions, components: ProbeComponents = {}): Promise<ProbeResult> {
  return runProbe(options, components, (finish) => {
    const argv = argvOf(options.script);
    const refused = argv === undefined ? "script: not a list of words" : notAllowedReason(argv[0], options.allowed);
    if (argv === undefined || refused !== undefined) {
      finish("notRun", refused ?? "");
      return () => {};
    }
    const child: ChildProcess = spawn(argv[0]!, argv.slice(1), {
      cwd: "/",
      env: ENVIRONMENT,
      shell: false,
      detached: true,
      windowsHide: true,
      stdio: ["ignore", options.result === undefined ? "pipe" : "ignore", "ignore"],
    });
    let exited = false;
    child.on("exit", () => {
      exited = true;
      // Kill the group at once, because its id may be reused later. Output that is already in the pipe is still read.
      killGroup(child);
    });
    child.on("error", (error) => finish("notRun", reasonOf({ code: (error as { code?: unknown }).code })));
    if (options.result === undefined) readOutput(child, finish);
    else child.on("close", (code, signal) => finish(verdictOf(code), endOf(code, signal)));
    return () => {
      if (!exited) killGroup(child);
      // Close the pipe, because a process that has left the group may hold its other end and keep printing.
      child.stdout?.destroy();
    };
  });
}

/** Splits a script into words: a JSON list if it starts with `[`, otherwise text separated by blanks. */
export function argvOf(script: string): string[] | undefined {
  if (!script.trimStart().startsWith("[")) return script.split(/[ \t]+/).filter((word) => word !== "");
  try {
    const read: unknown = JSON.parse(script);
    return Array.isArray(read) && read.every((word) => typeof word === "string") ? read : undefined;
  } catch {
    return undefined;
  }
}

function notAllowedReason(executable: string | undefined, allowed: CustomChecks): string | undefined {
  if (allowed === "off") return "custom checks are off on the checking node";
  if (executable === undefined) return "script: empty";
  const listed = allowed === "any" || (isAbsolute(executable) && allowed.includes(executable));
  return listed ? undefined : "the executable is not in Checks.custom of the checking node";
}

function readOutput(child: ChildProcess, finish: Finish): void {
  let output = "";
  child.stdout?.on("data", (chunk: Buffer) => {
    output += chunk.toString("latin1");
    if (output.length > SCRIPT_OUTPUT_CHARS_MAX) finish("broken", `printed more than ${SCRIPT_OUTPUT_CHARS_MAX} bytes`);
  });
  child.on("close", (code, signal) => {
    if (output.trim() === "1") return finish("passed", "printed 1");
    finish(failureOfScript(code), `did not print 1, ${endOf(code, signal)}`);
  });
}

function verdictOf(code: number | null): Verdict {
  if (code === 0) return "passed";
  return code === 1 ? "warning" : failureOfScript(code);
}

/** A script that ends by itself has judged its target. A script that was killed, or that lacks one of its commands, has not. */
function failureOfScript(code: number | null): Verdict {
  return code === null || COMMAND_NOT_RUN.includes(code) ? "unreachable" : "rejected";
}

function endOf(code: number | null, signal: string | null): string {
  return `ended with ${signal ?? `exit code ${code}`}`;
}

/** Kills the process group of a child. The group's id is the child's pid, and the group exists while any of its processes runs. */
function killGroup(child: ChildProcess): void {
  if (child.pid === undefined) return;
  try {
    // Windows has no process groups, so the descendants of the child keep running there.
    if (process.platform === "win32") child.kill("SIGKILL");
    else process.kill(-child.pid, "SIGKILL");
  } catch {
    // No process is left.
  }
}

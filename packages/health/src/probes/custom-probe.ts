import { type ChildProcess, spawn } from "node:child_process";
import { isAbsolute } from "node:path";
import { accepts, checkBoolean, checkNoSurplus, checkOneOf, invalidArgument } from "@dister/types/internal/arguments";
import {
  ANY_TEXT,
  type Finish,
  OUTPUT_CHARS_MAX,
  PROBE_CHECKS,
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
  /**
   * True if the machine's administrator has written the whole command. The script then inherits the environment, except
   * `DISTER_*`, and the start of what it prints is added to the output of the probe.
   * @internal
   */
  readonly isTrusted?: boolean;
}

/** Limit of the output of a script, which is expected to print one character. */
export const SCRIPT_OUTPUT_CHARS_MAX = 1_024;

/** The exit codes of a shell for a command that is not executable, or not found. */
const COMMAND_NOT_RUN = [126, 127];

/** The complete environment of a script that is not trusted: nothing is inherited from this process. */
const ENVIRONMENT = Object.freeze({ PATH: "/usr/local/bin:/usr/bin:/bin", LANG: "C.UTF-8" });

const checkOptions = accepts.fields<CustomProbeOptions>({
  script: ANY_TEXT,
  allowed: checkAllowed,
  result: accepts.optional((field, value) => checkOneOf(field, value, ["exit-code"])),
  isTrusted: accepts.optional(checkBoolean),
  ...PROBE_CHECKS,
});

/**
 * Runs an allowed executable: ok if it prints `1` and only white space around it, unless `result` is set. It runs as
 * the user of this process, in `/`, without input. At its end or timeout, the rest of its process group is killed.
 */
export async function customProbe(options: CustomProbeOptions, ...surplus: undefined[]): Promise<ProbeResult> {
  checkNoSurplus(surplus);
  checkOptions("options", options);
  return runProbe(options, (finish) => {
    const argv = argvOf(options.script);
    const refused = argv === undefined ? "script: not a list of words" : notAllowedReason(argv[0], options.allowed);
    if (argv === undefined || refused !== undefined) {
      finish("notRun", refused ?? "");
      return () => {};
    }
    const { isTrusted, result } = options;
    const shown = isTrusted ? "pipe" : "ignore";
    const child: ChildProcess = spawn(argv[0]!, argv.slice(1), {
      cwd: "/",
      env: isTrusted ? inheritedEnvironment() : ENVIRONMENT,
      shell: false,
      detached: true,
      windowsHide: true,
      stdio: ["ignore", result === undefined ? "pipe" : shown, shown],
    });
    let exited = false;
    child.on("exit", () => {
      exited = true;
      // Kill the group at once, because its id may be reused later. Output that is already in the pipe is still read.
      killGroup(child);
    });
    child.on("error", (error) => finish("notRun", reasonOf({ code: (error as { code?: unknown }).code })));
    const end = isTrusted ? withPrinted(child, finish) : finish;
    if (result === undefined) readOutput(child, end);
    else child.on("close", (code, signal) => end(verdictOf(code), endOf(code, signal)));
    return () => {
      if (!exited) killGroup(child);
      closePipes(child);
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

function inheritedEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^DISTER_/i.test(name)));
}

/** Returns a `finish` that adds the start of the script's standard output and standard error to the reason. */
function withPrinted(child: ChildProcess, finish: Finish): Finish {
  let printed = "";
  for (const pipe of [child.stdout, child.stderr]) {
    pipe?.on("data", (chunk: Buffer) => {
      if (printed.length < OUTPUT_CHARS_MAX) printed += chunk.toString();
    });
  }
  // The pipes are read for one whole turn of the event loop after the exit. They may never end by themselves.
  child.on("exit", () => setImmediate(() => setImmediate(closePipes, child)));
  return (verdict, reason) => finish(verdict, printed.trim() === "" ? reason : `${reason}: ${printed.trim()}`);
}

/** Closes the pipes of a script. A process that has left its group, such as a shared SSH connection, may hold their other ends. */
function closePipes(child: ChildProcess): void {
  child.stdout?.destroy();
  child.stderr?.destroy();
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

/** Refuses a single path, which would allow every path that is a part of it. */
function checkAllowed(field: string, value: unknown): void {
  if (Array.isArray(value)) accepts.arrayOf(ANY_TEXT)(field, value);
  else if (value !== "off" && value !== "any")
    throw invalidArgument(field, value, '"off", "any", or an array of paths');
}

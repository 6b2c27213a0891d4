// Decides which processes of a tree get a signal that is meant for the program.

import { constants } from "node:os";
import { basename } from "node:path";
import { groupsOf } from "@dister/model/collections";
import { type ProcessStat, readProcessFile, targetOf } from "./process-table.ts";

/** A process, with all that decides whether it gets a signal. */
export interface Process extends ProcessStat {
  /** A `shell` and a `launcher` start the real program and wait for it. Many do not pass signals on. */
  readonly kind: "shell" | "launcher" | "program";
  readonly commandLine: string;
  /** What its standard input refers to, and its standard output and standard error. Devices are left out. */
  readonly input: string | undefined;
  readonly outputs: readonly string[];
  /** Whether its standard input is what a shell gives to a command with `&`: `/dev/null`, opened only for reading. */
  readonly hasBackgroundInput: boolean;
  /** Whether a shell has a trap for the signal. `maybe` is a bash with a trap for EXIT, for which it catches all signals. */
  readonly trap: "yes" | "maybe" | "no";
}

export interface SignalPlan {
  /** The processes that get the signal, each shell before its commands. */
  readonly receivers: readonly Process[];
  /** The processes that should end by themselves after the receivers: launchers, later commands of a pipeline, and background jobs. */
  readonly waiting: readonly Process[];
  /** The running commands that `sparesCommands` has left out. They are also in `waiting`. */
  readonly spared: readonly Process[];
}

export interface SignalRules {
  /** Gives the signal to every shell, so that no further command starts. */
  readonly endsShells?: boolean;
  /** Leaves out the running command of a shell with a trap for the signal. The shell runs its trap when that command has ended. */
  readonly sparesCommands?: boolean;
}

const SHELL = /^(?:ba|da|a|z|k)?sh$/;
const LAUNCHER = /^(?:npm|npx|pnpm|yarn|corepack|cross-env|dotenv|uv|time|flock)(?:-cli|-[\d.]+)?(?:\.[cm]?js)?$/;
const COMMAND_LINE_CHARS_MAX = 200;

/**
 * The signal goes to the topmost processes that are neither shells nor launchers, with these exceptions:
 * - A process that reads the output of another one, such as `tee`, ends when its input does.
 * - A shell with a trap for the signal gets it too, and its background jobs are left to that trap.
 * @param isRoot - chooses the processes at which the search starts.
 */
export function planSignal(
  processes: readonly Process[],
  isRoot: (process: Process) => boolean,
  { endsShells = false, sparesCommands = false }: SignalRules = {},
): SignalPlan {
  const children = Map.groupBy(processes, ({ parent }) => parent);
  const writers = groupsOf(processes, ({ outputs }) => new Set(outputs));
  const readers = new Set(processes.filter((one) => writers.get(one.input ?? "")?.some((writer) => writer !== one)));
  const receivers: Process[] = [];
  const spared: Process[] = [];
  const waiting = new Set(readers);
  const visited = new Set(processes.filter(isRoot));
  // The loop also visits the processes that it adds.
  for (const process of visited) {
    if (readers.has(process)) continue;
    const below = process.kind === "program" ? [] : (children.get(process.pid) ?? []);
    const { isTrapping, jobs, commands } = splitByTrap(process, below);
    const isIdle = below.every((child) => readers.has(child));
    if (isIdle || isTrapping || (endsShells && process.kind === "shell")) receivers.push(process);
    else waiting.add(process);
    for (const job of jobs) waiting.add(job);
    if (sparesCommands && process.trap === "yes") spared.push(...commands.filter((one) => !readers.has(one)));
    else for (const command of commands) visited.add(command);
  }
  // Processes that read from each other in a circle would otherwise get no signal.
  if (receivers.length === 0) receivers.push(...[...visited].filter((one) => readers.has(one)));
  return { receivers, waiting: [...waiting, ...spared], spared };
}

/** Separates the background jobs that are left to the trap of a process from its other children. */
function splitByTrap({ trap, hasBackgroundInput }: Process, children: readonly Process[]) {
  const isJob = (child: Process): boolean => trap !== "no" && child.hasBackgroundInput && !hasBackgroundInput;
  const jobs = children.filter(isJob);
  return { isTrapping: trap === "yes" || jobs.length > 0, jobs, commands: children.filter((child) => !isJob(child)) };
}

export function describeProcess(stat: ProcessStat, signal: NodeJS.Signals): Process {
  const { pid } = stat;
  const commandLine = readProcessFile(pid, "cmdline").slice(0, COMMAND_LINE_CHARS_MAX);
  const kind = kindOf(commandLine);
  const input = targetOf(pid, 0);
  const isData = (target: string | undefined): target is string => target !== undefined && !target.startsWith("/dev/");
  return {
    ...stat,
    kind,
    // The copy does not keep a long command line in memory.
    commandLine: Buffer.from(commandLine).toString(),
    input: isData(input) ? input : undefined,
    outputs: [targetOf(pid, 1), targetOf(pid, 2)].filter(isData),
    hasBackgroundInput: input === "/dev/null" && /^flags:\t\d*0$/m.test(readProcessFile(pid, "fdinfo/0")),
    trap: kind === "shell" ? trapOf(pid, signal) : "no",
  };
}

/** npm replaces its command line with a title such as `npm start`; the other launchers written for Node.js appear as its script. */
function kindOf(commandLine: string): Process["kind"] {
  const [first = "", second = ""] = commandLine.split(/[\0 ]/, 2).map((word) => basename(word));
  if (SHELL.test(first)) return "shell";
  const isLauncher = LAUNCHER.test(first === "node" ? second : first) || (first === "bun" && second === "run");
  return isLauncher ? "launcher" : "program";
}

function trapOf(pid: number, signal: NodeJS.Signals): Process["trap"] {
  const mask = BigInt(`0x${/^SigCgt:\t(\w+)/m.exec(readProcessFile(pid, "status"))?.[1] ?? 0}`);
  const catches = (name: NodeJS.Signals): boolean => ((mask >> BigInt(constants.signals[name] - 1)) & 1n) === 1n;
  // Shells catch SIGINT even without a trap. A script that traps SIGINT usually traps SIGTERM too.
  if (!catches(signal) || (signal === "SIGINT" && !catches("SIGTERM"))) return "no";
  return catches("SIGXCPU") ? "maybe" : "yes";
}

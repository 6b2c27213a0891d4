import { readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";

/**
 * The environment variable that marks a command and all its descendants as one process tree. Its value is `/ID`, or
 * `/OUTER/INNER` if a process of one tree has started another tree.
 */
export const TREE_VARIABLE = "DISTER_TREE";

/** Programs that start the real program and wait for it. Many do not pass signals on, or end without waiting after a signal. */
const LAUNCHER =
  /^(?:(?:ba|da|a|z|k)?sh|npm|npx|pnpm|yarn|corepack|cross-env|dotenv|uv|time)(?:-cli|-[\d.]+)?(?:\.[cm]?js)?$/;

/** Fields of `/proc/PID/stat`. */
interface ProcessStat {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** In the foreground group of its terminal. */
  readonly isForeground: boolean;
  readonly isZombie: boolean;
  /** When the process started, in clock ticks. It distinguishes processes that had the same pid. */
  readonly startTicks: number;
}

/**
 * Finds and signals the processes of a tree, which is a command and its descendants. On Linux, it finds the members of the
 * command's process group, the processes with the tree's id in {@link TREE_VARIABLE}, and the descendants of both. On other
 * systems, it finds only {@link TreeMembers.target}.
 */
export class TreeMembers {
  /**
   * The pid of the command's first process. It is negated if the command has its own process group, so that a signal reaches the
   * whole group.
   */
  readonly target: number;
  readonly #id: string;
  /** The first process of the tree; undefined without `/proc`. */
  readonly #first: ProcessStat | undefined;
  /** The result of the last scan. A process remains a member when its parent ends. */
  #known: readonly ProcessStat[];

  constructor(id: string, pid: number, ownsGroup: boolean) {
    this.target = ownsGroup ? -pid : pid;
    this.#id = id;
    this.#first = readStat(pid);
    this.#known = this.#first === undefined ? [] : [this.#first];
  }

  anyAlive(): boolean {
    if (this.#first === undefined) return send(this.target, 0);
    // Scan twice, because a single scan can miss the child of a process that forks and ends during the scan.
    return this.#known.some(isAlive) || this.#scan().length > 0 || this.#scan().length > 0;
  }

  hasUser(uid: number): boolean {
    const effectiveUser = new RegExp(`^Uid:\\t\\d+\\t${uid}\\t`, "m");
    return (
      this.#first !== undefined && this.#scan().some(({ pid }) => effectiveUser.test(readProcessFile(pid, "status")))
    );
  }

  /** Sends a signal to the command and all its descendants, so that no process gets it twice. */
  signal(signal: NodeJS.Signals): void {
    // The terminal has already sent these signals to its foreground group, and many programs skip their cleanup if they get a
    // second one.
    const isFromKeyboard = signal === "SIGINT" || signal === "SIGQUIT";
    if (this.#first === undefined) {
      if (this.target < 0 || !isFromKeyboard) send(this.target, signal);
      return;
    }
    const others = this.#scan().filter(({ group }) => -group !== this.target);
    if (this.target < 0) send(this.target, signal);
    for (const { pid, isForeground } of others) {
      if (isFromKeyboard && isForeground) continue;
      // Skip the processes of a nested tree, except for SIGKILL. Their own `dister` passes signals on, for example after it has
      // drained its instance.
      if (signal === "SIGKILL" || !readMark(pid).includes(`${this.#id}/`)) send(pid, signal);
    }
  }

  /**
   * Sends a signal to the actual program: the topmost processes of the tree that are not wrappers such as `npm` or `sh`. On
   * systems without `/proc`, all processes get it.
   * @returns a function that tells whether one of the receivers is still running.
   */
  signalProgram(signal: NodeJS.Signals): () => boolean {
    if (this.#first === undefined) {
      send(this.target, signal);
      return () => send(this.target, 0);
    }
    const members = this.#scan();
    const programsAt = (member: ProcessStat): ProcessStat[] => {
      const children = isLauncher(member.pid) ? members.filter(({ parent }) => parent === member.pid) : [];
      return children.length === 0 ? [member] : children.flatMap(programsAt);
    };
    const programs = programsAt(this.#first).filter(isAlive);
    for (const { pid } of programs) send(pid, signal);
    return () => programs.some(isAlive);
  }

  #scan(): readonly ProcessStat[] {
    const candidates = readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .flatMap((name) => readStat(Number(name)) ?? [])
      .filter(({ startTicks, isZombie }) => startTicks >= this.#first!.startTicks && !isZombie);
    const known = new Map(this.#known.map(({ pid, startTicks }) => [pid, startTicks]));
    const members = new Set(
      candidates.filter(
        ({ pid, group, startTicks }) =>
          known.get(pid) === startTicks || -group === this.target || readMark(pid).includes(this.#id),
      ),
    );
    // The loop also visits the members that it adds.
    for (const { pid } of members) {
      for (const candidate of candidates) if (candidate.parent === pid) members.add(candidate);
    }
    this.#known = [...members];
    return this.#known;
  }
}

function isAlive({ pid, startTicks }: ProcessStat): boolean {
  const stat = readStat(pid);
  return stat?.startTicks === startTicks && !stat.isZombie;
}

/**
 * Whether a process only launches the real program. npm replaces its command line with a title such as `npm start`; the other
 * launchers written for Node.js appear as its script.
 */
function isLauncher(pid: number): boolean {
  const [first = "", second = ""] = readProcessFile(pid, "cmdline")
    .split(/[\0 ]/)
    .map((word) => basename(word));
  return LAUNCHER.test(first === "node" ? second : first) || (first === "bun" && second === "run");
}

/** Sends a signal. Returns false if the target does not exist. */
function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch {
    return false;
  }
}

/** @see proc_pid_stat(5) */
function readStat(pid: number): ProcessStat | undefined {
  const text = readProcessFile(pid, "stat");
  if (text === "") return undefined;
  // The name of the program, in parentheses, can contain any character.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const [state, parent, group, , , foregroundGroup] = fields;
  const [threads, , startTicks] = fields.slice(17);
  return {
    pid,
    parent: Number(parent),
    group: Number(group),
    isForeground: group === foregroundGroup,
    // The state describes only the main thread, which can end before the other threads.
    isZombie: state === "Z" && Number(threads) <= 1,
    startTicks: Number(startTicks),
  };
}

function readMark(pid: number): string {
  const variables = readProcessFile(pid, "environ").split("\0");
  return variables.find((variable) => variable.startsWith(`${TREE_VARIABLE}=`)) ?? "";
}

/** Empty if the process has ended or the file is not readable. */
function readProcessFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch {
    return "";
  }
}

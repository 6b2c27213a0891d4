import {
  descriptorsOf,
  effectiveUser,
  hasProcessTable,
  isAlive,
  mapInTurns,
  memoryOf,
  type ProcessStat,
  readProcessFile,
  readStat,
  runningProcesses,
  targetOf,
} from "./process-table.ts";
import { describeProcess, type Process } from "./signal-plan.ts";

/**
 * The environment variable that marks a command and all its descendants as one process tree. Its value is `/ID`, or
 * `/OUTER/INNER` if a process of one tree has started another tree.
 */
export const TREE_VARIABLE = "DISTER_TREE";

/**
 * Finds and signals the processes of a tree, which is a command and its descendants. On Linux, it finds the processes of the
 * command's process group, the processes with the tree's id in {@link TREE_VARIABLE}, and the descendants of both. On other
 * systems, it finds only its target. While this process cannot read `/proc`, the tree counts as alive.
 */
export class TreeProcesses {
  /** False on systems without `/proc`. */
  readonly isVisible: boolean = hasProcessTable();
  readonly #id: string;
  readonly #target: number | undefined;
  /** No process has started before this time. */
  readonly #startTicks: number;
  /** The result of the last scan. A process remains in the tree when its parent ends. */
  #known: ProcessStat[] = [];

  /**
   * @param target - the pid of the command's first process. It is negated if the command has its own process group, so that a
   *   signal reaches the whole group. Without it, only the id identifies the tree.
   */
  constructor(id: string, target?: number) {
    this.#id = id;
    this.#target = target;
    try {
      const first = target === undefined ? undefined : readStat(Math.abs(target));
      if (first !== undefined) this.#known.push(first);
    } catch {
      // A scan finds the first process later, by its group or by the id.
    }
    this.#startTicks = this.#known[0]?.startTicks ?? 0;
  }

  async anyAlive(): Promise<boolean> {
    if (!this.isVisible) return this.#signalTarget(0);
    try {
      const [first] = this.#known;
      if (first !== undefined && isAlive(first)) return true;
      // Scan twice, because a single scan can miss the child of a process that forks and ends during the scan.
      return (await this.#scan()).length > 0 || (await this.#scan()).length > 0;
    } catch {
      return true;
    }
  }

  /** Returns the effective users of the processes. Rejects on resource exhaustion. */
  async users(): Promise<Set<number>> {
    return new Set(await mapInTurns(await this.#scan(), ({ pid }) => effectiveUser(pid) ?? []));
  }

  /** Returns the memory of the processes in bytes, or undefined without `/proc`. Rejects on resource exhaustion. */
  async memoryBytes(): Promise<number | undefined> {
    let bytes = 0;
    for (const { pid } of await this.#scan()) bytes += await memoryOf(pid);
    return bytes || undefined;
  }

  /** Returns the inodes of the sockets that the processes have open. Rejects on resource exhaustion. */
  async sockets(): Promise<Set<string>> {
    const inodes = new Set<string>();
    for (const { pid } of await this.#scan()) {
      const inodeOf = (descriptor: number) => /^socket:\[(\d+)\]$/.exec(targetOf(pid, descriptor) ?? "")?.[1] ?? [];
      for (const inode of await mapInTurns(descriptorsOf(pid), inodeOf)) inodes.add(inode);
    }
    return inodes;
  }

  /** Returns the processes, with all that decides whether they get a signal. Rejects on resource exhaustion. */
  async describe(signal: NodeJS.Signals): Promise<Process[]> {
    return await mapInTurns(await this.#scan(), (stat) => describeProcess(stat, signal));
  }

  /**
   * Sends a signal to the command and all its descendants, so that no process gets it twice. If this process cannot read `/proc`,
   * only the target gets the signal.
   */
  async signal(signal: NodeJS.Signals): Promise<void> {
    // The terminal has already sent these signals to its foreground group, and many programs skip their cleanup if they get a
    // second one.
    const isFromKeyboard = signal === "SIGINT" || signal === "SIGQUIT";
    const receives = ({ pid, group, isForeground }: ProcessStat): boolean => {
      if (-group === this.#target || (isFromKeyboard && isForeground)) return false;
      // Skip the processes of a nested tree, except for SIGKILL. Their own `dister` passes signals on, for example after it has
      // drained its instance.
      return signal === "SIGKILL" || !readMark(pid).includes(`${this.#id}/`);
    };
    const others = await this.#scan()
      .then((processes) => mapInTurns(processes, (process) => (receives(process) ? process : [])))
      .catch(() => undefined);
    const isBlind = others === undefined || !this.isVisible;
    if ((this.#target ?? 0) < 0 || (isBlind && !isFromKeyboard)) this.#signalTarget(signal);
    for (const { pid } of others ?? []) send(pid, signal);
  }

  #signalTarget(signal: NodeJS.Signals | 0): boolean {
    return this.#target !== undefined && send(this.#target, signal);
  }

  async #scan(): Promise<readonly ProcessStat[]> {
    if (!this.isVisible) return [];
    const candidates = await runningProcesses(this.#startTicks);
    const known = new Map(this.#known.map(({ pid, startTicks }) => [pid, startTicks]));
    const isInTree = ({ pid, group, startTicks }: ProcessStat): boolean =>
      known.get(pid) === startTicks || -group === this.#target || readMark(pid).includes(this.#id);
    const processes = new Set(await mapInTurns(candidates, (candidate) => (isInTree(candidate) ? candidate : [])));
    const children = Map.groupBy(candidates, ({ parent }) => parent);
    // The loop also visits the processes that it adds.
    for (const { pid } of processes) {
      for (const child of children.get(pid) ?? []) processes.add(child);
    }
    this.#known = [...processes];
    return this.#known;
  }
}

/** Sends a signal. Returns false if the target does not exist. */
export function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch {
    return false;
  }
}

function readMark(pid: number): string {
  const variables = `\0${readProcessFile(pid, "environ")}\0`;
  const start = variables.indexOf(`\0${TREE_VARIABLE}=`);
  return start < 0 ? "" : variables.slice(start + 1, variables.indexOf("\0", start + 1));
}

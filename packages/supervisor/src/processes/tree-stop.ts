// Signals and stops the processes of a tree in the order that its command expects.

import { setTimeout as delay } from "node:timers/promises";
import { isResourceExhaustion } from "../core/blame.ts";
import { isAlive, mapInTurns, type ProcessStat, runningProcesses } from "./process-table.ts";
import { type Process, planSignal, type SignalPlan, type SignalRules } from "./signal-plan.ts";
import { guardedTree } from "./tree-guard.ts";
import { send, TreeProcesses } from "./tree-processes.ts";

/**
 * The interval for checking whether the other processes of a tree have ended. Only a parent is notified, so they must be polled.
 */
const POLL_MS = 25;
/**
 * How long the rest of a shell command may run after the program has ended, for example so that `gzip` can write its last block.
 * It is at most a quarter of the grace.
 */
const LINGER_MS = 5_000;

/**
 * The life of a tree after its start. Its first process runs until `exited`, and the others until `ended`. Signals are sent in the
 * order of the calls, and none is sent after the end, because the process ids may have been reused.
 */
export class TreeStopper {
  readonly ended: Promise<number>;
  readonly #processes: TreeProcesses;
  readonly #firstPid: number;
  readonly #graceMs: number;
  #state: "running" | "exited" | "ended" = "running";
  #isStopping = false;
  #killTimer: NodeJS.Timeout | undefined;
  #sent: Promise<unknown> = Promise.resolve();

  constructor(
    processes: TreeProcesses,
    first: { readonly pid: number; readonly exited: Promise<number> },
    graceMs: number,
  ) {
    this.#processes = processes;
    this.#firstPid = first.pid;
    this.#graceMs = graceMs;
    this.ended = first.exited.then(async (code) => {
      this.#state = "exited";
      while (await processes.anyAlive()) await delay(POLL_MS);
      this.#state = "ended";
      clearTimeout(this.#killTimer);
      return code;
    });
  }

  signal(signal: NodeJS.Signals): Promise<unknown> {
    this.#sent = this.#sent.then(() => (this.#state === "ended" ? undefined : this.#processes.signal(signal)));
    return this.#sent;
  }

  signalProgram(signal: NodeJS.Signals): void {
    if (this.#state !== "running") return;
    if (!this.#processes.isVisible) return void this.signal(signal);
    this.#sent = this.#sent.then(() => this.#signalBelow(({ pid }) => pid === this.#firstPid, signal));
  }

  stop(programSignal?: NodeJS.Signals, jobMs = 0): Promise<number> {
    if (!this.#isStopping) void this.#stop(this.#state === "running" ? programSignal : undefined, jobMs);
    this.#isStopping = true;
    return this.ended;
  }

  async #stop(programSignal: NodeJS.Signals | undefined, jobMs: number): Promise<void> {
    if (programSignal === undefined || !this.#processes.isVisible) {
      this.#killAfter(this.#graceMs);
      await this.signal(programSignal ?? "SIGTERM");
      return;
    }
    // The grace begins with the signal, which a lack of descriptors can delay.
    let plan = await this.#signalBelow(({ pid }) => pid === this.#firstPid, programSignal, {
      sparesCommands: jobMs > 0,
    });
    this.#killAfter(this.#graceMs);
    if (plan.spared.length > 0) await this.#waitForJob(plan, programSignal, jobMs);
    while (plan.receivers.length > 0) {
      await waitForEnd(plan.receivers);
      const left = new Set(plan.waiting.map(identityOf));
      await this.#endOrphans(left);
      await this.#linger(plan, programSignal);
      plan = await this.#signalBelow((process) => left.has(identityOf(process)), programSignal, { endsShells: true });
    }
    await this.signal("SIGTERM");
  }

  async #signalBelow(isRoot: (process: Process) => boolean, signal: NodeJS.Signals, rules?: SignalRules) {
    const processes = await patiently(async () =>
      this.#state === "ended" ? [] : await this.#processes.describe(signal),
    );
    const plan = planSignal(processes, isRoot, rules);
    for (const { pid } of plan.receivers) send(pid, signal);
    return plan;
  }

  /** Waits for the receivers. The spared commands get the signal after `jobMs`, because they may be programs that never end. */
  async #waitForJob({ receivers, spared }: SignalPlan, signal: NodeJS.Signals, jobMs: number): Promise<void> {
    const commands = new Set(spared.map(identityOf));
    const isSpared = (process: Process): boolean => commands.has(identityOf(process));
    const timer = setTimeout(() => void this.#signalBelow(isSpared, signal), jobMs);
    await waitForEnd(receivers);
    clearTimeout(timer);
  }

  /** Ends the processes that the program has left behind, while a command that reads their output still runs. */
  async #endOrphans(spared: ReadonlySet<string>): Promise<void> {
    if (spared.size === 0) return;
    const pids = new Set((await patiently(() => this.#processes.describe("SIGTERM"))).map(({ pid }) => pid));
    const isOrphan = (process: Process): boolean => !pids.has(process.parent) && !spared.has(identityOf(process));
    await waitForEnd(
      (await this.#signalBelow((process) => pids.has(process.pid) && isOrphan(process), "SIGTERM")).receivers,
    );
  }

  /** Lets the rest of a shell command finish, unless it is a loop that starts the program again. */
  async #linger({ receivers, waiting }: SignalPlan, signal: NodeJS.Signals): Promise<void> {
    const endMs = performance.now() + Math.min(LINGER_MS, this.#graceMs / 4);
    const shells = new Set(waiting.map(({ pid }) => pid));
    const left = new Set(waiting.map(identityOf));
    const programs = new Set(receivers.filter(({ kind }) => kind !== "shell").map(({ commandLine }) => commandLine));
    while (left.size > 0 && performance.now() < endMs) {
      const processes = await patiently(() => this.#processes.describe(signal));
      const isRepeated = processes.some(({ parent, commandLine }) => shells.has(parent) && programs.has(commandLine));
      if (isRepeated || !processes.some((process) => left.has(identityOf(process)))) return;
      await delay(POLL_MS);
    }
  }

  /** Sends SIGKILL repeatedly, because a process can start another one just before it is killed. */
  #killAfter(ms: number): void {
    if (this.#state === "ended") return;
    this.#killTimer = setTimeout(() => void this.signal("SIGKILL").then(() => this.#killAfter(POLL_MS)), ms);
  }
}

/**
 * Resolves when no process is left of the trees whose ids start with `family`. Their guards stop them after their owner was killed.
 * What has no guard gets SIGTERM here, and SIGKILL after `graceMs`.
 */
export async function waitForOrphans(family: string, graceMs: number, onWait: () => void): Promise<void> {
  const orphans = new TreeProcesses(family);
  if (!orphans.isVisible) return;
  // Look for the guards, because a program that sets its title, such as Redis, erases the mark in its environment.
  const isGuard = ({ pid }: ProcessStat): boolean => guardedTree(pid)?.startsWith(family) === true;
  const guards = await patiently(async () => mapInTurns(await runningProcesses(), (one) => (isGuard(one) ? one : [])));
  if (guards.length === 0 && (await patiently(() => orphans.users())).size === 0) return;
  onWait();
  await waitForEnd(guards);
  await new TreeStopper(orphans, { pid: 0, exited: Promise.resolve(0) }, graceMs).stop();
}

function identityOf({ pid, startTicks }: ProcessStat): string {
  return `${pid} ${startTicks}`;
}

async function waitForEnd(processes: readonly ProcessStat[]): Promise<void> {
  let left = processes;
  while (left.length > 0) {
    left = await patiently(() => mapInTurns(left, (one) => (isAlive(one) ? one : [])));
    if (left.length > 0) await delay(POLL_MS);
  }
}

/** Repeats a look at the processes until this process has the descriptors and the memory for it. */
async function patiently<T>(look: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await look();
    } catch (error) {
      if (!isResourceExhaustion(error)) throw error;
      await delay(POLL_MS);
    }
  }
}

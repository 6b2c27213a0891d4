import { Progress, soundMajorities } from "./check/progress.ts";
import type { Links } from "./network/link.ts";

const SAMPLE_MS = 25;
/** Interval of the requests to a node that is starting. */
const STARTING_MS = 100;

interface Process {
  readonly isPaused: boolean;
  /** Returns how long the process was ready to run but had no CPU, since the last call. */
  takeStarvedMs(): number;
}

interface MonitoredNode {
  readonly position: number;
  readonly daemon: Process | undefined;
  readonly isClaimed: boolean;
}

/** What the monitor reads of a cluster. */
export interface MonitoredCluster {
  readonly nodes: readonly MonitoredNode[];
  readonly links: Links;
  canVote(node: MonitoredNode): Promise<boolean>;
}

/**
 * Derives from the processes and links of a cluster which majorities are sound. A nemesis needs no code for it: a node is not
 * sound while it is claimed, paused, or starting.
 */
export class FaultMonitor {
  readonly progress = new Progress();
  readonly #cluster: MonitoredCluster;
  readonly #timers: readonly NodeJS.Timeout[];
  readonly #started = new WeakSet<Process>();
  readonly #asked = new Set<MonitoredNode>();

  constructor(cluster: MonitoredCluster) {
    this.#cluster = cluster;
    const findStarted = (): void => {
      for (const node of cluster.nodes) void this.#findStarted(node);
    };
    this.#timers = [setInterval(() => this.#sample(), SAMPLE_MS), setInterval(findStarted, STARTING_MS)];
  }

  stop(): void {
    for (const timer of this.#timers) clearInterval(timer);
  }

  async #findStarted(node: MonitoredNode): Promise<void> {
    const { daemon } = node;
    if (daemon === undefined || this.#started.has(daemon) || this.#asked.has(node)) return;
    this.#asked.add(node);
    if (await this.#cluster.canVote(node)) this.#started.add(daemon);
    this.#asked.delete(node);
  }

  #sample(): void {
    const { nodes, links } = this.#cluster;
    const majorities = soundMajorities(nodes.length, {
      node: (position) => {
        const { daemon, isClaimed } = nodes[position]!;
        return daemon !== undefined && this.#started.has(daemon) && !daemon.isPaused && !isClaimed;
      },
      link: (from, to) => links.faults({ from, to }).length === 0,
    });
    this.progress.observe(performance.now(), majorities);
    // A cluster that is stuck waits for messages or timers. Waiting for a CPU is the fault of a busy machine.
    const starvedMs = nodes.flatMap(({ daemon }) => daemon?.takeStarvedMs() ?? []);
    if (starvedMs.length > 0) this.progress.excuse(starvedMs.reduce((sum, ms) => sum + ms) / starvedMs.length);
  }
}

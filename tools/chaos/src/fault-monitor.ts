import type { LateDelivery } from "./check/freshness.ts";
import { Progress, soundMajorities } from "./check/progress.ts";
import { between, type LinkFault, type Links } from "./network/link.ts";
import { PORTS } from "./network/peer-network.ts";

const SAMPLE_MS = 25;
/** Interval of the requests to a node that is starting. */
const STARTING_MS = 100;

interface Process {
  readonly isPaused: boolean;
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
  readonly network: { readonly isProxy: boolean };
  canVote(node: MonitoredNode): Promise<boolean>;
}

/** The faults that hold back heartbeats for one node, and since when there has always been one. */
interface Held {
  readonly causes: ReadonlySet<LinkFault | Process>;
  readonly sinceMs: number;
  /** After lost packets, TCP may send them again as late as this. */
  readonly retransmittedMs: number;
}

/**
 * Derives from the processes and links of a cluster what the rules need: which majorities are sound, and when heartbeats were
 * delayed. A nemesis needs no code for it: a node is not sound while it is claimed, paused, or starting.
 */
export class FaultMonitor {
  readonly progress = new Progress();
  readonly deliveries: LateDelivery[] = [];
  readonly #cluster: MonitoredCluster;
  readonly #timers: readonly NodeJS.Timeout[];
  readonly #started = new WeakSet<Process>();
  readonly #asked = new Set<MonitoredNode>();
  readonly #held = new Map<MonitoredNode, Held>();
  #sampledMs = performance.now();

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
    const nowMs = performance.now();
    const majorities = soundMajorities(nodes.length, {
      node: (position) => {
        const { daemon, isClaimed } = nodes[position]!;
        return daemon !== undefined && this.#started.has(daemon) && !daemon.isPaused && !isClaimed;
      },
      link: (from, to) => links.faults({ from, to }).length === 0,
    });
    this.progress.observe(nowMs, majorities);
    // The proxy is part of this process, so its delays are those of all links.
    const ownDelayMs = nowMs - this.#sampledMs - SAMPLE_MS;
    this.#sampledMs = nowMs;
    for (const node of nodes) {
      const delayMs = this.#injectedDelayMs(node, nowMs) + (ownDelayMs > SAMPLE_MS ? ownDelayMs : 0);
      if (delayMs > 0) this.deliveries.push({ node: node.position, atMs: nowMs, delayMs });
    }
  }

  /** How old a heartbeat can be that a node receives now. While a link is cut, none arrives; old ones do when it heals. */
  #injectedDelayMs(node: MonitoredNode, nowMs: number): number {
    const faults = this.#heartbeatFaults(node);
    const holding = faults.filter(({ delayMs }) => delayMs === undefined);
    const causes = new Set([...holding, ...(node.daemon?.isPaused ? [node.daemon] : [])]);
    const before = this.#held.get(node) ?? { causes, sinceMs: nowMs, retransmittedMs: 0 };
    const heldMs = nowMs - before.sinceMs;
    const hasEnded = [...before.causes].some((cause) => !causes.has(cause));
    const retransmittedMs = hasEnded && !this.#cluster.network.isProxy ? nowMs + heldMs : before.retransmittedMs;
    const isRetransmitting = nowMs < retransmittedMs;
    if (causes.size > 0 || isRetransmitting) this.#held.set(node, { causes, sinceMs: before.sinceMs, retransmittedMs });
    else this.#held.delete(node);
    const isTrickling = holding.some(({ bytesPerSecond }) => bytesPerSecond !== undefined);
    const latencyMs = Math.max(0, ...faults.map(({ delayMs = 0, jitterMs = 0 }) => delayMs + jitterMs));
    return latencyMs + (hasEnded || isRetransmitting || isTrickling ? heldMs : 0);
  }

  /** Faults on the raft connections of a node, in either direction: TCP needs both. */
  #heartbeatFaults({ position }: MonitoredNode): LinkFault[] {
    const { nodes, links } = this.#cluster;
    const others = nodes.map((node) => node.position);
    return between([position], others)
      .flatMap((direction) => links.faults(direction))
      .filter(({ port = PORTS.raft }) => port === PORTS.raft);
  }
}

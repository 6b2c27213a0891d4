import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { Api } from "./api.ts";
import type { Chance } from "./chance.ts";
import { ELECTION_TIMEOUT_MS } from "./check/progress.ts";
import { ClusterNode, type UnexpectedExit } from "./cluster-node.ts";
import { Links } from "./network/link.ts";
import { NamespaceNetwork } from "./network/namespaces.ts";
import { type NetworkKind, type PeerNetwork, PORTS } from "./network/peer-network.ts";
import { ProxyNetwork } from "./network/proxy-network.ts";
import { type DiskKind, SmallDisk } from "./small-disk.ts";
import { waitFor } from "./wait-for.ts";

/** Time limit for the recovery of a cluster. It normally takes seconds, but more on a busy machine. */
const RECOVERY_MS = 120_000;

/** Time limit for the status of a node when looking for the leader. */
const LEADER_MS = 300;
const STATUS_MS = 1_000;

/** The Raft status of a node. */
interface RaftStatus {
  readonly role: string;
  readonly term: number;
  /** True while damaged entries that may have been acknowledged are missing. */
  readonly damaged: boolean;
}

interface Status {
  readonly node: { readonly id: string };
  readonly members: readonly { readonly id: string; readonly voter: boolean }[];
  readonly raft: RaftStatus | null;
}

/** Options of a cluster. */
export interface ClusterOptions {
  readonly directory: string;
  readonly size: number;
  readonly diskKind: DiskKind;
  readonly networkKind: NetworkKind;
  /**
   * How the nodes discover each other, `peers` by default. With `scan` they get no addresses, neither of peers nor of their own,
   * and listen on all interfaces.
   */
  readonly finding?: "peers" | "scan";
  /** Adds a client node. It requires the network `proxy`. */
  readonly hasAgent?: boolean;
  readonly chance: Chance;
}

/** A cluster of real processes with its disks and network. */
export class Cluster {
  /** The servers. */
  readonly nodes: readonly ClusterNode[];
  /** The client node, which the nemeses leave alone. */
  readonly agent: ClusterNode | undefined;
  readonly links: Links;
  readonly network: PeerNetwork;
  readonly api: Api;
  readonly diskKind: DiskKind;
  readonly unexpectedExits: UnexpectedExit[] = [];

  private constructor(options: ClusterOptions, parts: { links: Links; network: PeerNetwork; nodes: ClusterNode[] }) {
    const { size, directory, diskKind, finding = "peers" } = options;
    this.links = parts.links;
    this.network = parts.network;
    this.diskKind = diskKind;
    const onUnexpected = (exit: UnexpectedExit): void => {
      this.unexpectedExits.push(exit);
    };
    for (let position = 0; position < size + (options.hasAgent ? 1 : 0); position++) {
      const name = position < size ? `node${position + 1}` : "agent";
      const disk = new SmallDisk(diskKind, join(directory, "disks", name));
      const args = argsOf({ position, name, size, savePath: disk.path, network: parts.network, finding });
      const commandBefore = parts.network.commandBefore(position);
      parts.nodes.push(new ClusterNode({ position, name, disk, directory, args, commandBefore, onUnexpected }));
    }
    this.nodes = parts.nodes.slice(0, size);
    this.agent = parts.nodes[size];
    this.api = new Api(this.nodes.map(({ position }) => `http://${parts.network.real(position)}:${PORTS.api}`));
  }

  /** Starts a new cluster; resolves when every node is ready. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const { directory, size, chance } = options;
    mkdirSync(directory, { recursive: true });
    const links = new Links();
    const nodes: ClusterNode[] = [];
    const ids = (): (string | undefined)[] => nodes.map(({ id }) => id);
    const Network = options.networkKind === "proxy" ? ProxyNetwork : NamespaceNetwork;
    const network = await Network.open({ size, links, chance, ids });
    const cluster = new Cluster(options, { links, network, nodes });
    try {
      for (const { disk } of nodes) disk.mount();
      for (const node of nodes) node.start();
      if (!(await cluster.waitForRecovery()))
        throw new Error(`a new cluster did not form; its logs are in ${directory}`);
    } catch (error) {
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  get size(): number {
    return this.nodes.length;
  }

  /** The largest number of missing nodes that leaves a majority. */
  get minority(): number {
    return Math.floor((this.size - 1) / 2);
  }

  /** The leader with the highest term, according to the nodes that respond quickly. */
  async leader(): Promise<ClusterNode | undefined> {
    const statuses = await Promise.all(this.nodes.map((node) => this.#status(node, LEADER_MS)));
    let newest: { node: ClusterNode; term: number } | undefined;
    for (const [position, status] of statuses.entries()) {
      const raft = status?.raft;
      if (raft?.role !== "leader" || raft.term <= (newest?.term ?? -1)) continue;
      newest = { node: this.nodes[position]!, term: raft.term };
    }
    return newest?.node;
  }

  async #status(node: ClusterNode, timeoutMs: number): Promise<Status | null> {
    if (node.daemon === undefined) return null;
    const { data } = await this.api.call(node.position, { method: "GET", path: "/api/v1/cluster/status", timeoutMs });
    return data as Status | null;
  }

  /** True if a node is ready and no acknowledged entry is missing in its log. */
  async isIntact(node: ClusterNode): Promise<boolean> {
    const health = await this.api.call(node.position, { method: "GET", path: "/health/ready", timeoutMs: STATUS_MS });
    return health.outcome === "ok" && (await this.#status(node, STATUS_MS))?.raft?.damaged === false;
  }

  /** True if a node has started so far that it can vote. It does not need a leader for that. */
  async canVote(node: ClusterNode): Promise<boolean> {
    const status = await this.#status(node, STATUS_MS);
    return status?.raft?.damaged === false && status.members.some(({ id, voter }) => id === status.node.id && voter);
  }

  /** Removes all network faults, pauses, and full disks, and starts all stopped nodes. */
  heal(): void {
    this.links.clear();
    for (const node of this.nodes) {
      node.disk.free();
      node.start().signal("SIGCONT");
    }
  }

  /** Waits until all nodes are ready and intact at the same time; returns false on a timeout or if a process ends. */
  async waitForRecovery(): Promise<boolean> {
    const ended = new AbortController();
    return waitFor(
      async () => {
        if (this.nodes.some(({ daemon }) => daemon === undefined)) ended.abort();
        const intact = await Promise.all(this.nodes.map((node) => this.isIntact(node)));
        return intact.every(Boolean);
      },
      RECOVERY_MS,
      ended.signal,
    );
  }

  async close(): Promise<void> {
    const nodes = this.nodes.concat(this.agent ?? []);
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    await this.network.close();
    this.api.close();
    for (const { disk } of nodes) disk.unmount();
  }
}

function argsOf(options: {
  position: number;
  name: string;
  size: number;
  savePath: string;
  network: PeerNetwork;
  finding: "peers" | "scan";
}): string[] {
  const { position, name, size, savePath, network, finding } = options;
  const others = Array.from({ length: size }, (_, other) => other).filter((other) => other !== position);
  return [
    `--Name=${name}`,
    `--SavePath=${savePath}`,
    position < size ? `--MinNode=${size}` : "--Role=client",
    ...(finding === "scan"
      ? ["--Scan=true", "--Listen=0.0.0.0", "--ApiHost=0.0.0.0"]
      : [
          `--Peers=${others.map((other) => `${network.advertised(other)}:${PORTS.raft}`).join(",")}`,
          `--Ip=${network.advertised(position)}`,
          `--Listen=${network.real(position)}`,
          `--ApiHost=${network.real(position)}`,
        ]),
    // These networks have no other machines, and the proxy must read the handshakes.
    "--Insecure=true",
    `--TimeoutMs=${ELECTION_TIMEOUT_MS}`,
    `--RaftPort=${PORTS.raft}`,
    `--ReplPort=${PORTS.repl}`,
    `--ApiPort=${PORTS.api}`,
  ];
}

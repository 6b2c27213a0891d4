import { type Clock, type ClusterId, LIMITS, type Logger, type NodeId, type NodeInfo } from "@dister/types";
import type { Self } from "../identity/self.ts";
import { addressKey, helloAddressOf } from "./peer-address.ts";

/** Time after which a silent node is forgotten, in milliseconds. It is longer than `SHARE_MS` and the interval between two hellos. */
const FORGET_MS = 30_000;
/** Shortest time between two reports to the other members, in milliseconds. */
const SHARE_MS = 10_000;
/** Maximum number of remembered nodes. */
const OTHER_NODES_MAX = 4 * LIMITS.membersMax;

/** Another cluster of the same group. */
export interface OtherCluster {
  readonly cluster: ClusterId;
  /** Known nodes of the cluster. */
  readonly nodes: readonly {
    readonly id: NodeId;
    readonly name: string;
    readonly host: string;
    readonly raftPort: number;
  }[];
}

interface Seen {
  readonly info: NodeInfo;
  readonly atMs: number;
  /** False if only another member has met the node. Such a node is not reported on, or it would never be forgotten. */
  readonly isMet: boolean;
}

/**
 * Other clusters of this node's group. Clusters are never merged: an operator must decide which one to keep. Each member that
 * meets another cluster tells the other members, so that the operator sees the problem at every node.
 */
export class OtherClusters {
  readonly #self: Self;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #share: (nodes: readonly NodeInfo[]) => void;
  /** By address, because a node that was reset answers at its old address with a new id. */
  readonly #nodes = new Map<string, Seen>();
  #sharedMs = Number.NEGATIVE_INFINITY;

  /** @param parts.share - sends nodes of other clusters to the members of this cluster, which pass them to {@link takeShared}. */
  constructor(parts: { self: Self; clock: Clock; logger: Logger; share?: (nodes: readonly NodeInfo[]) => void }) {
    this.#self = parts.self;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
    this.#share = parts.share ?? (() => {});
  }

  /** True if a node belongs to another cluster. */
  isOther({ id, cluster }: Pick<NodeInfo, "id" | "cluster">): boolean {
    const own = this.#self.cluster;
    return own !== "" && cluster !== "" && cluster !== own && id !== this.#self.id;
  }

  /** Records the node and returns true if it belongs to another cluster of the group. Otherwise, returns false. */
  take(info: NodeInfo): boolean {
    if (!this.isOther(info)) {
      this.#nodes.delete(addressKey(helloAddressOf(info)));
      return false;
    }
    const isNew = this.#record(info, true);
    const nowMs = this.#clock.nowMs();
    if (isNew || nowMs - this.#sharedMs >= SHARE_MS) {
      this.#sharedMs = nowMs;
      this.#share(this.#recent().flatMap((seen) => (seen.isMet ? [seen.info] : [])));
    }
    return true;
  }

  /** Records the nodes that another member has met. */
  takeShared(nodes: readonly NodeInfo[]): void {
    for (const info of nodes) if (this.isOther(info)) this.#record(info, false);
  }

  /** The nodes of other clusters that have answered recently. */
  get nodes(): NodeInfo[] {
    return this.#recent().map(({ info }) => info);
  }

  get all(): OtherCluster[] {
    // A node that has changed its address is listed once.
    const byId = new Map(this.nodes.map((info) => [info.id, info]));
    return Array.from(
      Map.groupBy(byId.values(), ({ cluster }) => cluster),
      ([cluster, nodes]) => ({
        cluster,
        nodes: nodes.map(({ id, name, ip, ports }) => ({ id, name, host: ip, raftPort: ports.raft })),
      }),
    );
  }

  /** Returns true if the node's cluster is new. */
  #record(info: NodeInfo, isMet: boolean): boolean {
    const { id, name, cluster } = info;
    const address = helloAddressOf(info);
    const key = addressKey(address);
    const isNew = this.nodes.every((known) => known.cluster !== cluster);
    if (this.#nodes.size >= OTHER_NODES_MAX && !this.#nodes.has(key)) return false;
    if (!isMet && this.#nodes.get(key)?.isMet) return false;
    this.#nodes.set(key, { info, atMs: this.#clock.nowMs(), isMet });
    if (isNew) {
      this.#logger.error(
        "found another cluster of this group: keep one, and run `dister node reset` on the nodes of the other",
        { cluster, node: id, name, ...address },
      );
    }
    return isNew;
  }

  #recent(): Seen[] {
    const oldestMs = this.#clock.nowMs() - FORGET_MS;
    for (const [key, { atMs }] of this.#nodes) if (atMs < oldestMs) this.#nodes.delete(key);
    return [...this.#nodes.values()];
  }
}

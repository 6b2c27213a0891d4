import type { Clock, ClusterId, Logger, NodeId, NodeInfo } from "@dister/types";
import type { Self } from "../identity/self.ts";
import { addressOf } from "./peer-address.ts";

/** Time after which a silent cluster is forgotten, in milliseconds. It is longer than the interval between two hellos. */
const FORGET_MS = 30_000;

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

/**
 * Other clusters of this node's group. Clusters are never merged: an operator must decide which one to keep, so each is
 * logged.
 */
export class OtherClusters {
  readonly #self: Self;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #nodes = new Map<NodeId, { readonly info: NodeInfo; readonly atMs: number }>();

  constructor(parts: { self: Self; clock: Clock; logger: Logger }) {
    this.#self = parts.self;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
  }

  /** True if a node belongs to another cluster. */
  isOther({ id, cluster }: Pick<NodeInfo, "id" | "cluster">): boolean {
    const own = this.#self.info().cluster;
    return own !== "" && cluster !== "" && cluster !== own && id !== this.#self.id;
  }

  /** Records the node and returns true if it belongs to another cluster of the group. Otherwise, returns false. */
  take(info: NodeInfo): boolean {
    if (!this.isOther(info)) {
      this.#nodes.delete(info.id);
      return false;
    }
    const isNew = this.all.every(({ cluster }) => cluster !== info.cluster);
    this.#nodes.set(info.id, { info, atMs: this.#clock.nowMs() });
    if (isNew) {
      const { id, name, cluster } = info;
      const { host, ports } = addressOf(info);
      this.#logger.error(
        "found another cluster of this group: keep one, and run `dister node reset` on the nodes of the other",
        { cluster, node: id, name, host, raftPort: ports.raft },
      );
    }
    return true;
  }

  get all(): OtherCluster[] {
    const oldestMs = this.#clock.nowMs() - FORGET_MS;
    const clusters = new Map<ClusterId, OtherCluster["nodes"][number][]>();
    for (const [id, { info, atMs }] of this.#nodes) {
      if (atMs < oldestMs) {
        this.#nodes.delete(id);
        continue;
      }
      const { host, ports } = addressOf(info);
      const nodes = clusters.get(info.cluster) ?? [];
      nodes.push({ id, name: info.name, host, raftPort: ports.raft });
      clusters.set(info.cluster, nodes);
    }
    return [...clusters].map(([cluster, nodes]) => ({ cluster, nodes }));
  }
}

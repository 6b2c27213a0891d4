import { bytesText } from "@dister/model";
import { type ClusterId, type ClusterProblem, writtenAddress } from "@dister/types";
import type { OtherCluster } from "../../cluster/discovery/other-clusters.ts";

/** The number of nodes that the description of another cluster names. */
const NODES_SHOWN = 5;

interface ClusterFacts {
  readonly others: readonly OtherCluster[];
  /** The memory of the state, and the limit beyond which keys can only be deleted. */
  readonly stateBytes: number;
  readonly stateBytesMax: number;
}

/** Returns what is wrong with a cluster although it may have a leader, each with what to do about it. */
export function clusterProblems({ others, stateBytes, stateBytesMax }: ClusterFacts): ClusterProblem[] {
  const problems = others.map(({ cluster, nodes }) => otherClusterProblem(cluster, nodes));
  if (stateBytes <= stateBytesMax) return problems;
  const title = `The state is full: it uses ${bytesText(stateBytes)}, and State.bytesMax allows ${bytesText(stateBytesMax)}`;
  const advice = "Keys can only be deleted. Delete some, or raise State.bytesMax on all servers.";
  return [...problems, { type: "stateFull", title, advice }];
}

export function otherClusterProblem(cluster: ClusterId, nodes: OtherCluster["nodes"]): ClusterProblem {
  const shown = nodes
    .slice(0, NODES_SHOWN)
    .map(({ name, host, raftPort }) => `${name} at ${writtenAddress(host, raftPort)}`);
  return {
    type: "otherCluster",
    title: `The group has a second cluster, ${cluster} (${shown.join(", ")})`,
    advice:
      "Clusters never merge. Choose one, save the keys of the other with `dister kv export`, and run `dister node reset` on its nodes. " +
      'See "Two clusters of one group" in docs/guides/members.md.',
  };
}

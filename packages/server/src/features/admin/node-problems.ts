// Describes what is wrong although a node may be ready. Each problem says what the operator should do.
import { bytesText } from "@dister/model";
import { type Member, type NodeInfo, type NodeProblem, ROLE, writtenAddress } from "@dister/types/internal";
import type { OtherCluster } from "../../cluster/discovery/other-clusters.ts";

/** The number of nodes that the description of another cluster names. */
const NODES_SHOWN = 5;

interface ClusterFacts {
  readonly others: readonly OtherCluster[];
  /** The members that are connected, including this node. */
  readonly connected: readonly Member[];
  /** The memory of the state, and the limit beyond which keys can only be deleted. */
  readonly stateBytes: number;
  readonly stateBytesMax: number;
}

interface MemberFacts {
  readonly self: Pick<NodeInfo, "id" | "role">;
  readonly members: readonly Member[];
  /** The entries of `Peers` at which no node is connected. */
  readonly silentPeers: readonly string[];
  /** Why the last scheduled backup has failed; undefined if it has not. */
  readonly backupFailure: string | undefined;
}

/** Returns the problems of the whole cluster, which client nodes report too. */
export function clusterProblems({ others, connected, stateBytes, stateBytesMax }: ClusterFacts): NodeProblem[] {
  const problems = [...others.map(otherClusterProblem), ...sameNameProblems(connected)];
  if (stateBytes <= stateBytesMax) return problems;
  const title = `The state is full: it uses ${bytesText(stateBytes)}, and State.bytesMax allows ${bytesText(stateBytesMax)}`;
  const advice = "Keys can only be deleted. Delete some, or raise State.bytesMax on all servers.";
  return [...problems, { type: "stateFull", title, advice }];
}

/** Returns the ways in which a member does not do what its configuration asks for. */
export function memberProblems({ self, members, silentPeers, backupFailure }: MemberFacts): NodeProblem[] {
  const problems: NodeProblem[] = [];
  if (members.length === 1 && silentPeers.length > 0) {
    const title = `This server is a cluster by itself, and ${silentPeers.join(", ")} in Peers does not answer`;
    const advice =
      "Start the other servers, or correct Peers. If this server should have joined a cluster, also run `dister node reset`.";
    problems.push({ type: "alone", title, advice });
  }
  if (self.role === ROLE.monitor && members.some(({ id, voter }) => id === self.id && voter)) {
    const title = "This node is configured as a monitor, but keeps its vote";
    problems.push({
      type: "role",
      title,
      advice: "The other servers would have no majority. Add a server, or set Role to server.",
    });
  }
  if (backupFailure !== undefined) {
    const title = `The scheduled backup of this node fails (${backupFailure})`;
    problems.push({ type: "backup", title, advice: "Check Backups.folder. The node tries again every minute." });
  }
  return problems;
}

function otherClusterProblem({ cluster, nodes }: OtherCluster): NodeProblem {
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

/** Nodes on one machine may share a name, because the default name is that of the machine. */
function sameNameProblems(members: readonly Member[]): NodeProblem[] {
  return [...Map.groupBy(members, ({ name }) => name.toLowerCase())].flatMap(([name, namesakes]): NodeProblem[] => {
    const hosts = [...new Set(namesakes.map(({ address }) => address.host))];
    if (hosts.length === 1) return [];
    const advice = "A drain or a replacement could hit the wrong one. Give each its own Name, and restart it.";
    return [{ type: "sameName", title: `The members at ${hosts.join(" and ")} are both named ${name}`, advice }];
  });
}

import type { BootstrapProposal } from "@dister/raft/internal/identity";
import type { ClusterId, NodeId, NodeInfo } from "@dister/types";
import type { InitialMemberState } from "../../peers/member-messages.ts";
import { addressKey, helloAddressOf } from "../discovery/peer-address.ts";

export type BootstrapStep =
  | { readonly do: "wait"; readonly reason: string }
  | { readonly do: "join"; readonly cluster: ClusterId }
  | { readonly do: "propose"; readonly initialMembers: readonly NodeId[] };

/** What a server without a cluster knows. */
export interface BootstrapFacts {
  readonly self: NodeInfo;
  /** Undefined if the operator has not set it. */
  readonly minNode: number | undefined;
  /** True if the server got its certificate from an existing cluster, so that no other initial members will come. */
  readonly isInvited?: boolean;
  readonly free: readonly NodeInfo[];
  readonly formed: readonly NodeInfo[];
  /** What the search for an existing cluster still waits for; null if it has ended. */
  readonly searching: string | null;
  /** Describes a configured peer that does not accept this node. That peer may belong to the cluster that this node should join. */
  readonly refusal: string | null;
  /** The entries of `Peers` that do not answer. */
  readonly silentPeers: readonly string[];
  /** A cluster that the server has met since its start. */
  readonly metCluster?: ClusterId | undefined;
  /** True if the server has `Scan`, but no `Peers`. */
  readonly onlyScans: boolean;
}

/**
 * Decides the next step of a server that has not accepted a proposal. Only the server with the lowest id proposes, so there is
 * normally one proposal. Because several are still possible, each initial member accepts only one proposal, and a proposal needs all its
 * initial members.
 */
export function decideBootstrap(parts: BootstrapFacts): BootstrapStep {
  const clusters = new Set(parts.formed.map((info) => info.cluster));
  if (clusters.size > 1) {
    return {
      do: "wait",
      reason: `found ${clusters.size} clusters of this group: keep one, and run \`dister node reset\` on the nodes of the others`,
    };
  }
  const [cluster] = clusters;
  if (cluster !== undefined) return { do: "join", cluster };
  const servers = [parts.self, ...parts.free];
  const reason = possibleCluster(parts) ?? tooFewServers(parts) ?? sharedAddress(servers);
  if (reason !== undefined) return { do: "wait", reason };
  const initialMembers = servers.map(({ id }) => id).sort();
  if (initialMembers[0] !== parts.self.id)
    return { do: "wait", reason: `waiting for ${initialMembers[0]} to propose the cluster` };
  return { do: "propose", initialMembers };
}

/**
 * Returns why a cluster may exist although the server has found none. Silence is not absence: a silent server may have the only
 * data. Only an explicit `MinNode` allows a new cluster without it, and only to a server that has never met a cluster.
 */
export function possibleCluster(facts: BootstrapFacts): string | undefined {
  const { refusal, searching, minNode, isInvited, silentPeers, onlyScans, metCluster } = facts;
  const unfinished = refusal ?? searching;
  if (unfinished !== null) return unfinished;
  // `dister init` starts the first server with a `MinNode` of 1.
  if (isInvited && minNode !== 1) {
    return "no server of its cluster has answered yet: check that the servers in Peers are running and reachable";
  }
  if (metCluster !== undefined) {
    return `cluster ${metCluster} has answered, but is not connected: start, recover, or restore one of its servers, and check that its Ports.repl is reachable. To give it up for a new cluster, restart this node`;
  }
  if (minNode !== undefined) return undefined;
  const forNewCluster = 'For a new cluster, set MinNode to the number of its servers, such as "MinNode": 3';
  if (onlyScans) return `the scan has found no cluster to join. If you have one, start its servers. ${forNewCluster}`;
  if (silentPeers.length === 0) return undefined;
  return `no answer from ${silentPeers.join(", ")} in Peers, which may have the data of a cluster: start every server in Peers. ${forNewCluster}`;
}

function tooFewServers({ minNode, free }: BootstrapFacts): string | undefined {
  const advice = "start the other servers, and list a running one in Peers";
  if (minNode === undefined) {
    return free.length > 0 ? undefined : `found no other server: ${advice}. For a new cluster of one, set "MinNode": 1`;
  }
  if (free.length + 1 >= minNode) return undefined;
  return `found ${free.length} of the ${minNode - 1} other servers that MinNode requires: ${advice}`;
}

/** Describes servers that claim the same address, as happens when a configuration is copied with its `Ip`. */
function sharedAddress(servers: readonly NodeInfo[]): string | undefined {
  const byAddress = Map.groupBy(servers, (info) => addressKey(helloAddressOf(info)));
  const [address, same] = [...byAddress].find(([, nodes]) => nodes.length > 1) ?? [];
  if (same === undefined) return undefined;
  const names = same.map(({ id, name }) => `${name} (${id})`).join(" and ");
  return `the servers ${names} have the same address, ${address}: give each its own Ip, and restart it`;
}

/** Initial members that have not accepted yet and what to do about them, as text for operators. */
export function missingInitialMembers(
  proposal: BootstrapProposal,
  states: ReadonlyMap<NodeId, InitialMemberState>,
): string {
  const missing = proposal.membership.members.filter(({ id }) => states.get(id)?.accepted !== proposal.clusterId);
  const names = missing.map(({ id, name, address }) => `${name} (${id}, at ${address.host}:${address.ports.raft})`);
  return (
    `waiting for the initial member ${names.join(" and ")} to accept cluster ${proposal.clusterId}: restart it or, if it is lost, ` +
    "run `dister node reset` on every waiting initial member"
  );
}

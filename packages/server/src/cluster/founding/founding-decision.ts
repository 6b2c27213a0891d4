import type { FoundingProposal } from "@dister/raft/internal/identity";
import type { ClusterId, NodeId, NodeInfo } from "@dister/types/internal";
import type { FounderState } from "../../peers/member-messages.ts";
import { addressKey, helloAddressOf } from "../discovery/peer-address.ts";

export type FoundingStep =
  | { readonly do: "wait"; readonly reason: string }
  | { readonly do: "join"; readonly cluster: ClusterId }
  | { readonly do: "propose"; readonly founders: readonly NodeId[] };

/**
 * Decides the next step of a server that has not accepted a proposal. Only the server with the lowest id proposes, so there is
 * normally one proposal. Because several are still possible, each founder accepts only one proposal, and a proposal needs all its
 * founders.
 */
export function decideFounding(parts: {
  self: NodeInfo;
  minNode: number;
  /** True if the server got its certificate from an existing cluster, so that no other founders will come. */
  isInvited?: boolean;
  free: readonly NodeInfo[];
  formed: readonly NodeInfo[];
  /** What the search for an existing cluster still waits for; null if it has ended. */
  searching: string | null;
  /** Describes a configured peer that does not accept this node. That peer may belong to the cluster that this node should join. */
  refusal: string | null;
}): FoundingStep {
  const clusters = new Set(parts.formed.map((info) => info.cluster));
  if (clusters.size > 1) {
    return {
      do: "wait",
      reason: `found ${clusters.size} clusters of this group: keep one, and run \`dister node reset\` on the nodes of the others`,
    };
  }
  const [cluster] = clusters;
  if (cluster !== undefined) return { do: "join", cluster };
  const unfinished = parts.refusal ?? parts.searching;
  if (unfinished !== null) return { do: "wait", reason: unfinished };
  const founders = [parts.self, ...parts.free].map(({ id }) => id).sort();
  if (founders.length < parts.minNode) {
    if (parts.isInvited) {
      const reason =
        "no server of its cluster has answered yet: check that the servers in Peers are running and reachable";
      return { do: "wait", reason };
    }
    const found = founders.length - 1;
    const reason = `found ${found} of the ${parts.minNode - 1} other servers that MinNode requires: start the other servers, and list a running one in Peers`;
    return { do: "wait", reason };
  }
  const reason = sharedAddress([parts.self, ...parts.free]);
  if (reason !== undefined) return { do: "wait", reason };
  if (founders[0] !== parts.self.id) return { do: "wait", reason: `waiting for ${founders[0]} to propose the cluster` };
  return { do: "propose", founders };
}

/** Describes servers that claim the same address, as happens when a configuration is copied with its `Ip`. */
function sharedAddress(servers: readonly NodeInfo[]): string | undefined {
  const byAddress = Map.groupBy(servers, (info) => addressKey(helloAddressOf(info)));
  const [address, same] = [...byAddress].find(([, nodes]) => nodes.length > 1) ?? [];
  if (same === undefined) return undefined;
  const names = same.map(({ id, name }) => `${name} (${id})`).join(" and ");
  return `the servers ${names} have the same address, ${address}: give each its own Ip, and restart it`;
}

/** Founders that have not accepted yet and what to do about them, as text for operators. */
export function missingFounders(proposal: FoundingProposal, states: ReadonlyMap<NodeId, FounderState>): string {
  const missing = proposal.membership.members.filter(({ id }) => states.get(id)?.accepted !== proposal.clusterId);
  const names = missing.map(({ id, name, address }) => `${name} (${id}, at ${address.host}:${address.ports.raft})`);
  return (
    `waiting for the founder ${names.join(" and ")} to accept cluster ${proposal.clusterId}: restart it or, if it is lost, ` +
    "run `dister node reset` on every waiting founder"
  );
}

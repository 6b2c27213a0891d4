import { DisterError } from "@dister/types";
import type { Members, NodeView } from "../../api/api-node.ts";
import type { Discovery } from "../../cluster/discovery/discovery.ts";
import type { OtherClusters } from "../../cluster/discovery/other-clusters.ts";
import type { HelloAddress } from "../../cluster/discovery/peer-address.ts";
import { type MembersReportParts, membersReport } from "./members-report.ts";

interface MemberListParts extends MembersReportParts {
  readonly discovery: Discovery;
  readonly otherClusters: OtherClusters;
}

/** The members of the cluster, for the API. */
export class MemberList implements Members {
  readonly #parts: MemberListParts;

  constructor(parts: MemberListParts) {
    this.#parts = parts;
  }

  list(): Promise<readonly NodeView[]> {
    return membersReport(this.#parts);
  }

  async add(addresses: readonly HelloAddress[]): Promise<void> {
    const { otherClusters, discovery, identity } = this.#parts;
    for (const info of await Promise.all(addresses.map((address) => discovery.hello(address)))) {
      if (!otherClusters.isOther(info)) continue;
      const { clusterId } = identity.current;
      const reason =
        `${info.name} (${info.id}) belongs to cluster ${info.cluster} of this group, this node to ${clusterId}: ` +
        "run `dister node reset` there first";
      throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
    }
  }

  remove(names: readonly string[]): Promise<void> {
    return this.#parts.peers.atLeader("members.remove", names);
  }
}

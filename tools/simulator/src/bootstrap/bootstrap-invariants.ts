import type { BootstrapProposal } from "@dister/raft/internal/identity";
import type { NodeId } from "@dister/types";
import type { BootstrapNode } from "./bootstrap-node.ts";

/** Texts that describe what an operator can do for a node that waits. */
const INSTRUCTION =
  /start the other servers, and list a running one in Peers|restart it or, if it is lost|dister node reset/;

/** Invariants of the bootstrap, which are checked after every step. */
export class BootstrapInvariants {
  readonly #nodes: readonly BootstrapNode[];
  /** All accepted proposals, by cluster id. */
  readonly #proposals = new Map<string, BootstrapProposal>();
  readonly #accepted = new Map<NodeId, string>();
  readonly #belongsTo = new Map<NodeId, string>();
  readonly #bootstrapped = new Map<string, readonly NodeId[]>();

  constructor(nodes: readonly BootstrapNode[]) {
    this.#nodes = nodes;
  }

  /** Initial members by cluster id. */
  get bootstrapped(): ReadonlyMap<string, readonly NodeId[]> {
    return this.#bootstrapped;
  }

  /** @throws Error if an invariant is violated. */
  check(): void {
    for (const { process } of this.#nodes) {
      if (process === null) continue;
      const { nodeId, accepted, clusterId } = process.identity.current;
      if (accepted !== null) this.#proposals.set(accepted.clusterId, accepted);
      this.#assertPermanent("accepted", this.#accepted, nodeId, accepted?.clusterId ?? "");
      this.#assertPermanent("belongs to", this.#belongsTo, nodeId, clusterId);
      if (clusterId !== "" && !this.#bootstrapped.has(clusterId)) this.#checkBootstrap(clusterId);
    }
  }

  /** An accepted proposal and a membership never change, not even by a crash. */
  #assertPermanent(action: string, values: Map<NodeId, string>, node: NodeId, value: string): void {
    const previous = values.get(node) ?? "";
    if (previous !== "" && value !== previous)
      throw new Error(`${node} ${action} ${value || "no cluster"}, but ${previous} before`);
    values.set(node, value);
  }

  /** A cluster only exists if all of its initial members have accepted it, and no node bootstraps two clusters. */
  #checkBootstrap(cluster: string): void {
    const initialMembers = this.#proposals.get(cluster)?.membership.members.map(({ id }) => id);
    if (initialMembers === undefined) throw new Error(`cluster ${cluster} exists without a proposal`);
    const missing = initialMembers.filter((id) => this.#accepted.get(id) !== cluster);
    if (missing.length > 0) throw new Error(`cluster ${cluster} exists, but ${missing.join(", ")} did not accept it`);
    for (const [other, otherInitialMembers] of this.#bootstrapped) {
      const shared = initialMembers.filter((id) => otherInitialMembers.includes(id));
      if (shared.length > 0) throw new Error(`${shared.join(", ")} bootstrapped both ${cluster} and ${other}`);
    }
    this.#bootstrapped.set(cluster, initialMembers);
  }

  /** At the end of a run, every node without a cluster reports what the operator can do. */
  checkEnd(): void {
    for (const { number, process } of this.#nodes) {
      if (process === null || process.identity.current.clusterId !== "") continue;
      if (!INSTRUCTION.test(process.waitingFor))
        throw new Error(`n${number} waits without an instruction: ${process.waitingFor}`);
    }
  }
}

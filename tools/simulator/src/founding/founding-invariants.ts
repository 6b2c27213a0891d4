import type { FoundingProposal } from "@dister/raft/internal/identity";
import type { NodeId } from "@dister/types/internal";
import type { FoundingNode } from "./founding-node.ts";

/** Texts that describe what an operator can do for a node that waits. */
const INSTRUCTION =
  /start the other servers, and list a running one in Peers|restart it or, if it is lost|dister node reset/;

/** Invariants of founding, which are checked after every step. */
export class FoundingInvariants {
  readonly #nodes: readonly FoundingNode[];
  /** All accepted proposals, by cluster id. */
  readonly #proposals = new Map<string, FoundingProposal>();
  readonly #accepted = new Map<NodeId, string>();
  readonly #belongsTo = new Map<NodeId, string>();
  readonly #founded = new Map<string, readonly NodeId[]>();

  constructor(nodes: readonly FoundingNode[]) {
    this.#nodes = nodes;
  }

  /** Founders by cluster id. */
  get founded(): ReadonlyMap<string, readonly NodeId[]> {
    return this.#founded;
  }

  /** @throws Error if an invariant is violated. */
  check(): void {
    for (const { process } of this.#nodes) {
      if (process === null) continue;
      const { nodeId, accepted, clusterId } = process.identity.current;
      if (accepted !== null) this.#proposals.set(accepted.clusterId, accepted);
      this.#assertPermanent("accepted", this.#accepted, nodeId, accepted?.clusterId ?? "");
      this.#assertPermanent("belongs to", this.#belongsTo, nodeId, clusterId);
      if (clusterId !== "" && !this.#founded.has(clusterId)) this.#checkFounding(clusterId);
    }
  }

  /** An accepted proposal and a membership never change, not even by a crash. */
  #assertPermanent(action: string, values: Map<NodeId, string>, node: NodeId, value: string): void {
    const previous = values.get(node) ?? "";
    if (previous !== "" && value !== previous)
      throw new Error(`${node} ${action} ${value || "no cluster"}, but ${previous} before`);
    values.set(node, value);
  }

  /** A cluster only exists if all of its founders have accepted it, and no node founds two clusters. */
  #checkFounding(cluster: string): void {
    const founders = this.#proposals.get(cluster)?.membership.members.map(({ id }) => id);
    if (founders === undefined) throw new Error(`cluster ${cluster} exists without a proposal`);
    const missing = founders.filter((id) => this.#accepted.get(id) !== cluster);
    if (missing.length > 0) throw new Error(`cluster ${cluster} exists, but ${missing.join(", ")} did not accept it`);
    for (const [other, otherFounders] of this.#founded) {
      const shared = founders.filter((id) => otherFounders.includes(id));
      if (shared.length > 0) throw new Error(`${shared.join(", ")} founded both ${cluster} and ${other}`);
    }
    this.#founded.set(cluster, founders);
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

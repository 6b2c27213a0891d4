import { type Finding, isDisterError, type Member, type NodeProblem } from "@dister/types/internal";
import type { Self } from "../../cluster/identity/self.ts";
import type { HostStats } from "../../metrics/host-stats.ts";
import type { Peers } from "../../peers/peers.ts";
import { type ClusterFacts, clusterProblems } from "./cluster-problems.ts";
import { diskProblems } from "./node-problems.ts";
import { problemList, problemsOf } from "./problem-list.ts";

interface CollectorParts {
  readonly self: Pick<Self, "id" | "info">;
  readonly peers: Peers;
  readonly host: HostStats | undefined;
  readonly own: () => readonly Finding[];
  /** The problems that client nodes have sent to this member. */
  readonly ofClients: () => readonly NodeProblem[];
  readonly facts: () => ClusterFacts;
}

/**
 * Collects the list of problems whenever someone asks a member for it, so nothing is stored or can be outdated. The member asks
 * the leader, and the leader asks each connected member for its own problems and those of its client nodes. A member that gets no
 * answer from a leader asks the other members itself.
 */
export class ProblemCollector {
  readonly #parts: CollectorParts;

  constructor(parts: CollectorParts) {
    this.#parts = parts;
  }

  /** The problems that this member knows without asking other nodes or its disk. */
  get known(): NodeProblem[] {
    return problemList([...problemsOf(clusterProblems(this.#parts.facts())), ...this.#local()]);
  }

  /** Returns the whole list. This member adds its own problems, because the leader may be unable to reach it. */
  async list(): Promise<NodeProblem[]> {
    const collected = await this.#parts.peers.atLeader("cluster.problems", null).catch(() => this.collect());
    return problemList([...collected, ...this.#local()]);
  }

  /** Handles `cluster.problems`. */
  async collect(): Promise<NodeProblem[]> {
    const facts = this.#parts.facts();
    const ofCluster = problemsOf(clusterProblems(facts));
    const others = facts.members.filter(({ id }) => id !== this.#parts.self.id && facts.isUp(id));
    const reports = await Promise.all([this.report(), ...others.map((member) => this.#reportOf(member))]);
    return problemList([...ofCluster, ...reports.flat()]);
  }

  /** Handles `node.problems`. */
  async report(): Promise<NodeProblem[]> {
    const { host, self } = this.#parts;
    const ofDisk = await host?.disk().then(diskProblems, () => []);
    return problemList([...problemsOf(ofDisk ?? [], self.info().name), ...this.#local()]);
  }

  #local(): NodeProblem[] {
    const { own, self, ofClients } = this.#parts;
    return [...problemsOf(own(), self.info().name), ...ofClients()];
  }

  async #reportOf({ id, name, address }: Member): Promise<readonly NodeProblem[]> {
    try {
      return await this.#parts.peers.call(id, "node.problems", null);
    } catch (error) {
      // Any other error does not show that the member is slow.
      if (!isDisterError(error, "DISTER_ERR_TIMEOUT") && !isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE"))
        return [];
      const title = `The member is connected, but does not answer in time on port ${address.ports.repl}`;
      return problemsOf([{ type: "memberSlow", title, advice: "Check its load, its disk, and its firewall." }], name);
    }
  }
}

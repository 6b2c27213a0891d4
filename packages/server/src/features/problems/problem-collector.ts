import { type Clock, isDisterError, type Member, type NodeProblem } from "@dister/types";
import type { Finding } from "@dister/types/internal";
import type { Self } from "../../cluster/identity/self.ts";
import { Paced } from "../../dispatch/paced.ts";
import type { HostStats } from "../../metrics/host-stats.ts";
import type { Peers } from "../../peers/peers.ts";
import { joinedByType, withUncounted } from "./client-problems.ts";
import { type ClusterFacts, clusterProblems } from "./cluster-problems.ts";
import { diskProblems } from "./node-problems.ts";
import { problemList, problemsOf } from "./problem-list.ts";

interface CollectorParts {
  readonly self: Pick<Self, "id" | "info">;
  readonly peers: Peers;
  readonly host: HostStats | undefined;
  readonly clock: Clock;
  readonly members: () => readonly Member[];
  readonly isUp: ClusterFacts["isUp"];
  readonly own: () => readonly Finding[];
  /** The problems that client nodes have sent to this member. */
  readonly ofClients: () => readonly NodeProblem[];
  readonly facts: () => ClusterFacts;
}

/**
 * Collects the list of problems whenever someone asks a member for it, so nothing is stored or can be outdated. The member asks
 * the leader, and the leader asks each connected member for its own problems and those of its client nodes. A member that gets no
 * answer from a leader asks the other members itself.
 *
 * Each scrape of any node asks for the list, so the steps whose cost grows with the number of machines are paced.
 */
export class ProblemCollector {
  readonly #parts: CollectorParts;
  readonly #ofCluster: Paced<readonly NodeProblem[]>;
  readonly #ofClients: Paced<readonly NodeProblem[]>;

  constructor(parts: CollectorParts) {
    this.#parts = parts;
    this.#ofCluster = new Paced(parts.clock, () => problemsOf(clusterProblems(parts.facts())));
    this.#ofClients = new Paced(parts.clock, () => joinedByType(parts.ofClients()));
  }

  /** The problems that this member knows without asking other nodes or its disk. */
  get known(): NodeProblem[] {
    const { facts, ofClients } = this.#parts;
    return problemList([...problemsOf(clusterProblems(facts())), ...this.#own(), ...joinedByType(ofClients())]);
  }

  /** Returns the whole list. This member adds its own problems, because the leader may be unable to reach it. */
  async list(): Promise<NodeProblem[]> {
    const [collected, ofClients] = await Promise.all([
      this.#parts.peers.atLeader("cluster.problems", null).catch(() => this.collect()),
      this.#ofClients.next(),
    ]);
    return problemList(withUncounted([...collected, ...this.#own()], ofClients));
  }

  /** Handles `cluster.problems`. */
  async collect(): Promise<NodeProblem[]> {
    const { self, isUp } = this.#parts;
    const members = this.#parts.members();
    const others = members.filter(({ id }) => id !== self.id && isUp(id));
    const [ofCluster, ...reports] = await Promise.all([
      this.#ofCluster.next(),
      this.report(),
      ...others.map((member) => this.#reportOf(member)),
    ]);
    // The problem of a member must not vanish among those of the client nodes.
    const memberNames = new Set([self.info().name, ...members.map(({ name }) => name)]);
    const { ofMembers = [], ofClients = [] } = Object.groupBy(reports.flat(), ({ node = "" }) =>
      memberNames.has(node) ? "ofMembers" : "ofClients",
    );
    return problemList([...ofCluster, ...ofMembers, ...joinedByType(ofClients)]);
  }

  /** Handles `node.problems`. */
  async report(): Promise<NodeProblem[]> {
    const { host, self } = this.#parts;
    const [ofDisk, ofClients] = await Promise.all([host?.disk().then(diskProblems, () => []), this.#ofClients.next()]);
    return problemList([...problemsOf(ofDisk ?? [], self.info().name), ...this.#own(), ...ofClients]);
  }

  #own(): NodeProblem[] {
    const { own, self } = this.#parts;
    return problemsOf(own(), self.info().name);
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

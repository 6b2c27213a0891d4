import { ELECTION_TIMEOUT_MS } from "../check/progress.ts";
import type { Cluster } from "../cluster.ts";
import type { ClusterNode } from "../cluster-node.ts";
import { keepFault, type Nemesis, type NemesisContext } from "./nemesis.ts";

/** Long enough for the state of the node to become too old for an unmarked answer. */
const FAULT_MS_MIN = 4 * ELECTION_TIMEOUT_MS;
const FAULT_MS_MAX = 6 * ELECTION_TIMEOUT_MS;

/** Ends a fault; returns false if it has had no effect. */
type Undo = () => boolean | Promise<boolean>;

/** A fault with which a node keeps running and responds to some messages. */
interface HalfWorkingFault<V extends string> extends Omit<Nemesis, "act"> {
  readonly variants: readonly V[];
  /** Returns undefined if the fault is impossible at the moment. */
  inject(context: NemesisContext, node: ClusterNode, variant: V): Undo | undefined | Promise<Undo | undefined>;
}

/** Nodes of each cluster that have such a fault. They are a minority, so that the other nodes have to commit. */
const affected = new WeakMap<Cluster, Set<ClusterNode>>();

/** A nemesis that applies every variant of a fault to the leader and to a follower before it repeats one. */
export function halfWorking<V extends string>(fault: HalfWorkingFault<V>): Nemesis {
  const cases = (["leader", "follower"] as const).flatMap((role) =>
    fault.variants.map((variant) => ({ role, variant })),
  );
  const decks = new WeakMap<Cluster, typeof cases>();
  return {
    name: fault.name,
    unavailable: (cluster) => (cluster.minority === 0 ? "it needs three nodes" : fault.unavailable(cluster)),

    async act(context: NemesisContext): Promise<string | undefined> {
      const { cluster, chance, signal } = context;
      const deck = decks.get(cluster) ?? [];
      if (deck.length === 0) deck.push(...chance.some(cases, cases.length));
      decks.set(cluster, deck);
      const { role, variant } = deck[0]!;
      const nodes = affected.get(cluster) ?? new Set();
      affected.set(cluster, nodes);
      if (nodes.size >= cluster.minority) return undefined;
      const leader = await cluster.leader();
      const free = cluster.nodes.filter(({ daemon, isClaimed }) => daemon !== undefined && !isClaimed);
      const [node] = chance.some(
        free.filter((one) => (one === leader) === (role === "leader")),
        1,
      );
      if (node === undefined || nodes.size >= cluster.minority || !node.claim()) return undefined;
      nodes.add(node);
      try {
        const undo = await fault.inject(context, node, variant);
        if (undo === undefined) return undefined;
        await keepFault(context, chance.integer(FAULT_MS_MIN, FAULT_MS_MAX));
        // A fault that the end of the phase has shortened is repeated.
        if (!(await undo()) || signal.aborted) return undefined;
        deck.shift();
        return `${role} ${variant}`;
      } finally {
        nodes.delete(node);
        node.release();
      }
    },
  };
}

import { between } from "../network/link.ts";
import { needsLinux } from "./needs-linux.ts";
import { keepFault, type Nemesis, type NemesisContext } from "./nemesis.ts";

/** Separates two halves of the cluster, while one node stays connected to both. */
export const bridge: Nemesis = {
  name: "bridge",
  unavailable: (cluster) => needsLinux() ?? (cluster.size < 3 ? "it needs three nodes" : undefined),

  async act(context: NemesisContext): Promise<string | undefined> {
    const { cluster, chance } = context;
    const [, ...others] = chance.some(
      cluster.nodes.map(({ position }) => position),
      cluster.size,
    );
    const half = Math.ceil(others.length / 2);
    const undo = cluster.links.add(between(others.slice(0, half), others.slice(half)), { cut: true });
    await keepFault(context, chance.magnitude(300, 10_000));
    undo();
    return "one node connected to both halves";
  },
};

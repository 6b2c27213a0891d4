import { between, type Direction } from "../network/link.ts";
import { needsLinux } from "./needs-linux.ts";
import { drawNodes, keepFault, type Nemesis, type NemesisContext } from "./nemesis.ts";

const SHAPES = ["leader isolated", "leader isolated", "halves", "one node isolated", "all nodes isolated"] as const;

/** Cuts both directions between two groups, or between all nodes. Pending bytes pass when the links heal. */
export const partition: Nemesis = {
  name: "partition",
  unavailable: needsLinux,

  async act(context: NemesisContext): Promise<string | undefined> {
    const { cluster, chance } = context;
    const shape = chance.one(SHAPES);
    const undo = cluster.links.add(await cutFor(context, shape), { cut: true });
    await keepFault(context, chance.magnitude(200, 10_000));
    undo();
    return shape;
  },
};

async function cutFor(context: NemesisContext, shape: (typeof SHAPES)[number]): Promise<Direction[]> {
  const { cluster, chance } = context;
  const all = cluster.nodes.map(({ position }) => position);
  if (shape === "all nodes isolated") return between(all, all).filter(({ from, to }) => from !== to);
  const isolated =
    shape === "halves"
      ? chance.some(all, Math.max(1, cluster.minority))
      : (await drawNodes(context, shape === "leader isolated" ? "leader" : "one", () => true)).map(
          (node) => node.position,
        );
  return between(
    isolated,
    all.filter((position) => !isolated.includes(position)),
  );
}

import { drawNodes, type FaultScope, keepFault, type Nemesis, type NemesisContext } from "./nemesis.ts";

const TARGETS: readonly FaultScope[] = ["one", "leader", "leader", "minority", "majority", "all"];

/** Kills nodes with SIGKILL and restarts them later. */
export const kill: Nemesis = {
  name: "kill",
  unavailable: () => undefined,

  async act(context: NemesisContext): Promise<string | undefined> {
    const { chance } = context;
    const target = chance.one(TARGETS);
    const drawn = await drawNodes(context, target, (node) => node.daemon !== undefined && !node.isClaimed);
    const nodes = drawn.filter((node) => node.claim());
    if (nodes.length === 0) return undefined;
    try {
      await Promise.all(nodes.map((node) => node.end("SIGKILL")));
      const delays = nodes.map(() => chance.magnitude(50, 5_000));
      await Promise.all(
        nodes.map(async (node, i) => {
          await keepFault(context, delays[i]!);
          node.start();
        }),
      );
    } finally {
      for (const node of nodes) node.release();
    }
    return target;
  },
};

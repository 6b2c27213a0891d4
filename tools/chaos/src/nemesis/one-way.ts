import type { Direction } from "../network/link.ts";
import { needsLinux } from "./needs-linux.ts";
import { drawNodes, keepFault, type Nemesis, type NemesisContext } from "./nemesis.ts";

/** Cuts one direction only: a node can send, but not receive, or the reverse. */
export const oneWay: Nemesis = {
  name: "one-way",
  unavailable: needsLinux,

  async act(context: NemesisContext): Promise<string | undefined> {
    const { cluster, chance } = context;
    const target = chance.is(0.6) ? "leader" : "one";
    const [node] = await drawNodes(context, target, () => true);
    const canSend = chance.is(0.5);
    const others = cluster.nodes.filter((other) => other !== node).map(({ position }) => position);
    const towards = chance.is(0.5) ? others : chance.some(others, 1);
    const directions = towards.map(
      (other): Direction => (canSend ? { from: other, to: node!.position } : { from: node!.position, to: other }),
    );
    const undo = cluster.links.add(directions, { cut: true });
    await keepFault(context, chance.magnitude(200, 10_000));
    undo();
    return `${target} ${canSend ? "cannot receive" : "cannot send"}`;
  },
};

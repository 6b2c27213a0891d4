import { drawNodes, type FaultScope, keepFault, type Nemesis, type NemesisContext } from "./nemesis.ts";

const TARGETS: readonly FaultScope[] = ["leader", "leader", "leader", "one", "minority", "majority", "all"];
const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 15_000;

/** Pauses processes with SIGSTOP for 0.05 to 15 seconds, as if the machine did not schedule them. */
export const pause: Nemesis = {
  name: "pause",
  unavailable: () => undefined,

  async act(context: NemesisContext): Promise<string | undefined> {
    const { chance } = context;
    const target = chance.one(TARGETS);
    const nodes = await drawNodes(context, target, (node) => node.daemon !== undefined);
    const daemons = nodes.flatMap(({ daemon }) => daemon ?? []);
    if (daemons.length === 0) return undefined;
    for (const daemon of daemons) daemon.signal("SIGSTOP");
    await keepFault(context, chance.magnitude(PAUSE_MS_MIN, PAUSE_MS_MAX));
    for (const daemon of daemons) daemon.signal("SIGCONT");
    return target;
  },
};

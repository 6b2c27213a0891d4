import { sleep } from "@dister/model";
import { systemClock } from "@dister/types/system";
import { drawNodes, type Nemesis, type NemesisContext, type Target } from "./nemesis.ts";

const TARGETS: readonly Target[] = ["leader", "leader", "leader", "one", "minority", "majority", "all"];
const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 15_000;

/** Pauses processes with SIGSTOP for 0.05 to 15 seconds, as if the machine did not schedule them. */
export const pause: Nemesis = {
  name: "pause",
  unavailable: () => undefined,

  async act(context: NemesisContext): Promise<string | undefined> {
    const { chance, signal } = context;
    const target = chance.one(TARGETS);
    const nodes = await drawNodes(context, target, (node) => node.daemon !== undefined);
    const daemons = nodes.flatMap(({ daemon }) => daemon ?? []);
    if (daemons.length === 0) return undefined;
    for (const daemon of daemons) daemon.signal("SIGSTOP");
    await sleep(systemClock, chance.magnitude(PAUSE_MS_MIN, PAUSE_MS_MAX), signal);
    for (const daemon of daemons) daemon.signal("SIGCONT");
    return target;
  },
};

import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import { drawNodes, type Nemesis, type NemesisContext } from "./nemesis.ts";

const SECOND_MS = 1_000;
const YEAR_MS = 365 * 24 * 3_600 * SECOND_MS;

/** Sets the wall clock of nodes wrong by a second to a year, and right again: leases and request ids must not depend on it. */
export const wrongClock: Nemesis = {
  name: "wrong-clock",
  unavailable: () => undefined,

  async act(context: NemesisContext): Promise<string | undefined> {
    const { chance, signal } = context;
    const target = chance.one(["leader", "leader", "one", "all"] as const);
    const nodes = await drawNodes(context, target, ({ daemon }) => daemon !== undefined);
    const isAhead = chance.is(0.5);
    for (const node of nodes) node.setClockOffset((isAhead ? 1 : -1) * chance.magnitude(SECOND_MS, YEAR_MS));
    await sleep(systemClock, chance.magnitude(500, 8_000), signal);
    for (const node of nodes) node.setClockOffset(0);
    return `${target} ${isAhead ? "ahead" : "behind"}`;
  },
};

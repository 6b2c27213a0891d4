import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import { between } from "../network/link.ts";
import { needsLinux } from "./needs-linux.ts";
import type { Nemesis, NemesisContext } from "./nemesis.ts";

/** Resets connections and interrupts links briefly for a few seconds. */
export const flakyLinks: Nemesis = {
  name: "flaky-links",
  unavailable: needsLinux,

  async act({ cluster, chance, signal }: NemesisContext): Promise<string | undefined> {
    const all = cluster.nodes.map(({ position }) => position);
    const every = between(all, all).filter(({ from, to }) => from < to);
    const endMs = performance.now() + chance.integer(1_500, 6_000);
    let resets = 0;
    while (performance.now() < endMs && !signal.aborted) {
      const { from, to } = chance.one(every);
      if (chance.is(0.5)) resets += cluster.network.reset(between([from], [to]));
      else {
        const undo = cluster.links.add(between([from], [to]), { cut: true });
        await sleep(systemClock, chance.magnitude(20, 800), signal);
        undo();
      }
      await sleep(systemClock, chance.magnitude(20, 400), signal);
    }
    return resets === 0 ? "interruptions" : "interruptions and resets";
  },
};

import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Nemesis, NemesisContext } from "./nemesis.ts";

/** Stops and restarts every node in turn. */
export const rollingRestart: Nemesis = {
  name: "rolling-restart",
  unavailable: () => undefined,

  async act({ cluster, chance, signal }: NemesisContext): Promise<string | undefined> {
    let count = 0;
    for (const node of chance.some(cluster.nodes, cluster.size)) {
      if (signal.aborted) break;
      if (node.daemon === undefined || !node.claim()) continue;
      try {
        await node.end("SIGTERM");
        await sleep(systemClock, chance.magnitude(20, 500), signal);
        node.start();
        count++;
      } finally {
        node.release();
      }
      await sleep(systemClock, chance.magnitude(200, 1_500), signal);
    }
    return count === 0 ? undefined : "all nodes in turn";
  },
};

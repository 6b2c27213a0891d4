import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { FaultMonitor } from "./fault-monitor.ts";
import { Links } from "./network/link.ts";
import { PORTS } from "./network/peer-network.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

describe("FaultMonitor", () => {
  it.each(["nothing", "starting", "paused", "claimed", "a blocked port", "no CPU"])(
    "the only majority is sound only without a fault: %s",
    async (fault) => {
      const takeStarvedMs = (): number => (fault === "no CPU" ? 25 : 0);
      const nodes = [
        { position: 0, daemon: { isPaused: fault === "paused", takeStarvedMs }, isClaimed: fault === "claimed" },
        { position: 1, daemon: { isPaused: false, takeStarvedMs }, isClaimed: false },
        { position: 2, daemon: undefined, isClaimed: false },
      ];
      const links = new Links();
      if (fault === "a blocked port") links.add([{ from: 0, to: 1 }], { cut: true, port: PORTS.repl });
      const monitor = new FaultMonitor({ nodes, links, canVote: () => Promise.resolve(fault !== "starting") });
      await vi.advanceTimersByTimeAsync(3_000);
      monitor.stop();
      expect(monitor.progress.end()).toHaveLength(fault === "nothing" ? 1 : 0);
    },
  );
});

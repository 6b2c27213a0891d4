import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { FaultMonitor } from "./fault-monitor.ts";
import { between, type LinkFault, Links } from "./network/link.ts";
import { PORTS } from "./network/peer-network.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Three nodes, of which the last is down: the other two are the only majority. */
function monitored({ isProxy = true, canVote = true } = {}) {
  const node = { position: 0, daemon: { isPaused: false }, isClaimed: false };
  const nodes = [
    node,
    { position: 1, daemon: { isPaused: false }, isClaimed: false },
    { position: 2, daemon: undefined, isClaimed: false },
  ];
  const links = new Links();
  const monitor = new FaultMonitor({ nodes, links, network: { isProxy }, canVote: () => Promise.resolve(canVote) });
  /** The longest delay of a delivery to the first node within the next seconds, in whole seconds. */
  const delayWithin = async (seconds: number): Promise<number> => {
    const known = monitor.deliveries.length;
    await vi.advanceTimersByTimeAsync(seconds * 1_000);
    const delays = monitor.deliveries.slice(known).map(({ node, delayMs }) => (node === 0 ? delayMs : 0));
    return Math.round(Math.max(0, ...delays) / 1_000);
  };
  const inject = (fault: LinkFault): (() => void) => links.add(between([0], [1]), fault);
  return { node, inject, monitor, delayWithin };
}

describe("FaultMonitor", () => {
  it.each(["nothing", "starting", "paused", "claimed", "a blocked port"])(
    "a majority is sound only without a fault: %s",
    async (fault) => {
      const { node, inject, monitor } = monitored({ canVote: fault !== "starting" });
      node.daemon.isPaused = fault === "paused";
      node.isClaimed = fault === "claimed";
      if (fault === "a blocked port") inject({ cut: true, port: PORTS.repl });
      await vi.advanceTimersByTimeAsync(3_000);
      expect(monitor.progress.isUndecided).toBe(fault === "nothing");
    },
  );

  it("a cut excuses old answers when it ends, not while it lasts and not later", async () => {
    const { inject, delayWithin } = monitored();
    const undo = inject({ cut: true });
    expect(await delayWithin(5)).toBe(0);
    undo();
    expect([await delayWithin(1), await delayWithin(1)]).toEqual([5, 0]);
  });

  it("lost packets may arrive for as long again as the cut has lasted", async () => {
    const { inject, delayWithin } = monitored({ isProxy: false });
    const undo = inject({ cut: true });
    await delayWithin(3);
    undo();
    expect([await delayWithin(4), await delayWithin(1)]).toEqual([6, 0]);
  });

  it("a blocked repl port excuses nothing, because heartbeats do not use it", async () => {
    const { inject, delayWithin } = monitored();
    const undo = inject({ cut: true, port: PORTS.repl });
    await delayWithin(5);
    undo();
    expect(await delayWithin(1)).toBe(0);
  });

  it("the delays of a cut and of a pause that overlaps it add up", async () => {
    const { node, inject, delayWithin } = monitored();
    const undo = inject({ cut: true });
    await delayWithin(2);
    node.daemon.isPaused = true;
    undo();
    await delayWithin(3);
    node.daemon.isPaused = false;
    expect(await delayWithin(1)).toBe(5);
  });

  it("a slow link excuses its latency, however long it lasts", async () => {
    const { inject, delayWithin } = monitored();
    inject({ delayMs: 700, jitterMs: 300 });
    expect(await delayWithin(8)).toBe(1);
  });
});

import { canFreeze, freeze } from "../freezer.ts";
import { waitFor } from "../wait-for.ts";
import { halfWorking } from "./half-working.ts";
import type { Nemesis } from "./nemesis.ts";

/** Time limit for the reply of a process whose disk is frozen, on a busy machine. */
const LIVE_MS = 10_000;

/** The syncs of a node's log do not return, while its writes and reads work. */
export const hangingSync: Nemesis = halfWorking({
  name: "hanging-sync",
  unavailable: () => undefined,
  variants: ["cannot sync"],
  inject: (_, node) => node.hangSyncs(),
});

/** Freezes the file system of a node, as the snapshot of a volume does: every write blocks its thread. The API must respond. */
export const frozenDisk: Nemesis = halfWorking({
  name: "frozen-disk",
  unavailable: ({ diskKind }) =>
    diskKind === "ext4" && canFreeze() ? undefined : "it needs fsfreeze, and ext4 on a loop device",
  variants: ["cannot write"],

  async inject({ cluster, report }, node) {
    // A process that is starting waits for its disk.
    if (!(await cluster.canVote(node))) return undefined;
    const thaw = await freeze(node.disk.path);
    if (thaw === undefined) return undefined;
    const isLive = async (): Promise<boolean> =>
      node.daemon?.isPaused !== false ||
      (await cluster.api.call(node.position, { method: "GET", path: "/health/live", timeoutMs: 1_000 })).outcome ===
        "ok";
    return async () => {
      if (!(await waitFor(isLive, LIVE_MS))) report(`${node.name} does not respond while its disk is frozen`);
      await thaw();
      return true;
    };
  },
});

import { canFreeze, freeze } from "../freezer.ts";
import { halfWorking } from "./half-working.ts";
import type { Nemesis } from "./nemesis.ts";

/** The syncs of a node's log do not return, while its writes and reads work. */
export const hangingSync: Nemesis = halfWorking({
  name: "hanging-sync",
  unavailable: () => undefined,
  variants: ["cannot sync"],
  inject: (_, node) => node.hangSyncs(),
});

/** Freezes the file system of a node, as the snapshot of a volume does: every write blocks its thread. */
export const frozenDisk: Nemesis = halfWorking({
  name: "frozen-disk",
  unavailable: ({ diskKind }) =>
    diskKind === "ext4" && canFreeze() ? undefined : "it needs fsfreeze, and ext4 on a loop device",
  variants: ["cannot write"],

  async inject(_, node) {
    const thaw = await freeze(node.disk.path);
    return thaw && (() => thaw().then(() => true));
  },
});

import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Cluster } from "../cluster.ts";
import type { ClusterNode } from "../cluster-node.ts";
import type { Ended } from "../daemon.ts";
import { waitFor } from "../wait-for.ts";
import { drawNodes, type Nemesis, type NemesisContext } from "./nemesis.ts";

/** Error of a daemon with a full disk. It exits with 1 while running, with 78 at its start. */
const REPORTS_FULL = /no space left|disk is full|ENOSPC|DISTER_ERR_DISK_FULL/i;
/** Time limit for large writes until the node ends. */
const PRESSURE_MS = 6_000;
/** A node may have failed to write before the disk was freed, and end later, for example after a pause. */
const LATE_END_MS = 20_000;
const LARGE_VALUE = "b".repeat(250_000);

/** Fills the disk of a running node, which ends, may be started without success, and restarts when there is space. */
export const fullDisk: Nemesis = {
  name: "full-disk",
  unavailable: ({ diskKind }) =>
    diskKind === "directory" ? "this machine cannot mount a file system for a node" : undefined,

  async act(context: NemesisContext): Promise<string | undefined> {
    const { cluster, chance, signal } = context;
    const target = chance.is(0.5) ? "leader" : "one";
    const [node] = await drawNodes(context, target, ({ daemon, isClaimed }) => daemon !== undefined && !isClaimed);
    if (node === undefined || !node.claim()) return undefined;
    const undo = node.expectExit(isFullDisk);
    const { startCount } = node;
    try {
      node.disk.fill();
      const ended = await writeUntilEnd(cluster, node, signal);
      if (!ended) return `${target} kept running`;
      const isStartedEarly = chance.is(0.5);
      if (isStartedEarly) {
        node.start();
        await sleep(systemClock, chance.integer(500, 2_000), signal);
      } else await sleep(systemClock, chance.magnitude(50, 2_000), signal);
      return `${target} ended${isStartedEarly ? ", failed start" : ""}`;
    } finally {
      node.disk.free();
      // A failing start may still be in progress.
      if (node.startCount > startCount) await waitFor(() => node.daemon === undefined, 1_500);
      restart(node, undo);
      node.release();
    }
  },
};

/** Starts the node, and once more if it still ends because of the full disk. */
function restart(node: ClusterNode, undo: () => void): void {
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    undo();
  }, LATE_END_MS);
  timer.unref();
  void node.start().ended.then((ended) => {
    if (!isLate && isFullDisk(ended)) node.start();
  });
}

function isFullDisk({ code, stderr }: Ended): boolean {
  return (code === 1 || code === 78) && REPORTS_FULL.test(stderr);
}

/** Writes large values to the cluster until the node has ended. */
async function writeUntilEnd(cluster: Cluster, node: ClusterNode, signal: AbortSignal): Promise<boolean> {
  let count = 0;
  return waitFor(
    async () => {
      if (node.daemon === undefined) return true;
      const body = { [`ballast/${count % 4}`]: `${count}${LARGE_VALUE}` };
      const at = cluster.nodes[count++ % cluster.size]!.position;
      await cluster.api.call(at, { method: "POST", path: "/api/v1/batch/set-keys", body, timeoutMs: 1_000 });
      return node.daemon === undefined;
    },
    PRESSURE_MS,
    signal,
  );
}

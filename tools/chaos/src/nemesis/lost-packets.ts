import type { Cluster } from "../cluster.ts";
import type { ClusterNode } from "../cluster-node.ts";
import { between, type Direction } from "../network/link.ts";
import { PORTS } from "../network/peer-network.ts";
import { halfWorking } from "./half-working.ts";
import { needsLinux } from "./needs-linux.ts";
import type { Nemesis } from "./nemesis.ts";

const WAYS = ["inbound", "outbound", "both ways"] as const;
const PACKET_BYTES_MAX = 1_400;
const LARGE_VALUE = "p".repeat(4_096);
const LARGE_WRITE_MS = 200;

/** Drops the packets to one peer port: those to a node, those from it, or both. The other port still works. */
export function blockedPort(name: "raft" | "repl"): Nemesis {
  return halfWorking({
    name: `blocked-${name}-port`,
    unavailable: needsFilters,
    variants: WAYS,

    inject({ cluster }, node, way) {
      const undo = cluster.links.add(directions(cluster, node, way), { cut: true, port: PORTS[name] });
      return () => {
        undo();
        return true;
      };
    },
  });
}

/** Drops the large packets of a node, as a tunnel with a wrong MTU does, and writes values that need them. Heartbeats pass. */
export const largePackets: Nemesis = halfWorking({
  name: "large-packets",
  unavailable: needsFilters,
  variants: WAYS,

  inject({ cluster }, node, way) {
    const undo = cluster.links.add(directions(cluster, node, way), { packetBytesMax: PACKET_BYTES_MAX });
    let count = 0;
    const timer = setInterval(() => {
      const body = { "ballast/packets": `${count}${LARGE_VALUE}` };
      void cluster.api.call(count++ % cluster.size, { method: "POST", path: "/api/v1/batch/set-keys", body });
    }, LARGE_WRITE_MS);
    return () => {
      clearInterval(timer);
      undo();
      return true;
    };
  },
});

function needsFilters({ network }: Cluster): string | undefined {
  return needsLinux() ?? (network.canFilter ? undefined : "it needs tc with the BPF classifier, or --network proxy");
}

function directions({ nodes }: Cluster, { position }: ClusterNode, way: (typeof WAYS)[number]): Direction[] {
  const others = nodes.map((node) => node.position).filter((other) => other !== position);
  return between([position], others).filter(
    ({ to }) => way === "both ways" || (to === position) === (way === "inbound"),
  );
}

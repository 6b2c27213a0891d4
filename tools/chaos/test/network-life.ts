// Runs in its own namespaces and prints, as JSON, how three nodes find each other by a scan, and how one of them returns with a
// new address. Prints nothing without namespaces.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Chance } from "../src/chance.ts";
import { Cluster } from "../src/cluster.ts";
import type { NamespaceNetwork } from "../src/network/namespaces.ts";
import { PORTS } from "../src/network/peer-network.ts";
import { isInSandbox, runInSandbox } from "../src/sandbox.ts";
import { waitFor } from "../src/wait-for.ts";

const WITHIN_MS = 60_000;
const MOVED_TO = 77;
/** Address of the run itself on the bridge, where another program uses the raft port. */
const STRANGER = "10.66.0.254";

interface NodeView {
  readonly id: string;
  readonly ip: string;
  readonly voter: boolean;
  readonly status: "alive" | "dead";
}

/** A program that is not a node: it accepts all connections and sends nothing. */
async function stranger(): Promise<{ received: Buffer[]; close: () => void }> {
  const received: Buffer[] = [];
  const server = createServer((socket) => {
    const at = received.push(Buffer.alloc(0)) - 1;
    socket.on("data", (chunk: Buffer) => {
      received[at] = Buffer.concat([received[at]!, chunk]);
    });
    socket.on("error", () => {});
  });
  const listen = (): Promise<void> =>
    new Promise((resolve, reject) => {
      server.once("error", reject);
      server.listen(PORTS.raft, STRANGER, resolve);
    });
  // The cluster creates the bridge during its start.
  const isListening = async (): Promise<boolean> =>
    listen().then(
      () => true,
      () => false,
    );
  await waitFor(isListening, WITHIN_MS);
  return { received, close: () => server.close() };
}

async function life(directory: string): Promise<Record<string, unknown>> {
  const chance = new Chance(1);
  const options = {
    size: 3,
    diskKind: "tmpfs",
    networkKind: "namespaces",
    finding: "scan",
    chance,
    directory,
  } as const;
  const [other, cluster] = await Promise.all([stranger(), Cluster.start(options)]);
  const nodesAt = async (position: number): Promise<NodeView[]> =>
    (
      (
        (await cluster.api.call(position, { method: "GET", path: "/api/v1/members" })).data as {
          items: NodeView[];
        } | null
      )?.items ?? []
    ).toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const everywhere = async (condition: (nodes: NodeView[]) => boolean, at: readonly number[]): Promise<boolean> =>
    waitFor(async () => (await Promise.all(at.map(nodesAt))).every(condition), WITHIN_MS);
  try {
    const leader = (await cluster.leader())!;
    const mover = cluster.nodes.find((node) => node !== leader)!;
    const rest = cluster.nodes.filter((node) => node !== mover).map(({ position }) => position);
    const id = mover.id!;
    const scanned = {
      formed: await everywhere((nodes) => nodes.length === 3 && nodes.every(({ voter }) => voter), [0, 1, 2]),
      addresses: (await nodesAt(leader.position)).map(({ ip }) => ip).sort(),
      expected: [0, 1, 2].map((position) => cluster.network.real(position)),
      scans: cluster.nodes.map(({ logPath }) => readFileSync(logPath, "utf8").includes('"networks":"10.66.0.0/24"')),
      strangers: other.received.length,
      strangerBytes: Math.max(0, ...other.received.map(({ length }) => length)),
    };
    await cluster.api.call(leader.position, { method: "POST", path: "/api/v1/batch/set-keys", body: { before: "1" } });

    // Kills the node and starts it on the same disk with a new address.
    await mover.end("SIGKILL");
    (cluster.network as NamespaceNetwork).readdress(mover.position, MOVED_TO);
    const address = cluster.network.real(mover.position);
    mover.start();
    const hasMoved = (nodes: NodeView[]): boolean => nodes.some((node) => node.id === id && node.ip === address);
    const moved = {
      follows: await everywhere((nodes) => nodes.length === 3 && hasMoved(nodes), rest),
      alive: await everywhere((nodes) => nodes.every(({ status }) => status === "alive"), rest),
      reads: await waitFor(async () => {
        const url = `http://${address}:${PORTS.api}/api/v1/values/before`;
        const reply = await fetch(url, { signal: AbortSignal.timeout(2_000) }).catch(() => undefined);
        return (await reply?.text()) === "1";
      }, WITHIN_MS),
      // Number of address changes in the replicated membership: exactly one.
      changes: changesOf(cluster.nodes.map(({ logPath }) => logPath)),
      unexpected: cluster.unexpectedExits,
    };
    return { scanned, moved };
  } finally {
    other.close();
    await cluster.close();
  }
}

function changesOf(logs: readonly string[]): number {
  return logs.flatMap((path) => readFileSync(path, "utf8").split("a member's address changed")).length - logs.length;
}

const code = await runInSandbox({ ownNetwork: true });
if (code === undefined && isInSandbox()) {
  const directory = mkdtempSync(join(tmpdir(), "dister-network-life-"));
  console.log(JSON.stringify(await life(directory)));
  rmSync(directory, { recursive: true, force: true });
}
process.exit(code ?? 0);

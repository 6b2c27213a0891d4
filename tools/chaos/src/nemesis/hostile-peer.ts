import { LIMITS, NO_LOGGER, type NodeId, RAFT_ROLE, type RaftMessage, ROLE } from "@dister/types";
import { DEFAULT_PORTS, hexIdOf } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { systemClock, systemRng } from "@dister/types/system";
import { TcpPeers } from "@dister/wire";
import type { Chance } from "../chance.ts";
import type { Cluster } from "../cluster.ts";
import type { ClusterNode } from "../cluster-node.ts";
import { PORTS } from "../network/peer-network.ts";
import { waitFor } from "../wait-for.ts";
import type { Nemesis, NemesisContext } from "./nemesis.ts";

const GROUP = "default.group.dister";
const CONNECT_MS = 3_000;
const ROUNDS = 50;
/** Far above the terms of any run, and far below the false ones. */
const TERM_MAX = 1_000_000;
/** Calls with side effects. */
const CALLS = [
  "propose",
  "members.remove",
  "cluster.transfer",
  "cluster.upgrade",
  "health.votes",
  "health.report",
  "subscribers.acknowledged",
];

/**
 * A node that has valid credentials, but is not a member, sends valid frames with false contents: votes, heartbeats, and entries
 * of any term, invalid snapshots, and calls of members. None of them may have an effect.
 */
export const hostilePeer: Nemesis = {
  name: "hostile-peer",
  unavailable: () => undefined,

  async act({ cluster, chance, signal, report }: NemesisContext): Promise<string | undefined> {
    const node = chance.one(cluster.nodes.filter(({ daemon, id }) => daemon !== undefined && id !== undefined));
    if (node?.id === undefined) return undefined;
    const peers = await hostilePeers(await clusterIdOf(cluster, node));
    try {
      const to = node.id;
      const { raft, repl } = PORTS;
      peers.setPeer(to, { host: cluster.network.real(node.position), ports: { ...DEFAULT_PORTS, raft, repl } });
      if (!(await waitFor(() => peers.isUp(to), CONNECT_MS, signal))) return undefined;
      for (let round = 0; round < ROUNDS && !signal.aborted; round++) {
        peers.send(
          to,
          Array.from({ length: 20 }, () => falseMessage(chance)),
        );
        if (round % 10 === 0) await Promise.all([offerSnapshot(peers, to, chance), ...CALLS.map(callOf(peers, to))]);
        await sleep(systemClock, 5, signal);
      }
      const term = await termOf(cluster, node);
      if (term > TERM_MAX) report(`${node.name} accepted term ${term} from a node that is not a member`);
      return "false messages";
    } finally {
      await peers.close();
    }
  },
};

function hostilePeers(cluster: string): Promise<TcpPeers> {
  const id = hexIdOf(systemRng.bytes(8));
  const ports = { raft: 0, repl: 0, api: 1 };
  const kind = { group: GROUP, status: 1, role: ROLE.server, raft: RAFT_ROLE.leader, stateVersion: 1 } as const;
  const info = { ...kind, name: "hostile", id, ip: "127.0.0.1", logid: 0, serviceid: 0, version: "0", ports, cluster };
  return TcpPeers.listen({
    host: "127.0.0.1",
    ports,
    group: GROUP,
    self: () => ({ ...info, boot: id }),
    clock: systemClock,
    rng: systemRng,
    logger: NO_LOGGER,
  });
}

/** A message that every decoder accepts, with numbers from the complete range. */
function falseMessage(chance: Chance): RaftMessage {
  const term = chance.magnitude(1, LIMITS.termMax);
  const index = chance.magnitude(1, LIMITS.indexMax - 10);
  const last = { index, term };
  const payload = Buffer.from("not a command");
  return chance.one<RaftMessage>([
    { type: "vote", term, pre: chance.is(0.5), last, transfer: true },
    { type: "voteReply", term, pre: false, granted: true, asked: term },
    { type: "heartbeat", term, commit: index, leaderCommit: index, round: 1 },
    { type: "heartbeatReply", term, round: index },
    { type: "timeoutNow", term },
    { type: "appendReply", term, ok: true, index, hint: { index: 0, term: 0 } },
    { type: "append", term, prev: { index: 0, term: 0 }, entries: [], commit: index },
    { type: "append", term, prev: last, entries: [{ index: index + 1, term, r: 0, kind: 0, payload }], commit: index },
    { type: "append", term, prev: last, entries: [{ index: index + 1, term, r: 0, kind: 2, payload }], commit: index },
  ]);
}

async function offerSnapshot(peers: TcpPeers, to: NodeId, chance: Chance): Promise<void> {
  const term = chance.magnitude(1, LIMITS.termMax);
  const content = { digest: "0".repeat(64), chunkCount: 1, byteCount: 1 };
  const offer = { term, position: { index: LIMITS.indexMax, term }, membership: { members: [] }, content };
  const chunks = async function* () {
    yield Uint8Array.of(0);
  };
  await peers.sendSnapshot(to, offer, chunks).catch(() => undefined);
}

function callOf(peers: TcpPeers, to: NodeId): (method: string) => Promise<unknown> {
  const body = Buffer.from('["node1"]');
  return (method) => peers.call(to, method, body, { timeoutMs: 1_000 }).catch(() => undefined);
}

interface Status {
  readonly cluster: string;
  readonly raft: { readonly term: number } | null;
}

async function statusOf({ api }: Cluster, { position }: ClusterNode): Promise<Status | null> {
  const { data } = await api.call(position, { method: "GET", path: "/api/v1/cluster/status", timeoutMs: 1_000 });
  return data as Status | null;
}

async function clusterIdOf(cluster: Cluster, node: ClusterNode): Promise<string> {
  return (await statusOf(cluster, node))?.cluster ?? "";
}

async function termOf(cluster: Cluster, node: ClusterNode): Promise<number> {
  return (await statusOf(cluster, node))?.raft?.term ?? 0;
}

import { hostname } from "node:os";
import { type HelloAddress, parsePeerAddress } from "@dister/server";
import { STATE_VERSION } from "@dister/store/internal";
import {
  type Config,
  DisterError,
  isDisterError,
  NO_LOGGER,
  type NodeInfo,
  RAFT_ROLE,
  ROLE,
  STATUS,
} from "@dister/types";
import { type BackupHead, drawHexId } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import { TcpPeers } from "@dister/wire";
import { peerCredentials } from "../config/secrets.ts";
import { TlsFiles } from "../config/tls-files.ts";
import { VERSION } from "../version.ts";

const HELLO_MS = 5_000;
const ANY_PORTS = { raft: 0, repl: 0, api: 0 };

/**
 * Verifies that no member of a cluster answers at the `Peers` or at the addresses in a backup. A restore next to a running
 * cluster would leave users with two clusters that give different answers. A node that refuses the secret or the certificate
 * counts as a member, because it may be one.
 * @throws DisterError `DISTER_ERR_CONFLICT`.
 */
export async function assertNoCluster(config: Config, head: BackupHead): Promise<void> {
  const addresses = [
    ...config.Peers.map((peer, position) => parsePeerAddress(peer, `Peers.${position}`)),
    ...(head.addresses ?? []),
  ];
  const tls = await TlsFiles.open(config, { clock, logger: NO_LOGGER });
  tls?.close();
  const info = visitorOf(config);
  const peers = await TcpPeers.listen({
    host: "127.0.0.1",
    ports: ANY_PORTS,
    ...peerCredentials(config, tls),
    self: () => info,
    clock,
    rng,
    logger: NO_LOGGER,
  });
  const answers = await Promise.all(addresses.map((address) => memberAt(peers, address)));
  await peers.close();
  const running = new Set(answers.filter((answer) => answer !== undefined));
  if (running.size === 0) return;
  const reason = `the old cluster still answers (${[...running].join(", ")}): stop its members, or use --force to create a second one`;
  throw new DisterError("DISTER_ERR_CONFLICT", { condition: "stopped", reason }, { message: reason });
}

async function memberAt(peers: TcpPeers, address: HelloAddress): Promise<string | undefined> {
  try {
    const { cluster, name, ip, ports } = await peers.hello(address, { timeoutMs: HELLO_MS });
    return cluster === "" ? undefined : `${name} at ${writtenAddress(ip, ports.raft)}`;
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_HANDSHAKE")) return undefined;
    return `a node with other credentials or of another release at ${writtenAddress(address.host, address.raftPort)}`;
  }
}

/**
 * Returns the identity with which this command greets other nodes. It poses as a client node, because a cluster would add a
 * server as a member.
 */
function visitorOf({ Group: group }: Config): NodeInfo {
  return {
    group,
    id: drawHexId(rng),
    boot: drawHexId(rng),
    name: hostname(),
    ip: "",
    ports: ANY_PORTS,
    role: ROLE.client,
    raft: RAFT_ROLE.follower,
    status: STATUS.alive,
    cluster: "",
    logid: 0,
    serviceid: 0,
    version: VERSION,
    stateVersion: STATE_VERSION,
  };
}

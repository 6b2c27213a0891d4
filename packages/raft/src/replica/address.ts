// A replica is known to its user by one text, `host:port`.
import { isIPv6 } from "node:net";
import {
  DisterError,
  type Member,
  type NodeId,
  type NodeInfo,
  type PeerAddress,
  type PeerRpc,
  ROLE,
} from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import { invalidArgument } from "@dister/types/internal/arguments";

const PATTERN = /^(?:\[([\da-f:.]{2,45})\]|([\w.-]{1,253})):([1-9]\d{0,4})$/i;
const WILDCARDS = ["0.0.0.0", "::"];

/** @throws DisterError `DISTER_ERR_INVALID` with the name `field`. */
export function parseAddress(field: string, text: unknown): PeerAddress {
  const [, ipv6, name, digits] = (typeof text === "string" && PATTERN.exec(text)) || [];
  const host = ipv6 !== undefined && isIPv6(ipv6) ? ipv6 : name;
  const port = Number(digits);
  if (host === undefined || WILDCARDS.includes(host) || port > 65_535) {
    throw invalidArgument(
      field,
      text,
      "the host and port at which the other replicas reach a replica, such as 10.0.0.1:7000",
    );
  }
  return { host, ports: { raft: port, repl: port, api: 0 } };
}

export function formatAddress({ host, ports }: PeerAddress): string {
  return writtenAddress(host, ports.raft);
}

export function memberAt(id: NodeId, address: PeerAddress, voter: boolean): Member {
  return { id, name: id, role: ROLE.server, voter, address };
}

/**
 * Asks the replica at an address who it is.
 * @throws DisterError as `PeerRpc.hello`, and `DISTER_ERR_MEMBERSHIP` if that replica was started with another `address`.
 */
export async function identify(rpc: PeerRpc, address: PeerAddress): Promise<NodeInfo> {
  const info = await rpc.hello({ host: address.host, raftPort: address.ports.raft });
  const own = formatAddress({ host: info.ip, ports: info.ports });
  if (own === formatAddress(address)) return info;
  const reason = `the replica at ${formatAddress(address)} has the address ${own}. Write its address in that way everywhere`;
  throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
}

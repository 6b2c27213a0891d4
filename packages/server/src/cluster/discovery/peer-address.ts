import { isIPv6 } from "node:net";
import { DisterError, type NodeInfo, type PeerAddress } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import { checkString } from "@dister/types/internal/arguments";

/** The address to which a node sends a hello, the first message by which two nodes introduce themselves. */
export interface HelloAddress {
  readonly host: string;
  readonly raftPort: number;
}

/** Returns a text that identifies an address, for use as the key of a map. */
export function addressKey({ host, raftPort }: HelloAddress): string {
  return writtenAddress(host, raftPort);
}

/** Configured or observed address of a node. */
export function addressOf(info: NodeInfo): PeerAddress {
  return { host: info.ip, ports: info.ports };
}

const PATTERN = /^(?:\[([^\]]+)\]|([\p{L}\p{N}._-]+))(?::(\d{1,5}))?$/u;

/** Maximum length of an address: a host name of 253 characters, plus brackets and a port. */
const HOST_CHARS_MAX = 270;

/**
 * Parses `host`, `host:raftPort`, `[IPv6]`, `[IPv6]:raftPort` or a bare IPv6 address.
 * @throws DisterError `DISTER_ERR_INVALID` with the name `field`.
 * @example
 * ```js
 * parsePeerAddress("10.0.0.1"); // { host: "10.0.0.1", raftPort: 4166 }
 * ```
 */
export function parsePeerAddress(text: string, field = "address"): HelloAddress {
  checkString("field", field);
  checkString(field, text, 0);
  const trimmed = text.trim();
  const match = PATTERN.exec(isIPv6(trimmed) ? `[${trimmed}]` : trimmed);
  const raftPort = match?.[3] === undefined ? DEFAULT_PORTS.raft : Number(match[3]);
  const bracketed = match?.[1];
  const isHost = match !== null && text.length <= HOST_CHARS_MAX && (bracketed === undefined || isIPv6(bracketed));
  if (!isHost || raftPort < 1 || raftPort > 65_535) {
    throw new DisterError("DISTER_ERR_INVALID", {
      field,
      got: JSON.stringify(text.slice(0, HOST_CHARS_MAX)),
      allowed: "host, host:port, [IPv6] or [IPv6]:port",
    });
  }
  return { host: bracketed ?? match[2]!, raftPort };
}

/** Returns the address at which a node answers a hello. */
export function helloAddressOf({ ip, ports }: Pick<NodeInfo, "ip" | "ports">): HelloAddress {
  return { host: ip, raftPort: ports.raft };
}

// The part of `agent/self` that only the caller's own node knows, so a client node adds it to the reply of a server.

import type { AdapterReply } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import { bodyText } from "../base/fields.ts";

/** Where a node answers DNS. Port 0 means that it does not. */
export interface DnsListener {
  readonly host: string;
  readonly port: number;
}

/** Consul's value for a port that is turned off. */
const NO_PORT = -1;

/** Adds `DebugConfig` to a reply of `agent/self`. Nomad makes attributes such as `consul.dns.port` of its fields. */
export function withListeners(reply: AdapterReply, dns: DnsListener | undefined): AdapterReply {
  const { body } = reply;
  const self = JSON.parse(body instanceof Uint8Array ? bodyText(body) : [...body].join("")) as object;
  const address = dns?.port ? writtenAddress(dns.host, dns.port) : undefined;
  const DebugConfig = {
    DNSPort: dns?.port || NO_PORT,
    DNSAddrs: address === undefined ? [] : [`tcp://${address}`, `udp://${address}`],
    ConnectEnabled: false,
    GRPCPort: NO_PORT,
    GRPCTLSPort: NO_PORT,
  };
  return { ...reply, body: [JSON.stringify({ ...self, DebugConfig })] };
}

// Decides which settings a repeated `init` or `join` changes in the configuration of an existing node.

import { isDeepStrictEqual } from "node:util";
import type { Ports } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { isLoopback, writtenAddress } from "@dister/types/internal/addresses";
import type { ConsulPorts } from "./consul-ports.ts";

/**
 * The settings that the setup commands read from an existing configuration file. All are optional, because an operator may have
 * edited the file.
 */
export interface WrittenConfig {
  readonly Group?: string;
  readonly Name?: string;
  readonly Ip?: string;
  readonly Listen?: string;
  readonly Role?: string;
  readonly Meta?: Readonly<Record<string, string>>;
  readonly MinNode?: number;
  readonly Peers?: readonly string[];
  readonly Ports?: Partial<Ports>;
  readonly Api?: { readonly host?: string; readonly loopback?: boolean };
  readonly Consul?: { readonly host?: string; readonly port?: number };
  readonly Dns?: { readonly host?: string; readonly port?: number };
  readonly Tls?: { readonly issuers?: readonly string[]; readonly fallbackFile?: string };
}

export interface ServerAddress {
  readonly host: string;
  readonly raft: number;
  readonly api: number;
}

/** New values by the path of their setting, such as `Api.host`. */
export type ConfigChanges = Record<string, unknown>;

/** What the command asks for. Whatever is absent stays as it is. */
interface Request {
  readonly address?: string | undefined;
  readonly basePort?: number | undefined;
  readonly consulPorts?: ConsulPorts;
  /** Replaces these names of the metadata. */
  readonly meta?: WrittenConfig["Meta"];
  /** Servers to contact before those that the configuration lists. */
  readonly servers?: readonly ServerAddress[];
}

export const WILDCARDS: readonly string[] = ["0.0.0.0", "::"];

export function portsFrom(basePort: number): Ports {
  return { raft: basePort, repl: basePort + 1, api: basePort + 2 };
}

/** Returns the settings that differ from what is asked for. */
export function configChanges(
  config: WrittenConfig,
  { address, basePort, consulPorts = {}, meta = {}, servers = [] }: Request,
): ConfigChanges {
  const oldHost = chosenAddress(config);
  const oldPorts = { ...DEFAULT_PORTS, ...config.Ports };
  const ports = basePort === undefined ? oldPorts : portsFrom(basePort);
  const changes = address === undefined || address === oldHost ? {} : addressChanges(config, address);
  if (!isDeepStrictEqual(ports, oldPorts)) changes["Ports"] = ports;
  for (const [section, port] of Object.entries(consulPorts)) changes[`${section}.port`] = port;
  if (Object.entries(meta).some(([name, value]) => config.Meta?.[name] !== value))
    changes["Meta"] = { ...config.Meta, ...meta };

  const lists = [
    { key: "Peers", port: "raft", before: config.Peers ?? [] },
    { key: "Tls.issuers", port: "api", before: config.Tls?.issuers ?? [] },
  ] as const;
  for (const { key, port, before } of lists) {
    // A list can contain this node itself.
    const moved = (entry: string): string =>
      oldHost !== undefined && entry === writtenAddress(oldHost, oldPorts[port])
        ? writtenAddress(address ?? oldHost, ports[port])
        : entry;
    const added = servers.map((server) => writtenAddress(server.host, server[port]));
    const after = [...added.filter((entry) => !before.includes(entry)), ...before].map(moved);
    if (!isDeepStrictEqual(after, before)) changes[key] = after;
  }
  return changes;
}

/** Returns the `--address` with which the node was set up, if any. Behind a NAT, only `Listen` still contains it. */
function chosenAddress({ Ip, Listen }: WrittenConfig): string | undefined {
  return Ip === undefined || Listen === undefined || WILDCARDS.includes(Listen) ? Ip : Listen;
}

/** Replaces the old address. Any other address is the operator's choice, and stays. */
function addressChanges(config: WrittenConfig, address: string): ConfigChanges {
  const { Ip, Listen, Api, Consul, Dns, Role } = config;
  const old = chosenAddress(config);
  const ownKeys = Role === "client" ? ["Ip"] : ["Ip", "Listen", "Api.host"];
  const hosts = { Ip, Listen, "Api.host": Api?.host, "Consul.host": Consul?.host, "Dns.host": Dns?.host };
  const changes: ConfigChanges = {};
  for (const [key, host] of Object.entries(hosts)) {
    // A port that the operator has put on loopback must not be opened to the network.
    const follows = ownKeys.includes(key)
      ? old === undefined || host === old
      : old !== undefined && host === old && !isLoopback(old);
    if (follows && host !== address) changes[key] = address;
  }
  if ("Api.host" in changes && !isLoopback(address) && !Api?.loopback) changes["Api.loopback"] = true;
  return changes;
}

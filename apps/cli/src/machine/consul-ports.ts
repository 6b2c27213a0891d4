// The ports that `--consul` opens: that of the Consul API, and that of DNS.

import { writtenAddress } from "@dister/types/internal/addresses";
import { bindFailure, listenFailure } from "./listen-failure.ts";
import { setupError } from "./setup-error.ts";

/** The ports by the name of their section in the configuration. */
export type ConsulPorts = Readonly<Partial<Record<"Consul" | "Dns", number>>>;

type Sections = Readonly<Partial<Record<keyof ConsulPorts, { readonly host?: string; readonly port?: number }>>>;

export const CONSUL_PORTS: Required<ConsulPorts> = { Consul: 8500, Dns: 8600 };

const FLAGS = { Consul: "--consul-port", Dns: "--dns-port" } as const;
const SECTIONS = ["Consul", "Dns"] as const;

export interface ConsulFlags {
  /** Turns on the Consul API and DNS. A port that is already on keeps its number. */
  readonly consul?: boolean | undefined;
  readonly consulPort?: number | undefined;
  readonly dnsPort?: number | undefined;
}

/** Returns the ports that the flags ask for, and that the configuration does not have yet. */
export function newConsulPorts({ consul, consulPort, dnsPort }: ConsulFlags, config: Sections = {}): ConsulPorts {
  const given = { Consul: consulPort, Dns: dnsPort };
  const ports: Partial<Record<keyof ConsulPorts, number>> = {};
  for (const section of SECTIONS) {
    const present = config[section]?.port || undefined;
    const wanted = given[section] ?? present ?? (consul ? CONSUL_PORTS[section] : undefined);
    if (wanted !== undefined && wanted !== present) ports[section] = wanted;
  }
  return ports;
}

/**
 * Checks that a node could listen on new ports.
 * @param nodePorts - the other ports of the node, on which it may not listen yet.
 * @throws DisterError `DISTER_ERR_CONFIG`, which names the port and its flag.
 */
export async function assertFreeConsulPorts(
  ports: ConsulPorts,
  { config = {}, nodePorts }: { readonly config?: Sections | undefined; readonly nodePorts: readonly number[] },
): Promise<void> {
  const all = [...nodePorts, ...SECTIONS.map((section) => ports[section] ?? config[section]?.port)];
  for (const section of SECTIONS) {
    const port = ports[section];
    if (port === undefined) continue;
    const host = config[section]?.host ?? "127.0.0.1";
    const isTwice = all.filter((one) => one === port).length > 1;
    const reason = isTwice ? "the node needs it for something else" : await failureOf(section, host, port);
    if (reason === undefined) continue;
    const use = section === "Dns" ? "DNS" : "the Consul API";
    throw setupError(
      `cannot listen on ${writtenAddress(host, port)} for ${use} (${reason}); nothing was changed\n` +
        `Stop what uses the port, such as an agent of Consul, or choose another with ${FLAGS[section]}.`,
    );
  }
}

async function failureOf(section: keyof ConsulPorts, host: string, port: number): Promise<string | undefined> {
  return (await listenFailure(host, port)) ?? (section === "Dns" ? bindFailure(host, port) : undefined);
}

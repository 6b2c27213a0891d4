import { lookup } from "node:dns/promises";
import { networkInterfaces } from "node:os";
import type { HostNetwork } from "../cluster/discovery/host-network.ts";

/** The DNS resolver, including the hosts file, and the network interfaces of this machine. */
export const machineNetwork: HostNetwork = {
  lookup: async (name) => {
    const found = await lookup(name, { all: true, order: "verbatim" });
    return [...new Set(found.map(({ address }) => address))];
  },
  interfaces: () =>
    Object.values(networkInterfaces()).flatMap((addresses) =>
      (addresses ?? []).map(({ address, cidr, internal }) => ({
        address,
        // Without a known network, the prefix covers only the address itself.
        prefixLength: cidr === null ? 128 : Number(cidr.slice(cidr.indexOf("/") + 1)),
        internal,
      })),
    ),
};

import { type Member, writtenAddress } from "@dister/types";
import { NS_PER_MS } from "./duration.ts";
import { unsupported } from "./errors.ts";
import { json, type RouteParts, type Routes } from "./route.ts";
import { SESSION_TTL_MS } from "./session-routes.ts";
import { nodeIdOf } from "./views.ts";

/** The version of Consul whose API this is; clients select features by it. */
const VERSION = "1.15.0";
const ALIVE = 1;

/** What clients ask about the cluster. Any token can read what they need in order to start. */
export function statusRoutes({ backend, catalog }: RouteParts): Routes {
  const raftAddress = ({ address }: Member): string => writtenAddress(address.host, address.ports.raft);
  return {
    "GET status/leader": async () => {
      const id = backend.leader();
      const leader = backend.members().find((member) => member.id === id);
      return json(leader === undefined ? "" : raftAddress(leader));
    },
    "GET status/peers": async ({ access }) => {
      await access.require([{ right: "observe" }]);
      return json(
        backend
          .members()
          .filter(({ voter }) => voter)
          .map(raftAddress),
      );
    },
    "GET agent/members": () =>
      Promise.reject(unsupported("/v1/agent/members", "use `dister node ls`, or catalog/nodes")),
    "GET catalog/datacenters": async () => json([catalog.datacenter]),
    "GET agent/self": async () => {
      const { name, address, member } = catalog.ownNode;
      return json({
        Config: {
          Datacenter: catalog.datacenter,
          NodeName: name,
          NodeID: nodeIdOf(catalog.ownNode),
          Server: member.voter,
          Version: VERSION,
          SessionTTLMin: SESSION_TTL_MS.min * NS_PER_MS,
        },
        Member: { Name: name, Addr: address, Port: member.address.ports.raft, Tags: {}, Status: ALIVE },
        Meta: {},
      });
    },
  };
}

import type { CatalogNode } from "@dister/model/consul-catalog";
import { isAway } from "@dister/model/services";
import { type Member, ROLE } from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import { NS_PER_MS } from "../base/duration.ts";
import { agentReadNeed } from "../calls/policy-needs.ts";
import { json, jsonList, type RouteParts, type Routes } from "../calls/route.ts";
import { VisibleNames } from "../calls/visible-names.ts";
import { SESSION_TTL_MS } from "../kv/session-routes.ts";
import { type DnsListener, withListeners } from "./own-listeners.ts";
import { nodeIdOf } from "./views.ts";

/** The version of Consul that this API reports. Clients select features by it. */
const VERSION = "1.15.0";
const REVISION = "dister";
const MEMBER_STATUS = { alive: 1, failed: 4 } as const;

/** The routes that describe the cluster. Any token can read those that clients need in order to start. */
export function statusRoutes(parts: RouteParts, dns: DnsListener | undefined): Routes {
  const { backend, catalog } = parts;
  return {
    "GET status/leader": async () => json(leaderAddress(parts)),
    "GET status/peers": async () =>
      json(
        backend
          .members()
          .filter(({ voter }) => voter)
          .map(raftAddress),
      ),
    "GET catalog/datacenters": async () => json([catalog.datacenter]),
    "GET agent/members": async ({ access, query }) => {
      const visible = new VisibleNames(access, { right: "service:read" });
      const nodes = catalog.nodes
        .allFrozen()
        .all()
        .filter(({ name }) => visible.hasNode(name));
      const isListed = query.has("wan") ? isServer : hasAgent;
      return jsonList(nodes, (node) => (isListed(node) ? [viewMember(node, parts)] : []));
    },
    "GET operator/raft/configuration": async ({ access }) => {
      await access.require([{ right: "observe", orPolicy: { resource: "operator", access: "read", name: "" } }]);
      const Servers = backend.members().map((member) => ({
        ID: nodeIdOf({ member }),
        Node: member.name,
        Address: raftAddress(member),
        Leader: member.id === backend.leader(),
        ProtocolVersion: "3",
        Voter: member.voter,
      }));
      return json({ Servers, Index: 0 });
    },
    "GET agent/self": async ({ access, node, isRelayed }) => {
      await access.require([agentReadNeed(node().name)]);
      return withListeners(json(viewSelf(node(), parts)), isRelayed ? undefined : dns);
    },
  };
}

export function viewSelf(node: CatalogNode, parts: RouteParts) {
  const { backend, catalog, indexes } = parts;
  const isLeader = node.member?.id === backend.leader();
  return {
    Config: {
      Datacenter: catalog.datacenter,
      NodeName: node.name,
      NodeID: nodeIdOf(node),
      Revision: REVISION,
      Server: isServer(node),
      Version: VERSION,
      SessionTTLMin: SESSION_TTL_MS.min * NS_PER_MS,
    },
    Member: viewMember(node, parts),
    Stats: {
      build: { prerelease: "", revision: REVISION, version: VERSION },
      consul: { leader: String(isLeader), leader_addr: leaderAddress(parts), server: String(isServer(node)) },
      ...(node.member && { raft: { applied_index: String(indexes.applied), state: isLeader ? "Leader" : "Follower" } }),
    },
    Meta: node.machine?.meta ?? {},
  };
}

function viewMember(node: CatalogNode, { catalog }: RouteParts) {
  const { name, address, member, machine } = node;
  const port = member?.address.ports.raft ?? 0;
  const hasFailed = isAway(machine);
  return {
    Name: name,
    Addr: address,
    Port: port,
    Tags: {
      build: `${VERSION}:${REVISION}`,
      dc: catalog.datacenter,
      id: nodeIdOf(node),
      ...(isServer(node) ? { role: "consul", port: String(port) } : { role: "node" }),
      segment: "",
      vsn: "2",
    },
    Status: hasFailed ? MEMBER_STATUS.failed : MEMBER_STATUS.alive,
  };
}

function hasAgent({ member, machine }: CatalogNode): boolean {
  return (member ?? machine?.agent) !== undefined;
}

function isServer({ member }: CatalogNode): boolean {
  return member?.role === ROLE.server;
}

/** Returns the Raft address of the leader, or an empty string if there is no leader. */
function leaderAddress({ backend }: RouteParts): string {
  const leader = backend.members().find(({ id }) => id === backend.leader());
  return leader === undefined ? "" : raftAddress(leader);
}

function raftAddress({ address }: Member): string {
  return writtenAddress(address.host, address.ports.raft);
}

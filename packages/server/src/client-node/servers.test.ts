import { ManualClock } from "@dister/testing";
import { NO_LOGGER, type NodeInfo } from "@dister/types/internal";
import { beforeEach, expect, it } from "vitest";
import { peersOver } from "../../test/peers-over.ts";
import type { KnownPeer } from "../cluster/discovery/peer-directory.ts";
import { Servers } from "./servers.ts";

const OLD = "000000000000000A";
const NEW = "000000000000000B";
const THIRD = "000000000000000C";

/** Connected servers, and the hosts to which the configured name resolves. */
let connected: KnownPeer[];
let resolved: string[];
let replaced: number;
let servers: Servers;

function server(id: string, cluster: string, host: string): KnownPeer {
  const ports = { raft: 4166, repl: 4167, api: 4168 };
  const info = { id, name: id, role: 0, cluster, ip: host, ports } as Partial<NodeInfo> as NodeInfo;
  return { info, address: { host, ports }, named: "" };
}

beforeEach(() => {
  connected = [server("1", OLD, "10.0.0.1"), server("2", OLD, "10.0.0.2")];
  resolved = ["10.0.0.2"];
  replaced = 0;
  const directory = { formed: () => connected };
  const discovery = {
    refusal: null,
    aliasesOf: ({ host }: { host: string }) => [host, ...(resolved.includes(host) ? ["dister.invalid"] : [])],
  };
  const parts = { directory, discovery, peers: peersOver({}), clock: new ManualClock(), logger: NO_LOGGER };
  servers = new Servers(parts, { holdMs: 1_000, replaced: () => replaced++ });
  servers.refresh();
  expect(servers.cluster).toBe(OLD);
});

it("a client node follows another cluster at the address of a server of its own", () => {
  connected = [];
  servers.refresh();
  connected = [server("3", NEW, "10.0.0.1")];
  servers.refresh();
  expect([servers.cluster, replaced]).toEqual([NEW, 1]);
});

it("a client node follows another cluster if the configured name now resolves to it", () => {
  connected = [server("3", NEW, "10.0.0.9")];
  resolved = ["10.0.0.9"];
  servers.refresh();
  expect([servers.cluster, replaced]).toEqual([NEW, 1]);
});

it.each<[string, KnownPeer[]]>([
  ["one of its servers is connected", [server("1", OLD, "10.0.0.1"), server("3", NEW, "10.0.0.2")]],
  ["the other cluster has different addresses", [server("3", NEW, "10.0.0.9")]],
  ["there are two other clusters", [server("3", NEW, "10.0.0.1"), server("4", THIRD, "10.0.0.2")]],
])("a client node stays with its cluster while %s", (_case, found) => {
  connected = found;
  servers.refresh();
  expect([servers.cluster, replaced]).toEqual([OLD, 0]);
});

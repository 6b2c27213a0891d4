import { ManualClock, SeededRng } from "@dister/testing";
import { NO_LOGGER, RAFT_ROLE } from "@dister/types";
import { expect, it } from "vitest";
import { nodeInfo } from "../../test/node-info.ts";
import { peersOver } from "../../test/peers-over.ts";
import type { KnownPeer } from "../cluster/discovery/peer-directory.ts";
import { drawSuccessorId } from "../cluster/identity/lineage.ts";
import { Servers } from "./servers.ts";

const OWN = "AAAAAAAAAAAAAAAA";
const RESTORED = drawSuccessorId(OWN, new SeededRng(1));
const RESTORED_AGAIN = drawSuccessorId(RESTORED, new SeededRng(2));
const FOREIGN = "BBBBBBBBBBBBBBBB";

function server(cluster: string, role: "leader" | "follower" = "leader"): KnownPeer {
  const info = nodeInfo({ id: cluster, cluster, raft: RAFT_ROLE[role] });
  return { info, address: { host: info.ip, ports: info.ports }, named: "" };
}

/** Returns the cluster that a client node of `OWN` follows when it is connected to some servers, and how often it has changed. */
function followed(connected: KnownPeer[], { isBusy = false, leaderlessMs = 9_999 } = {}): [string, number] {
  let replaced = 0;
  const directory = { formed: () => connected, all: () => connected, get: () => undefined };
  const discovery = { refusal: null, isBusy, isRemoved: false };
  const parts = { directory, discovery, peers: peersOver({}), clock: new ManualClock(), logger: NO_LOGGER };
  const servers = new Servers(parts, { cluster: OWN, holdMs: 1_000, replaced: () => replaced++ });
  servers.refresh(false);
  parts.clock.advance(leaderlessMs);
  servers.refresh(false);
  return [servers.cluster, replaced];
}

it.each([RESTORED, RESTORED_AGAIN])(
  "a client node follows %s, which was restored from the data of its cluster",
  (cluster) => {
    expect(followed([server(FOREIGN), server(cluster)])).toEqual([cluster, 1]);
  },
);

it.each<[string, KnownPeer[]]>([
  ["its servers hold an election", [server(OWN, "follower"), server(RESTORED)]],
  ["the other cluster has other data", [server(FOREIGN)]],
  ["the other cluster has no leader", [server(RESTORED, "follower")]],
  ["two clusters were restored", [server(RESTORED), server(RESTORED_AGAIN)]],
])("a client node stays with its cluster while %s", (_case, found) => {
  expect(followed(found)).toEqual([OWN, 0]);
});

it("a client node tries all addresses before it leaves its cluster", () => {
  expect(followed([server(RESTORED)], { isBusy: true })).toEqual([OWN, 0]);
});

it("a client node leaves a leftover server of its cluster after ten seconds without a leader", () => {
  expect(followed([server(OWN, "follower"), server(RESTORED)], { leaderlessMs: 10_000 })).toEqual([RESTORED, 1]);
});

it("a client node stays with a leader that does not answer its heartbeats", () => {
  for (const others of [[], [server(RESTORED)]]) {
    expect(followed([server(OWN), ...others], { leaderlessMs: 10_000 })).toEqual([OWN, 0]);
  }
});

it("a new node that knows of a second cluster waits a while for its server, and then chooses the one that is connected", () => {
  const clock = new ManualClock();
  const directory = { formed: () => [server(OWN)], all: () => [server(OWN), server(FOREIGN)], get: () => undefined };
  const parts = {
    directory,
    discovery: { refusal: null, isBusy: false, isRemoved: false },
    peers: peersOver({}),
    clock,
    logger: NO_LOGGER,
  };
  const servers = new Servers(parts, { cluster: "", holdMs: 1_000, replaced: () => undefined });
  expect(servers.cluster).toBe("");
  clock.advance(3_000);
  expect(servers.cluster).toBe(OWN);
});

it("when all servers have failed, the last failure comes last, even that of the preferred server", () => {
  const clock = new ManualClock();
  const found = ["A", "B", "C"].map((id) => ({ ...server(OWN), info: nodeInfo({ id, cluster: OWN }) }));
  const directory = { formed: () => found, all: () => found, get: () => undefined };
  const discovery = { refusal: null, isBusy: false, isRemoved: false };
  const parts = { directory, discovery, peers: peersOver({}), clock, logger: NO_LOGGER };
  const servers = new Servers(parts, { cluster: OWN, holdMs: 1_000, replaced: () => undefined });
  for (const id of ["B", "C", "A"]) {
    clock.advance(100);
    servers.avoid(id);
  }
  expect(servers.ranked("key", "A")).toEqual(["B", "C", "A"]);
  clock.advance(2_000);
  expect(servers.ranked("key", "A")[0]).toBe("A");
});

it("the error for a missing server is reused for a second, and then names the new reason", () => {
  const clock = new ManualClock();
  const directory = { formed: () => [], all: () => [], get: () => undefined };
  const discovery = { refusal: null, isBusy: false, isRemoved: false };
  const parts = { directory, discovery, peers: peersOver({}), clock, logger: NO_LOGGER };
  const servers = new Servers(parts, { cluster: OWN, holdMs: 1_000, replaced: () => undefined });
  const first = servers.unavailable();
  discovery.isRemoved = true;
  clock.advance(999);
  expect(servers.unavailable()).toBe(first);
  expect(servers.unavailable("why").cause).toBe("why");
  clock.advance(1);
  expect(servers.unavailable().message).toContain("removed");
});

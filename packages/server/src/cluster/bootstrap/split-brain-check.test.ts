import { IdentityFile } from "@dister/raft/internal/identity";
import { ManualClock, MemoryFileSystem, SeededRng } from "@dister/testing";
import { NO_LOGGER, type NodeInfo, RAFT_ROLE } from "@dister/types";
import { beforeEach, expect, it } from "vitest";
import { nodeInfo } from "../../../test/node-info.ts";
import type { KnownPeer } from "../discovery/peer-directory.ts";
import { SplitBrainCheck } from "./split-brain-check.ts";

const OLD = "00000000000000C1";
const OTHER = nodeInfo({ id: "00000000000000BB", name: "b", ip: "10.0.0.2", cluster: "00000000000000C3" });

let clock: ManualClock;
let fileSystem: MemoryFileSystem;
let discovery: { searching: string | null };
let others: { nodes: NodeInfo[] };
let free: KnownPeer[];
let search: SplitBrainCheck;
let hasPassed: boolean;

beforeEach(() => {
  clock = new ManualClock();
  fileSystem = new MemoryFileSystem();
  const directory = "/dister.db";
  const origin = { cluster: OLD, addresses: [] };
  const restored = {
    nodeId: "00000000000000AA",
    group: "g",
    clusterId: "00000000000000C2",
    accepted: null,
    logMade: true,
    origin,
  };
  fileSystem.makeDirectory(directory);
  IdentityFile.make({ fileSystem, directory, identity: restored });
  const identity = IdentityFile.open({ fileSystem, directory, group: "g", rng: new SeededRng(1) });
  discovery = { searching: "searching for other servers" };
  others = { nodes: [] };
  free = [];
  hasPassed = false;
  search = new SplitBrainCheck({
    identity,
    discovery,
    others,
    directory: { freeServers: () => free },
    clock,
    logger: NO_LOGGER,
  });
  void search.passed().then(() => (hasPassed = true));
});

const wait = (): Promise<void> => clock.pass(500, 50);

it("a restored node serves after a search that finds no other cluster, and does not search at later starts", async () => {
  await wait();
  expect([hasPassed, search.waitingFor]).toEqual([false, "searching for other servers"]);
  discovery.searching = null;
  await wait();
  expect([hasPassed, search.waitingFor]).toEqual([true, null]);
  expect(IdentityFile.read(fileSystem, "/dister.db").origin).toBeUndefined();
});

it("a restored node waits for the reset of another restored node, also while that node is silent", async () => {
  others.nodes = [OTHER];
  discovery.searching = null;
  await wait();
  others.nodes = [];
  await wait();
  expect(hasPassed).toBe(false);
  expect(search.waitingFor).toMatch(/another cluster of its group runs \(b at 10.0.0.2:4166\).*dister node reset/);
  free = [{ info: { ...OTHER, id: "00000000000000DD", cluster: "" } } as KnownPeer];
  await wait();
  expect(hasPassed).toBe(true);
});

it.each([
  ["does not wait for a follower", RAFT_ROLE.follower, true],
  ["waits for the leader", RAFT_ROLE.leader, false],
])("a restored node %s of the old cluster", async (_how, raft, passes) => {
  others.nodes = [{ ...OTHER, cluster: OLD, raft }];
  discovery.searching = null;
  await wait();
  expect(hasPassed).toBe(passes);
});

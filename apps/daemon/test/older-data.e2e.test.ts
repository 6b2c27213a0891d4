import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { IdentityFile } from "@dister/server";
import { DEFAULT_PORTS, ENTRY_KIND, encodeMembership, type LogEntry, membershipOf, ROLE } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { offlineParts } from "../src/offline/offline-parts.ts";
import { DaemonCluster } from "./daemons.ts";
import { openSavedLog, SAVED_NODE } from "./upgrade/saved-data.ts";

const { nodeId, clusterId } = SAVED_NODE;
const MEMBERS = [
  { id: nodeId, name: "node1", role: ROLE.server, voter: true, address: { host: "127.0.0.1", ports: DEFAULT_PORTS } },
];
/** At state version 1, the log of a cluster does not start with its membership. */
const FIRST: LogEntry = { index: 1, term: 1, r: 0, kind: ENTRY_KIND.empty, payload: new Uint8Array(0) };
const RAISE: LogEntry = {
  index: 2,
  term: 1,
  r: 0,
  kind: ENTRY_KIND.membership,
  payload: encodeMembership(membershipOf(MEMBERS, 2)),
};

/** Writes the data directory of a cluster that was bootstrapped with this membership, by default at state version 1. */
async function writeDirectory(
  directory: string,
  entries: { inLog: LogEntry[]; inDatabase: LogEntry[] },
  bootstrap = membershipOf(MEMBERS, 1),
): Promise<void> {
  const parts = offlineParts();
  mkdirSync(directory, { recursive: true });
  const accepted = { clusterId, membership: bootstrap };
  IdentityFile.make({ fileSystem: parts.fileSystem, directory, identity: { ...SAVED_NODE, accepted, logMade: true } });
  const log = await openSavedLog(directory);
  await log.append({ entries: entries.inLog });
  await log.append({ entries: [], hardState: { term: 1, vote: nodeId, commit: entries.inLog.length } });
  await log.close();
  const store = await parts.openStore(join(directory, "state.db"));
  await store.apply(entries.inDatabase);
  await store.close();
}

function newCluster(): DaemonCluster {
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  return cluster;
}

test.each([
  ["in the database", { inLog: [FIRST], inDatabase: [FIRST] }],
  ["only in the log", { inLog: [FIRST], inDatabase: [] }],
  ["before a raise that is only in the log", { inLog: [FIRST, RAISE], inDatabase: [FIRST] }],
])("a start and a recovery refuse state version 1 %s", async (_where, entries) => {
  const cluster = newCluster();
  await cluster.addSlot({ MinNode: 1 });
  await writeDirectory(cluster.dataDirectory(0), entries);
  const start = await cluster.run(0).ended;
  const recovery = await cluster.offline(0, "recover", "--yes");
  expect([start.code, recovery.code]).toEqual([65, 1]);
  for (const { stdout, stderr } of [start, recovery]) {
    expect(stdout + stderr).toMatch(/state version is 1: .* cannot use the data in .*dister upgrade finish/);
  }
});

test("a node that was bootstrapped at state version 1 starts if its database contains the raise", async () => {
  const cluster = newCluster();
  await cluster.addSlot({ MinNode: 1 });
  await writeDirectory(cluster.dataDirectory(0), { inLog: [FIRST, RAISE], inDatabase: [FIRST, RAISE] });
  cluster.run(0);
  await cluster.ready();
});

test("an initial member that has never received an entry starts after a recovery", async () => {
  const cluster = newCluster();
  await cluster.addSlot({ MinNode: 1 });
  const lost = { ...MEMBERS[0]!, id: "00000000000000B2", name: "node2" };
  await writeDirectory(cluster.dataDirectory(0), { inLog: [], inDatabase: [] }, membershipOf([...MEMBERS, lost], 2));
  expect(await cluster.offline(0, "recover", "--yes")).toMatchObject({ code: 0 });
  cluster.run(0);
  await cluster.ready();
});

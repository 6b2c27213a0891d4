// Lives through one change or mistake of an operator with real nodes, each in its own network namespace. The argument names the scenario.
// It prints "passed", or fails with an assertion. It prints nothing if this machine allows no namespaces.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { between } from "../src/network/link.ts";
import { isInSandbox, runInSandbox } from "../src/sandbox.ts";
import { movedClientNode, onlyIpv6, tooManyNetworks } from "./address-advice.ts";
import {
  emptyDirectories,
  largeNetwork,
  leftoverServer,
  movedWithOneList,
  nothingToScan,
  renamedClones,
  replaceAll,
  scanWithoutMinNode,
} from "./changing-servers.ts";
import { Machines } from "./group-machines.ts";
import { loneServer, openedServer, serversOfOneMachine, severalAddresses } from "./loopback-addresses.ts";

/** The original system scans by default, and its sample configuration has this `MinNode`. */
const SCAN = { Scan: true, MinNode: 2 };

async function copiedConfiguration(machines: Machines): Promise<void> {
  const configOf = (at: number) => ({
    Name: `n${at}`,
    Ip: machines.address(at),
    MinNode: 3,
    Peers: machines.addresses([0, 1, 2]),
  });
  for (const at of [0, 1, 2]) machines.start(at, configOf(at));
  const before = await machines.untilOneCluster([0, 1, 2]);
  const leader = Number(before.members.find(({ id }) => id === before.raft?.leader)!.name.slice(1));
  machines.start(3, configOf(leader));
  await machines.until(3, "the refusal of the copy", ({ waitingFor }) =>
    /give it its own Ip and Name/.test(waitingFor ?? ""),
  );
  const after = await machines.untilOneCluster([0, 1, 2]);
  assert.deepEqual(
    after.members.map(({ id }) => id),
    before.members.map(({ id }) => id),
  );

  await machines.stop(3);
  machines.start(3, configOf(3));
  await machines.untilOneCluster([0, 1, 2, 3]);
}

/** It ends with the steps of "Two clusters of one group" in docs/guides/members.md. */
async function healedPartition(machines: Machines): Promise<void> {
  const heal = machines.links.add(between([0, 1], [2, 3]), { cut: true });
  for (const at of [0, 1, 2, 3]) machines.start(at, SCAN);
  await machines.untilOneCluster([0, 1]);
  await machines.untilOneCluster([2, 3]);
  await machines.run(2, "kv set only-there saved");
  heal();
  for (const at of [0, 1, 2, 3]) {
    await machines.until(at, "the report of the second cluster", ({ nodeProblems }) =>
      nodeProblems.some(({ type }) => type === "otherCluster"),
    );
    assert.match(await machines.run(at, "status", 13), /critical +The group has a second cluster/);
    assert.match(machines.log(at), /found another cluster of this group/);
  }

  await machines.run(2, "snapshot save other.backup");
  await machines.run(2, "kv export other.jsonl");
  assert.match(await machines.run(0, "kv import other.jsonl --dry-run"), /only-there/);
  await machines.run(0, "kv import other.jsonl");
  for (const at of [2, 3]) await machines.stop(at);
  for (const at of [2, 3]) await machines.reset(at);
  for (const at of [2, 3]) machines.start(at, SCAN);
  await machines.untilOneCluster([0, 1, 2, 3]);
  await machines.until(0, "the end of the problem", ({ nodeProblems }) => nodeProblems.length === 0);
  assert.match(await machines.run(3, "kv get only-there"), /saved/);
}

async function lateAddresses(machines: Machines): Promise<void> {
  // The cluster has the highest addresses, so that the new servers find each other first.
  for (const at of [2, 3]) machines.network.readdress(at, 200 + at);
  for (const at of [2, 3]) machines.start(at, SCAN);
  await machines.untilOneCluster([2, 3]);
  const leases = [0, 1].map((at) => machines.network.withholdAddress(at));
  for (const at of [0, 1]) machines.start(at, SCAN);
  for (const at of [0, 1])
    await machines.until(at, "the wait for DHCP", ({ waitingFor }) => /private IPv4 address/.test(waitingFor ?? ""));
  await sleep(4_000);
  for (const grant of leases) grant();
  await machines.untilOneCluster([0, 1, 2, 3]);
}

async function newAddresses(machines: Machines): Promise<void> {
  const config = { ...SCAN, MinNode: 3 };
  for (const at of [0, 1, 2]) machines.start(at, config);
  const before = await machines.untilOneCluster([0, 1, 2]);
  for (const at of [0, 1, 2]) await machines.stop(at);
  for (const at of [0, 1, 2]) machines.network.readdress(at, 100 + at);
  for (const at of [0, 1, 2]) machines.start(at, config);
  assert.equal((await machines.untilOneCluster([0, 1, 2])).cluster, before.cluster);
  const wanted = machines.addresses([0, 1, 2]).join();
  await machines.until(
    0,
    "the new addresses in the log",
    ({ members }) =>
      members
        .map(({ ip }) => ip)
        .sort()
        .join() === wanted,
  );
}

async function restoreOnEveryServer(machines: Machines): Promise<void> {
  const all = [0, 1, 2];
  const config = { MinNode: 3, Peers: machines.addresses(all) };
  for (const at of all) machines.start(at, config);
  await machines.untilOneCluster(all);
  await machines.run(0, "kv set color blue");
  await machines.run(0, "snapshot save monday.backup");
  for (const at of all) await machines.stop(at);
  for (const at of all) await machines.reset(at);
  for (const at of all) await machines.run(at, `snapshot restore monday.backup --cfg n${at}.json`);
  for (const at of all) machines.start(at, config);

  // The first node may have searched before the others listened. It then serves, and reports them.
  const isHeld = ({ waitingFor }: { waitingFor: string | null }): boolean =>
    /Only one server may be restored/.test(waitingFor ?? "");
  const reports = await Promise.all(
    all.map((at) =>
      machines.until(
        at,
        "a split brain",
        (status) =>
          isHeld(status) || (status.raft !== null && status.nodeProblems.some(({ type }) => type === "otherCluster")),
      ),
    ),
  );
  const serving = all.filter((at) => !isHeld(reports[at]!));
  assert.ok(serving.length <= 1, `${serving.length} restored nodes serve`);
  const [kept = 0] = serving;
  const others = all.filter((at) => at !== kept);
  for (const at of others) {
    assert.match(await machines.run(at, "status", 6), /does not serve yet.*dister node reset/);
    await machines.run(at, "kv set color red", 1);
    await machines.run(at, "snapshot save split.backup --consistency local", 1);
  }
  for (const at of others) await machines.stop(at);
  for (const at of others) await machines.reset(at);
  for (const at of others) machines.start(at, config);
  await machines.untilOneCluster(all);
  assert.match(await machines.run(others[0]!, "kv get color"), /blue/);
}

const SCENARIOS = {
  copiedConfiguration,
  healedPartition,
  lateAddresses,
  newAddresses,
  restoreOnEveryServer,
  emptyDirectories,
  leftoverServer,
  renamedClones,
  scanWithoutMinNode,
  movedWithOneList,
  largeNetwork,
  nothingToScan,
  onlyIpv6,
  tooManyNetworks,
  movedClientNode,
  loneServer,
  openedServer,
  serversOfOneMachine,
  severalAddresses,
  replaceInPlace: replaceAll({ newName: false, newAddress: false }),
  replaceWithNewNames: replaceAll({ newName: true, newAddress: false }),
  replaceAtNewAddresses: replaceAll({ newName: false, newAddress: true }),
  replaceWithNewMachines: replaceAll({ newName: true, newAddress: true }),
};
export type Scenario = keyof typeof SCENARIOS;

const code = await runInSandbox({ ownNetwork: true });
if (code === undefined && isInSandbox()) {
  const machines = await Machines.open(4);
  try {
    await SCENARIOS[process.argv[2] as Scenario](machines);
    console.log("passed");
  } finally {
    await machines.close();
  }
}
process.exit(code ?? 0);

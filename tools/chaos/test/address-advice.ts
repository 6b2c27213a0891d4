// The scenarios of `group-life.ts` that follow advice about the addresses of a machine.
import assert from "node:assert/strict";
import type { Machines } from "./group-machines.ts";

export async function onlyIpv6(machines: Machines): Promise<void> {
  for (const at of [0, 1]) machines.network.replaceAddress(at, `fd00::${at + 1}/64`);
  machines.start(0, { MinNode: 1 });
  await machines.untilLogged(0, "peer ports listen on IPv4, but this machine has no IPv4 address");
  await machines.untilOneCluster([0]);
  await machines.stop(0);
  machines.start(0, { MinNode: 1, Listen: "::" });
  machines.start(1, { Listen: "::", Peers: ["fd00::1"] });
  await machines.untilOneCluster([0, 1]);
}

/** The network of the cluster is the last of 17, so the scan skips it. */
export async function tooManyNetworks(machines: Machines): Promise<void> {
  const grant = machines.network.withholdAddress(1);
  for (let network = 0; network < 16; network++) machines.network.addAddress(1, `10.77.${network}.1/30`);
  grant();
  machines.start(0, { MinNode: 1 });
  machines.start(1, { Scan: true });
  await machines.untilLogged(1, "too many networks to scan, skipping some: list nodes there in Peers");
  await machines.until(1, "the end of the scan", ({ waitingFor }) => /found no cluster/.test(waitingFor ?? ""));
  await machines.stop(1);
  machines.start(1, { Scan: true, Peers: [machines.address(0)] });
  await machines.untilOneCluster([0, 1]);
}

export async function movedClientNode(machines: Machines): Promise<void> {
  const old = machines.address(1);
  const config = { Role: "client", Peers: [machines.address(0)], Ip: old, Agent: { leaseMs: 4_000 } };
  const untilListedAt = (address: string) =>
    machines.until(0, `an agent at ${address}`, async () => (await machines.run(0, "node ls")).includes(address));
  const restartWith = async (Ip: string): Promise<void> => {
    await machines.stop(1);
    machines.start(1, { ...config, Ip });
    await untilListedAt(Ip);
    await machines.until(
      1,
      "a node without problems",
      ({ waitingFor, nodeProblems }) => waitingFor === null && nodeProblems.length === 0,
    );
  };
  const untilProblems = (types: string) =>
    machines.until(
      0,
      `the problems [${types}]`,
      ({ nodeProblems }) => nodeProblems.map(({ type }) => type).join() === types,
    );
  machines.start(0, { MinNode: 1 });
  machines.start(1, config);
  await machines.untilOneCluster([0]);
  await untilListedAt(old);

  await machines.stop(1);
  machines.network.readdress(1, 101);
  machines.start(1, config);
  await untilProblems("address");
  await untilListedAt(machines.address(1));
  assert.match(await machines.run(0, "status", 13), /Set Ip to the new address/);
  await restartWith(machines.address(1));
  await untilProblems("");

  // An address that the machine has never had is that of a NAT. After a start with another `Ip`, so is the old address.
  await restartWith("192.0.2.1");
  await restartWith(old);
}

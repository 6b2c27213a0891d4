// The scenarios of `group-life.ts` in which no member on another machine can tell a server its address. In each, a client node on
// another machine must get an address that it can use for the instance of the server's service file.
import assert from "node:assert/strict";
import type { Machines } from "./group-machines.ts";

const SERVER = { MinNode: 1, Agent: { directory: "services", leaseMs: 4_000 } };
const CLIENT_NODE = 1;

export async function loneServer(machines: Machines): Promise<void> {
  await startServer(machines);
  await expectMachineAddress(machines);

  await machines.run(0, "snapshot save lone.backup");
  await machines.stop(0);
  await machines.reset(0);
  await machines.run(0, "snapshot restore lone.backup --cfg n0.json");
  await startServer(machines);
  await expectMachineAddress(machines);
  assert.doesNotMatch(machines.log(0), /a member's address changed/);

  machines.network.readdress(0, 101);
  await expectMachineAddress(machines);
}

export async function openedServer(machines: Machines): Promise<void> {
  await startServer(machines, { Listen: "127.0.0.1" });
  await untilInstanceAt(machines, 0, "127.0.0.1");
  await machines.run(0, "status");
  await machines.stop(0);
  await startServer(machines, { Listen: "::" });
  await expectMachineAddress(machines);
}

export async function serversOfOneMachine(machines: Machines): Promise<void> {
  const config = { MinNode: 2, Peers: ["127.0.0.1:4166", "127.0.0.1:5166"] };
  machines.start(2, { ...config, Ports: { raft: 5166, repl: 5167, api: 5168 } }, { on: 0 });
  await startServer(machines, config);
  await expectMachineAddress(machines);
}

export async function severalAddresses(machines: Machines): Promise<void> {
  machines.network.addAddress(0, "172.17.0.1/16");
  for (const Ip of ["", "localhost"]) {
    await startServer(machines, { Ip });
    assert.match(await machines.run(0, "status", 13), /Set Ip to 10\.66\.0\.1 or 172\.17\.0\.1/);
    await machines.stop(0);
  }
  await startServer(machines, { Ip: machines.address(0) });
  await expectMachineAddress(machines);
}

async function startServer(machines: Machines, config: object = {}): Promise<void> {
  machines.writeFile("services/web.json", JSON.stringify({ service: { name: "web", port: 80 } }));
  machines.start(0, { ...SERVER, ...config });
  await machines.until(
    0,
    "the service",
    async ({ waitingFor }) => waitingFor === null && (await machines.run(0, "service ls")).includes("web"),
  );
}

async function expectMachineAddress(machines: Machines): Promise<void> {
  machines.start(CLIENT_NODE, { Role: "client", Peers: [machines.address(0)] });
  await untilInstanceAt(machines, CLIENT_NODE, machines.address(0));
  await machines.until(0, "a cluster without problems, except for having two servers", ({ nodeProblems }) =>
    nodeProblems.every(({ type }) => type === "noSpareVoter"),
  );
  await machines.stop(CLIENT_NODE);
}

async function untilInstanceAt(machines: Machines, at: number, address: string): Promise<void> {
  const hosts = async (): Promise<string[]> =>
    JSON.parse(await machines.run(at, "service get web --json")).data.instances.map(
      ({ host }: { host: string }) => host,
    );
  await machines.until(
    at,
    `an instance at ${address}`,
    async ({ waitingFor }) => waitingFor === null && (await hosts()).join() === address,
  );
}

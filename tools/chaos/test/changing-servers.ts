// The scenarios of `group-life.ts` in which servers are replaced or renamed, or return without their data.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect } from "@dister/client";
import { waitFor } from "../src/wait-for.ts";
import type { Machines } from "./group-machines.ts";

const SERVERS = [0, 1, 2];
const CLIENT_NODE = 3;
const OPEN_API = { Api: { host: "0.0.0.0" }, Insecure: true };
/** The last byte of a server's new address is this number plus its position. */
const MOVED_TO = 100;

const urlOf = (host: string): string => `http://${host}:4168`;

/** Waits as the guide says, and for nothing else. */
async function untilReady(machines: Machines, at: number): Promise<void> {
  const isReady = async (): Promise<boolean> => {
    const url = `${urlOf(machines.address(at))}/health/ready`;
    const reply = await fetch(url, { signal: AbortSignal.timeout(2_000) }).catch(() => undefined);
    return reply?.ok === true;
  };
  assert.ok(await waitFor(isReady, 300_000), machines.log(at));
}

/** Starts three servers without `MinNode`, and a client node. Returns the configuration of the servers. */
async function startCluster(machines: Machines, more: object = {}): Promise<object> {
  const config = { ...OPEN_API, Peers: machines.addresses(SERVERS) };
  for (const at of SERVERS) machines.start(at, { ...config, ...more });
  machines.start(CLIENT_NODE, { ...config, Role: "client" });
  for (const at of [...SERVERS, CLIENT_NODE]) await untilReady(machines, at);
  return config;
}

/** Writes new keys until `signal` aborts, and returns those that were acknowledged, and the errors. */
async function writeUntil(signal: AbortSignal, client: Client, prefix: string) {
  const keys: string[] = [];
  const errors: string[] = [];
  for (let count = 0; !signal.aborted; count++) {
    await client.kv.set(`${prefix}/${count}`, "written").then(
      () => keys.push(`${prefix}/${count}`),
      (error: Error) => errors.push(`${prefix}: ${error.message}`),
    );
    await sleep(50);
  }
  return { keys, errors };
}

/** Kills and replaces each server, while one program writes through the client node, and another directly to the servers. */
export function replaceAll({ newName, newAddress }: { newName: boolean; newAddress: boolean }) {
  return async (machines: Machines): Promise<void> => {
    const config = await startCluster(machines);
    const movedHosts = newAddress ? SERVERS.map((at) => machines.address(at).replace(/\d+$/, `${MOVED_TO + at}`)) : [];
    const direct = connect({ urls: [...machines.addresses(SERVERS), ...movedHosts].map(urlOf) });
    const local = connect({ urls: [urlOf(machines.address(CLIENT_NODE))] });
    const done = new AbortController();
    const writers = [writeUntil(done.signal, direct, "direct"), writeUntil(done.signal, local, "local")];
    for (const at of SERVERS) {
      await machines.stop(at, "SIGKILL");
      if (newAddress) machines.network.readdress(at, MOVED_TO + at);
      const Peers = machines.addresses(SERVERS);
      machines.start(at, { ...config, Peers, SavePath: `empty${at}`, ...(newName && { Name: `new${at}` }) });
      await untilReady(machines, at);
    }
    done.abort();
    const results = await Promise.all(writers);

    await machines.stop(CLIENT_NODE);
    machines.start(CLIENT_NODE, { ...config, Role: "client" });
    await untilReady(machines, CLIENT_NODE);
    const stored = new Set<string>();
    for await (const { key } of local.kv.list()) stored.add(key);
    for (const { keys, errors } of results) {
      assert.ok(keys.length > 0);
      assert.deepEqual({ errors, lost: keys.filter((key) => !stored.has(key)) }, { errors: [], lost: [] });
    }
    console.error(`${stored.size} acknowledged writes`);
    if (newName) {
      assert.match(await machines.run(0, "status", 13), /dister node rm/);
      await machines.run(0, "node rm n0 n1 n2");
    }
    await machines.untilOneCluster(SERVERS);
  };
}

/** Two servers return with empty directories. The third has the only data, and the operator recovers from it. */
export async function emptyDirectories(machines: Machines): Promise<void> {
  const config = await startCluster(machines);
  const cached = async () =>
    (await fetch(`${urlOf(machines.address(CLIENT_NODE))}/api/v1/values/color?consistency=local`)).text();
  await machines.run(CLIENT_NODE, "kv set color blue");
  await cached();
  await machines.run(2, "kv get color");
  for (const at of SERVERS) await machines.stop(at);
  for (const at of [0, 1]) machines.start(at, { ...config, SavePath: `empty${at}` });
  const silence = `no answer from ${machines.address(2)}:4166 in Peers`;
  for (const at of [0, 1])
    await machines.until(at, silence, ({ waitingFor }) => waitingFor?.includes(silence) === true);
  assert.match(await cached(), /blue/);

  await machines.run(2, "recover --yes --cfg n2.json");
  machines.start(2, config);
  await machines.untilOneCluster(SERVERS);
  await untilReady(machines, CLIENT_NODE);
  assert.match(await machines.run(CLIENT_NODE, "kv get color"), /blue/);
}

/** The operator recovers from one server, while another one still runs without a leader. The client node must not stay with that one. */
export async function leftoverServer(machines: Machines): Promise<void> {
  const config = await startCluster(machines);
  await machines.run(CLIENT_NODE, "kv set color blue");
  await machines.run(2, "kv get color");
  for (const at of [1, 2]) await machines.stop(at);
  // The last server may lead for another election timeout, and a recovered node refuses to serve beside a leader.
  const health = async () => (await fetch(`${urlOf(machines.address(0))}/health/ready`)).text();
  assert.ok(await waitFor(async () => (await health()).includes("no leader"), 60_000));
  await machines.run(2, "recover --yes --cfg n2.json");
  machines.start(2, config);
  await untilReady(machines, 2);
  await machines.run(2, "kv set color green");
  const color = async () => (await fetch(`${urlOf(machines.address(CLIENT_NODE))}/api/v1/values/color`)).text();
  assert.ok(await waitFor(async () => (await color()).includes("green"), 60_000));
}

/** Three clones with one name and a service file are renamed, as `status` advises. */
export async function renamedClones(machines: Machines): Promise<void> {
  machines.writeFile("services/web.json", JSON.stringify({ service: { name: "web", port: 80 } }));
  const Agent = { directory: "services" };
  const config = await startCluster(machines, { Name: "clone", Agent });
  assert.match(await machines.run(0, "status", 13), /Give each its own Name/);
  for (const at of SERVERS) {
    await machines.stop(at);
    machines.start(at, { ...config, Agent });
    await untilReady(machines, at);
  }
  const ids = async () =>
    (await machines.run(0, "service get web --json"))
      .match(/web@\w+/g)
      ?.sort()
      .join();
  assert.ok(await waitFor(async () => (await ids()) === "web@n0,web@n1,web@n2", 60_000), await ids());
}

/** The client node starts first, and the servers are told the line that they lack. */
export async function scanWithoutMinNode(machines: Machines): Promise<void> {
  const config = { ...OPEN_API, Scan: true };
  machines.start(CLIENT_NODE, { ...config, Role: "client", Listen: "127.0.0.1" });
  await sleep(8_000);
  for (const at of SERVERS) machines.start(at, config);
  for (const at of SERVERS)
    await machines.until(at, "advice", ({ waitingFor }) => /"MinNode": 3/.test(waitingFor ?? ""));
  await machines.stop(0);
  machines.start(0, { ...config, MinNode: 3 });
  await machines.untilOneCluster(SERVERS);
  await untilReady(machines, CLIENT_NODE);
}

/** All servers return with new addresses, and only the last one to start knows where the others are. It cannot become the leader. */
export async function movedWithOneList(machines: Machines): Promise<void> {
  await startCluster(machines);
  await machines.stop(2);
  await machines.run(0, "kv set color blue");
  for (const at of [0, 1]) await machines.stop(at);
  for (const at of SERVERS) machines.network.readdress(at, MOVED_TO + at);
  for (const at of SERVERS) machines.start(at, { Peers: at === 2 ? machines.addresses(SERVERS) : [] });
  await machines.untilOneCluster(SERVERS);
}

/** Four servers scan in one /22, two in each of two /24. They follow the advice of their problem. */
export async function largeNetwork(machines: Machines): Promise<void> {
  const hosts = ["10.77.0.1", "10.77.0.2", "10.77.1.1", "10.77.1.2"];
  for (const [at, host] of hosts.entries()) machines.network.replaceAddress(at, `${host}/22`);
  for (const at of hosts.keys()) machines.start(at, { Scan: true });
  for (const at of hosts.keys()) {
    await machines.until(at, "the end of the scan", ({ waitingFor }) => /set MinNode/.test(waitingFor ?? ""));
    assert.match(await machines.run(at, "status", 6), /The scan covers only a \/24/);
  }
  for (const at of hosts.keys()) await machines.stop(at);
  for (const at of hosts.keys()) machines.start(at, { Scan: true, Peers: [hosts[0], hosts[2]] });
  await machines.untilOneCluster([...hosts.keys()]);
  await machines.until(0, "the end of the problem", ({ nodeProblems }) => nodeProblems.length === 0);
}

/** Servers with `Scan` have only addresses that are not private. */
export async function nothingToScan(machines: Machines): Promise<void> {
  const Peers = SERVERS.map((at) => `192.0.2.${at + 1}`);
  for (const at of SERVERS) machines.network.replaceAddress(at, `${Peers[at]}/24`);
  machines.start(0, { Scan: true });
  await machines.untilLogged(0, "no private IPv4 network to scan: list other nodes in Peers");
  await machines.stop(0);
  for (const at of SERVERS) machines.start(at, { Scan: true, Peers });
  await machines.untilOneCluster(SERVERS);
}

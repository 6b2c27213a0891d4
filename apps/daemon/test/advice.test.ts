// Follows the advice of a node that was configured by hand to change a setting.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePort, sampleOf, until } from "@dister/testing/internal";
import { newTokenSecret } from "@dister/types/internal";
import { systemRng } from "@dister/types/system";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { type CreateNodeOptions, createNode, type RunningNode } from "../src/index.ts";
import { writeCertificate } from "./certificates.ts";
import { api } from "./daemons.ts";

/** An address from a range for documentation, which no machine has. */
const LOST = "192.0.2.77";
const HERE = "127.0.0.1";
const Secret = "a secret that is long enough for a test";
const Ports = { raft: 0, repl: 0, api: 0 };
const directory = mkdtempSync(join(tmpdir(), "dister-advice-"));
const file = (name: string): string => join(directory, name);
const Tls = { cert: file("one.pem"), key: file("one-key.pem"), ca: file("ca.pem") };
await writeCertificate(directory, "one");
writeFileSync(file("secret"), Secret, { mode: 0o600 });

const neighbor = await createNode({ SavePath: file("neighbor"), Ports });
const taken = neighbor.ports.api;
const free = await reservePort();
afterAll(async () => {
  free.release();
  await neighbor.stop();
  rmSync(directory, { recursive: true });
});

async function start(options: CreateNodeOptions = {}, Name = "one"): Promise<RunningNode> {
  const running = await createNode({ Name, SavePath: file(`data/${Name}`), Ports, ...options });
  onTestFinished(() => running.stop());
  await until(() => running.node.notReady === undefined);
  return running;
}

async function startWithData(options: CreateNodeOptions = {}): Promise<RunningNode> {
  rmSync(file("data"), { recursive: true, force: true });
  const running = await start(options);
  await api(running.url, "POST", "/api/v1/batch/set-keys", { key: "precious" });
  return running;
}

async function expectData({ url }: RunningNode, headers = {}): Promise<void> {
  expect(await api(url, "GET", "/api/v1/values/key", undefined, headers)).toMatchObject({ data: "precious" });
}

type Row = [advice: string, mistake: CreateNodeOptions, correction: CreateNodeOptions];

const ROWS: readonly Row[] = [
  ["set Ip and Listen to the new address", { Ip: LOST, Listen: LOST, Secret }, { Ip: HERE, Listen: HERE }],
  ["set Api.host to the new address", { Api: { host: LOST }, Tls }, { Api: { host: HERE } }],
  [
    "set Consul.host to the new address",
    { Consul: { host: LOST, port: free.port }, Tls },
    { Consul: { host: HERE, port: free.port } },
  ],
  [
    "set Dns.host to the new address",
    { Dns: { host: LOST, port: free.port } },
    { Dns: { host: HERE, port: free.port } },
  ],
  ["Set Listen to an address such as 0.0.0.0", { Peers: ["peer.invalid"] }, { Listen: "0.0.0.0", Secret }],
  ["Set Listen to an IPv6 address", { Peers: ["[::1]:1"], Secret }, { Listen: "::" }],
  ["only for listening. Set Ip", { Ip: "0.0.0.0" }, { Ip: HERE }],
  [
    "in Agent.directory. Set Ip",
    { Agent: { directory: file("services") }, Dns: { host: "0.0.0.0", port: free.port } },
    { Ip: HERE },
  ],
  ["Set Secret or Tls", { Listen: "0.0.0.0" }, { Secret }],
  ["Set Tls and create tokens", { Api: { host: "0.0.0.0" } }, { Tls }],
  ["Remove one of them", { Secret, SecretFile: file("secret") }, { Secret: "" }],
  ["Remove one of them", { Agent: { token: "a", tokenFile: file("secret") } }, { Agent: { token: "a" } }],
  [
    "Choose a directory beside it",
    { Backups: { directory: file("data/one/dister.db/b") } },
    { Backups: { directory: file("data/one/b") } },
  ],
  ["A server needs both, with different values", { ClientSecret: Secret }, { Secret: `not ${Secret}` }],
  ["Correct Group", { Group: "other" }, { Group: "default.group.dister" }],
  ["change Ports.raft", { Ports: { ...Ports, raft: taken } }, { Ports }],
  ["change Ports.repl", { Ports: { ...Ports, repl: taken } }, { Ports }],
  ["change Ports.api", { Ports: { ...Ports, api: taken } }, { Ports }],
  ["change Consul.port", { Consul: { port: taken } }, { Consul: { port: free.port } }],
  ["change Dns.port", { Dns: { port: taken } }, { Dns: { port: free.port } }],
];

test.each(sampleOf(ROWS, 4))(
  "a server starts with its data after the advice: %s",
  { tags: "slow" },
  async (advice, mistake, correction) => {
    await (await startWithData()).stop();
    await expect(start(mistake)).rejects.toThrow(advice);
    await expectData(await start({ ...mistake, ...correction }));
  },
);

test("a client node starts after the advice on Backups.directory and Peers, and refers to a server", {
  tags: "slow",
}, async () => {
  const Backups = { directory: file("data/backups") };
  await expect(start({ Role: "client", Backups }, "two")).rejects.toThrow("Set it on a server");
  const server = await startWithData({ Backups });
  await expect(start({ Role: "client" }, "two")).rejects.toThrow("List at least one server in Peers");
  const client = await start({ Role: "client", Peers: [`${HERE}:${server.ports.raft}`] }, "two");
  await expectData(client);
  expect((await api(client.url, "GET", "/api/v1/cluster/snapshot")).detail).toContain("send the request to a server");
  await expect.poll(async () => (await fetch(`${server.url}/api/v1/cluster/snapshot`)).text()).toContain("precious");
});

test.each(["one", "two"])(
  "an agent with the name of the node %s joins under another Name",
  { tags: "slow" },
  async (Name) => {
    const server = await startWithData();
    const options = { Role: "client" as const, Peers: [`${HERE}:${server.ports.raft}`] };
    const joinAgent = ({ node }: RunningNode) => ("agent" in node ? node.agent : node.agents.own).join();
    await joinAgent(await start(options, "two"));
    const namesake = await start({ ...options, Name }, "three");
    await expect(joinAgent(namesake)).rejects.toThrow("set another Name");
    await namesake.stop();
    const renamed = await start(options, "three");
    await joinAgent(renamed);
    await expectData(renamed);
  },
);

test("a full state takes writes again with a higher State.bytesMax", { tags: "slow" }, async () => {
  const full = await startWithData({ State: { bytesMax: 1_048_576 } });
  const write = ({ url }: RunningNode, key: string) =>
    api(url, "POST", "/api/v1/batch/set-keys", { [key]: "x".repeat(400_000) });
  for (const key of "abc") await write(full, key);
  expect((await write(full, "d")).detail).toContain("Raise it on all servers");
  await full.stop();
  const raised = await start({ State: { bytesMax: 4_194_304 } });
  expect(await write(raised, "d")).toMatchObject({ status: 200 });
  await expectData(raised);
});

test("a token can be created after the bootstrap that the refusal names", { tags: "slow" }, async () => {
  const server = await startWithData();
  const create = (headers = {}) =>
    api(server.url, "POST", "/api/v1/tokens", { name: "app", rules: ["kv:read"] }, headers);
  expect((await create({ authorization: `Bearer ${newTokenSecret(systemRng)}` })).detail).toContain("without a token");
  expect((await create()).detail).toContain("run `dister token bootstrap` first");
  const { secret } = (await api(server.url, "POST", "/api/v1/tokens/bootstrap", {})).data as { secret: string };
  expect((await create()).detail).toContain("Send it in the header Authorization: Bearer");
  expect((await create({ authorization: `Bearer ${secret.slice(0, -4)}` })).detail).toContain("copied completely");
  const headers = { authorization: `Bearer ${secret}` };
  expect(await create(headers)).toMatchObject({ status: 200 });
  await expectData(server, headers);
});

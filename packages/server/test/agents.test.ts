import { passesOwnChecks } from "@dister/model/services";
import { until } from "@dister/testing/internal";
import { ROLE, type ServiceInstance } from "@dister/types";
import { afterEach, expect, it } from "vitest";
import type { AgentOptions } from "../src/features/agents/agent.ts";
import { agentIdOf } from "../src/features/agents/agent-registry.ts";
import { Backend } from "./backend.ts";
import { MemoryCluster, ready, request, type TestClient, type TestNode } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";

let cluster: MemoryCluster;
afterEach(async () => {
  await cluster.close();
  await Backend.closeAll();
});

async function startAgent(number: number, options: AgentOptions & { name?: string } = {}) {
  const { name = `client${number}`, ...agent } = options;
  const client = await cluster.startClient(number, { peers: [1, 2, 3], name, agent });
  await ready(client);
  return client;
}

const instances = (): readonly ServiceInstance[] =>
  [...cluster.nodes.values()][0]!.state.service("web")?.instances ?? [];
const statuses = (): string =>
  instances()
    .map((one) => Number(passesOwnChecks(one)))
    .join();
const register = (node: { url: string }, definitions: object[], headers = {}) => {
  const list = definitions.map((one, at) => ({ id: `i${at}`, host: "127.0.0.1", port: 1, ...one }));
  return request(node, "POST", "/api/v1/batch/set-services", [{ name: "web", instances: list }], headers);
};
const checked = ({ port }: Backend) => ({ port, checks: [{ type: "http", url: "/", intervalMs: 100, fall: 1 }] });

async function found(): Promise<TestClient> {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  return startAgent(9, { leaseMs: 1_000 });
}

it("a machine that is gone loses all its instances, whatever their checks, and they return with its agent", {
  tags: "slow",
}, async () => {
  const agent = await found();
  const backend = await Backend.open();
  const reported = { checks: [{ type: "ttl", ttlMs: 3_600_000 }], start: "passing" };
  await register(agent, [checked(backend), { checks: [] }, reported, { host: "db.invalid", checks: [] }]);
  await until(() => statuses() === "1,1,1,1");
  await agent.stop();
  await cluster.leader!.kill();
  await until(() => statuses() === "0,0,0,1");

  backend.status = 500;
  await startAgent(9);
  await until(() => !instances().some(({ away }) => away));
  expect(statuses()).toBe("0,1,1,1");
  backend.status = 200;
  await until(() => statuses() === "1,1,1,1");
});

it("an agent receives any number of checks, and stops those that were removed", { tags: "slow" }, async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  const agent = await startAgent(9);
  const { port } = await Backend.open();
  await register(
    agent,
    Array.from({ length: 250 }, () => ({ port, checks: [{ type: "tcp", intervalMs: 1_000 }] })),
  );
  await until(() => instances().length === 250 && instances().every(passesOwnChecks));
  expect(cluster.leader!.node.agents.own.stats().targets).toBe(0);
  await request(agent, "DELETE", "/api/v1/services/web");
  await until(() => agent.node.agent.stats().targets === 0);
});

it("the name of an agent is taken during its lease, and then goes to a new one without the old instances", async () => {
  cluster = new MemoryCluster();
  const [server] = await cluster.bootstrap(3);
  const first = await startAgent(8, { name: "Web", leaseMs: 3_600_000 });
  await register(first, [{ checks: [] }]);
  const second = await startAgent(9, { name: "web" });
  await expect(second.node.agent.join()).rejects.toThrow(
    /If it has stopped, .* within 3600 s. If it still runs, set another Name/,
  );
  await expect((await startAgent(7, { name: "node1" })).node.agent.join()).rejects.toThrow(
    "a member already has the name",
  );
  await first.stop();
  const leases = [...server!.state.leases()].map(({ id }) => `id=${id}`);
  await request(server!, "DELETE", `/api/v1/leases/-?${leases.join("&")}`);
  const id = await second.node.agent.join();
  await until(() => server!.state.machine("web")?.agent === id);
  expect(server!.state.service("web")).toBeUndefined();
});

it("a copy of the data directory on another machine and under another name is another agent", async () => {
  let agentIp = "10.0.0.9";
  cluster = new MemoryCluster({ ipOf: (number) => (number === 9 ? agentIp : "127.0.0.1") });
  await cluster.bootstrap(3);
  const original = await startAgent(9);
  const id = await original.node.agent.join();
  await original.stop();
  agentIp = "10.0.0.10";
  expect(await (await startAgent(9, { name: "copy" })).node.agent.join()).not.toBe(id);
});

it.each([
  ["a client node", 9],
  ["a server", 3],
])("a drained machine is renamed, and stays drained, when %s restarts under another name", async (_role, number) => {
  cluster = new MemoryCluster();
  const [server] = await cluster.bootstrap(3);
  const machines = async () =>
    (await request<{ items: { name: string; mode: string }[] }>(server!, "GET", "/api/v1/machines")).body.items;
  const old = number === 9 ? await startAgent(9, { name: "node9", leaseMs: 3_600_000 }) : cluster.nodes.get(3)!;
  const join = ({ node }: TestClient | TestNode) => ("agent" in node ? node.agent : node.agents.own).join();
  await join(old);
  await request(server!, "PUT", `/api/v1/machines/node${number}/mode`, { mode: "draining" });
  const before = await machines();
  expect(before).toContainEqual(expect.objectContaining({ name: `node${number}`, mode: "draining" }));
  await old.stop();
  const options = { name: "renamed", minNode: 3, peers: [1, 2] };
  const renamed = number === 9 ? await startAgent(9, { name: "renamed" }) : await cluster.start(3, options);
  await ready(renamed);
  await until(() => server!.state.machine("renamed") !== undefined);
  await expect.poll(machines).toEqual(before.map((one) => (one.mode === "active" ? one : { ...one, name: "renamed" })));
});

it("a copy of the data directory can neither join nor make the original leave", async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  const original = await startAgent(9, { leaseMs: 3_600_000 });
  await original.node.agent.join();
  await original.stop();
  const copy = await startAgent(9, { place: { directory: "another", boot: "" } });
  await expect(copy.node.agent.join()).rejects.toThrow("a copy of the data directory of client9");
  expect((await request(copy, "POST", "/api/v1/machines/leave", {})).body.detail).toContain(
    "a copy of the data directory",
  );
});

it("a client node can neither read the checks of another agent, nor report on them, nor renew its lease", async () => {
  cluster = new MemoryCluster();
  const [server] = await cluster.bootstrap(3);
  const agent = await startAgent(9);
  const backend = await Backend.open();
  await register(agent, [{ port: backend.port, checks: [{ type: "http", url: "/", headers: "x-password: open" }] }]);
  await until(() => statuses() === "1");
  const info = {
    ...server!.node.components.self.info(),
    id: agent.id,
    role: ROLE.client,
    ports: { raft: 1, repl: 2, api: 0 },
  };
  await agent.stop();
  const peer = cluster.network.join(() => info);
  peer.setPeer(server!.id, { host: "127.0.0.1", ports: server!.node.components.self.info().ports });
  await until(() => peer.isUp(server!.id));
  const send = async (method: string, fields: object) => {
    const body = Buffer.from(
      JSON.stringify({
        key: "other",
        ip: "",
        addresses: [],
        place: { directory: "", boot: "" },
        isCopy: false,
        version: "",
        offset: 0,
        waitMs: 0,
        leaseMs: 60_000,
        ...fields,
      }),
    );
    return Buffer.from(await peer.call(server!.id, method, body, { timeoutMs: 30_000 })).toString();
  };
  await expect(send("agent.sync", { name: "client9" })).rejects.toMatchObject({ code: "DISTER_ERR_LEASE_NOT_FOUND" });
  expect(await send("agent.join", { name: "evil" })).toContain(agentIdOf({ key: "other", name: "evil" }));
  expect(JSON.parse(await send("agent.sync", { name: "evil" })).checks).toEqual([]);
  const vote = {
    key: "web/i0 1",
    definedIndex: instances()[0]!.definedIndex,
    status: 0,
    output: "forged",
    cause: "noAnswer",
    latencyMs: null,
    checks: 1,
  };
  await send("agent.votes", { name: "evil", votes: [vote], isAll: true });
  expect(JSON.stringify((await request(server!, "GET", "/api/v1/services/web/checks")).body)).not.toContain("forged");

  // Nor can a registration move a stored password to it.
  const [stored] = (await request<{ instances: object[] }>(server!, "GET", "/api/v1/services/web")).body.instances;
  expect(
    (await register(server!, [{ ...stored, agent: agentIdOf({ key: "other", name: "evil" }) }])).body.detail,
  ).toContain("the actual value");
});

it("with tokens, an agent needs the right for its name, and loses its lease with its token", async () => {
  const secured = await securedCluster();
  const { root, client, tokenWith, asRoot } = secured;
  cluster = secured.cluster;
  await expect(client.node.agent.join()).rejects.toMatchObject({ code: "DISTER_ERR_FORBIDDEN" });
  expect((await register(client, [{ checks: [] }], bearer(root))).status).toBe(200);
  await until(() => instances().length === 1);
  expect(instances()[0]).not.toHaveProperty("agent");

  const { id, secret: token } = await tokenWith(["agent web1"]);
  await expect((await startAgent(7, { name: "db1", token })).node.agent.join()).rejects.toThrow("'agent db1'");
  await register(await startAgent(8, { name: "web1", token, leaseMs: 1_000 }), [{ checks: [] }], bearer(root));
  await until(() => instances()[0]!.agent !== undefined && statuses() === "1");
  expect((await asRoot("DELETE", `/api/v1/tokens/${id}`)).status).toBe(200);
  await until(() => statuses() === "0");
});

it("a client node stays drained when a server with its name is removed", async () => {
  cluster = new MemoryCluster({ ipOf: (number) => `127.0.0.${number}` });
  const [server] = await cluster.bootstrap(3);
  await (await startAgent(9, { leaseMs: 3_600_000 })).node.agent.join();
  await request(server!, "PUT", "/api/v1/machines/client9/mode", { mode: "draining" });
  const misnamed = await cluster.start(4, { peers: [1], name: "client9" });
  await ready(misnamed);
  expect((await request(server!, "DELETE", `/api/v1/members/${misnamed.id}`)).status).toBe(204);
  expect(cluster.state.machine("client9")?.mode).toBe("draining");
});

it("the refusal of a client node with the name of a member gives the client node's address", async () => {
  cluster = new MemoryCluster({ ipOf: (number) => `127.0.0.${number}` });
  const [server] = await cluster.bootstrap(3);
  await startAgent(9, { name: "node1" });
  const status = async () => JSON.stringify((await request(server!, "GET", "/api/v1/cluster/status")).body);
  await expect.poll(status).toContain("the client node at 127.0.0.9");
  expect(await status()).toContain('"title":"client node node1: ');
});

it("a drain is refused while two running members on different machines have its name", async () => {
  cluster = new MemoryCluster({ ipOf: (number) => `127.0.0.${number}` });
  const [server] = await cluster.bootstrap(3);
  const clone = await cluster.start(4, { peers: [1], name: "node1" });
  await ready(clone);
  const drain = () => request(server!, "PUT", "/api/v1/machines/node1/mode", { mode: "draining" });
  expect((await drain()).body.detail).toContain("127.0.0.1 and 127.0.0.4");
  expect(cluster.state.machine("node1")).toBeUndefined();
  const { items: listed } = (await request<{ items: object[] }>(server!, "GET", "/api/v1/machines?name=node1")).body;
  expect(listed).toMatchObject([{ address: "127.0.0.1" }, { address: "127.0.0.4" }]);
  await clone.stop();
  await ready(await cluster.start(4, { name: "node4" }));
  await until(() => server!.node.status!.membership.members.some(({ name }) => name === "node4"));
  expect((await drain()).status).toBe(200);
});

it("an instance cannot be resumed while its machine or its process drains it", async () => {
  cluster = new MemoryCluster();
  const [server] = await cluster.bootstrap(1);
  const put = (path: string, body: object) => request(server!, "PUT", `/api/v1/${path}`, body);
  const setMode = (body: object) => put("services/web/instances/a/mode", body);
  const { id: lease } = (await request<{ id: number }>(server!, "POST", "/api/v1/leases", { ttlMs: 600_000 })).body;
  await put("services/web/instances/a", { host: "127.0.0.1", machine: "node1", checks: [], lease });
  const refusal = (text: string) => ({ status: 409, body: { detail: expect.stringContaining(text) } });

  await put("machines/node1/mode", { mode: "draining" });
  expect(await setMode({ mode: "active" })).toMatchObject(refusal("dister node resume node1"));
  await setMode({ mode: "maintenance" });
  expect(await setMode({ mode: "active" })).toMatchObject(refusal("dister node resume node1"));
  await put("machines/node1/mode", { mode: "active" });

  await setMode({ mode: "draining", lease });
  expect(await setMode({ mode: "active" })).toMatchObject(refusal("its own process"));
  await setMode({ mode: "active", lease });
  expect(await setMode({ mode: "active" })).toMatchObject({ status: 200 });
  expect(cluster.state.instance({ service: "web", id: "a" })?.mode).toBe("active");
});

it("a drain follows the data of a client node to another name and address, but not to other clones of its image", async () => {
  let host = 10;
  cluster = new MemoryCluster({ ipOf: (number) => (number === 9 ? `10.0.0.${host}` : "127.0.0.1") });
  const [server] = await cluster.bootstrap(3);
  const setMode = (name: string, mode: string) => request(server!, "PUT", `/api/v1/machines/${name}/mode`, { mode });
  const modeAfterStart = async (name: string) => {
    const client = await startAgent(9, { name });
    await client.node.agent.join();
    await client.stop();
    return cluster.state.machine(name)?.mode;
  };
  await modeAfterStart("old");
  await setMode("old", "draining");
  host++;
  expect(await modeAfterStart("new")).toBe("draining");
  await setMode("new", "active");
  expect(await modeAfterStart("new")).toBe("active");
  host++;
  // This node has the same key as `old`, but its data comes from `new`.
  expect([await modeAfterStart("clone"), cluster.state.machine("old")?.mode]).toEqual(["active", "draining"]);
});

it("a client node that would join again is removed only after it has stopped", { tags: "slow" }, async () => {
  cluster = new MemoryCluster();
  const [server] = await cluster.bootstrap(3);
  const client = await startAgent(9, { leaseMs: 3_000 });
  await client.node.agent.join();
  const refused = await request(server!, "DELETE", "/api/v1/members/-?name=node3&name=client9");
  expect([refused.status, refused.body.detail]).toEqual([409, expect.stringContaining("Stop it")]);
  expect(server!.node.status!.membership.members).toHaveLength(3);
  await client.stop();
  await until(() => cluster.state.machine("client9")!.lease === undefined);
  expect((await request(server!, "DELETE", "/api/v1/members/client9")).status).toBe(204);
  expect(cluster.state.machine("client9")).toBeUndefined();
});

it("heartbeats tell an agent of a drain and of a removal at another node", async () => {
  cluster = new MemoryCluster();
  const [server] = await cluster.bootstrap(3);
  const client = await startAgent(9);
  const { agent } = client.node;
  await register(client, [{ checks: [] }]);
  await until(() => agent.instancesVersion !== "");
  const registered = agent.instancesVersion;
  await request(server!, "PUT", "/api/v1/services/web/instances/i0/mode", { mode: "draining" });
  await until(() => agent.instancesVersion !== registered);
  await request(server!, "DELETE", "/api/v1/services/web");
  await until(() => agent.instancesVersion === "");
});

it("an agent holds the results of its checks until its node has delivered what is waiting", async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  const client = await startAgent(9);
  const [asked, delivered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  client.node.agent.beforeResults = () => {
    asked.resolve();
    return delivered.promise;
  };
  const backend = await Backend.open();
  await register(client, [checked(backend)]);
  await asked.promise;
  await request(client, "POST", "/api/v1/batch/set-keys", { later: "than the result" });
  expect(statuses()).toBe("0");
  delivered.resolve();
  await until(() => statuses() === "1");
});

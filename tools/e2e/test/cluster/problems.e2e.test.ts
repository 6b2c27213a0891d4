// Each test causes a problem, does what `dister status` advises, and sees the problem end with the data intact.

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePort, until } from "@dister/testing/internal";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { run } from "../../../../apps/cli/src/index.ts";
import { Capture } from "../../../../apps/cli/test/capture.ts";
import { type CreateNodeOptions, createNode, type RunningNode } from "../../../../apps/daemon/src/index.ts";
import { certificate, nodePem } from "../../../../packages/wire/test/certificates.ts";

const Ports = { raft: 0, repl: 0, api: 0 };
const nodes: RunningNode[] = [];
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-problems-"));
});

afterEach(async () => {
  for (const node of nodes.splice(0).reverse()) await node.stop();
  rmSync(directory, { recursive: true });
});

/** Starts a node. The first node of a test stores the key that must survive. */
async function start(data: string, options: CreateNodeOptions = {}): Promise<RunningNode> {
  const node = await createNode({ Name: data, SavePath: join(directory, data), Ports, ...options });
  nodes.push(node);
  await until(() => node.node.notReady === undefined, `${data} is ready`);
  if (nodes.length === 1) await dister(node, "kv", "put", "kept", "intact");
  return node;
}

const peersOf = ({ ports }: RunningNode): string[] => [`127.0.0.1:${ports.raft}`];

async function dister({ url }: RunningNode, ...argv: string[]): Promise<string> {
  const io = new Capture({ DISTER_URL: url });
  const code = await run(argv, io);
  return `exit ${code}\n${io.out}${io.err}`;
}

/** Waits for a problem, and returns its line. */
async function expectProblem(node: RunningNode, text: string): Promise<string> {
  const pattern = new RegExp(`^exit 13\\n[^]*\\n(?:critical|warning) +(${text}.*)`);
  let output = "";
  await expect.poll(async () => (output = await dister(node, "status"))).toMatch(pattern);
  return pattern.exec(output)![1]!;
}

/** The lines of the problems that an operator must act on, except the one that every cluster of two servers has. */
const URGENT = /^(?:critical|warning) (?!.*Two servers are less available)/m;

async function expectMended(node: RunningNode): Promise<void> {
  const isMended = (output: string): boolean =>
    output.startsWith("exit 0") || (output.startsWith("exit 13") && !URGENT.test(output));
  await expect.poll(() => dister(node, "status")).toSatisfy(isMended);
  expect(await dister(node, "kv", "get", "kept")).toBe("exit 0\nintact\n");
}

/** Runs the first command that a problem names. */
async function follow(node: RunningNode, problem: string): Promise<string> {
  const output = await dister(node, ...problem.split("`")[1]!.split(" ").slice(1));
  expect(output).toMatch(/^exit 0/);
  return output;
}

async function reset(node: RunningNode, data: string): Promise<void> {
  await node.stop();
  expect(await dister(node, "node", "reset", `--SavePath=${join(directory, data)}`, "--yes")).toMatch(/^exit 0/);
}

async function register({ url }: RunningNode, service: object): Promise<void> {
  const headers = { "content-type": "application/json" };
  const reply = await fetch(`${url}/api/v1/batch/set-services?replace=true`, {
    method: "POST",
    headers,
    body: JSON.stringify([service]),
  });
  expect(reply.status, await reply.text()).toBe(200);
}

it("alone: a server with misspelled Peers joins after their correction and `node reset`", async () => {
  const first = await start("a");
  const alone = await start("b", { MinNode: 1, Peers: [`127.0.0.1:${(await reservePort()).port}`] });
  await expectProblem(alone, "b: The server is a cluster by itself");
  await reset(alone, "b");
  await expectMended(await start("b", { MinNode: 1, Peers: peersOf(first) }));
});

it("otherCluster: two clusters become one with `kv export` and `node reset`", async () => {
  const first = await start("a");
  const second = await start("b");
  await dister(second, "kv", "put", "other", "saved");
  await dister(first, "node", "add", ...peersOf(second));
  await expectProblem(first, "The group has a second cluster");
  const file = join(directory, "keys.jsonl");
  await dister(second, "kv", "export", file);
  await reset(second, "b");
  await expectMended(await start("b", { Ports: second.ports, Peers: peersOf(first) }));
  await dister(first, "kv", "import", file);
  expect(await dister(first, "kv", "get", "other")).toBe("exit 0\nsaved\n");
});

it.each(["another server", "the Role server"])("role: a monitor keeps its vote until it gets %s", async (remedy) => {
  await (await start("a")).stop();
  const monitor = await start("a", { Role: "monitor" });
  await expectProblem(monitor, "a: The node is configured as a monitor");
  if (remedy === "another server") return expectMended(await start("b", { Peers: peersOf(monitor) }));
  await monitor.stop();
  await expectMended(await start("a", { Role: "server" }));
});

it("sameName: two members with one name on different machines get their own Name", async () => {
  const first = await start("a", { Listen: "127.0.0.1" });
  const options = { Listen: "127.0.0.2", Ip: "127.0.0.2", Peers: peersOf(first) };
  const second = await start("b", { ...options, Name: "a" });
  await expectProblem(first, "The members at .* are both named a");
  await second.stop();
  await expectMended(await start("b", options));
});

it("memberDown: a member is started again, or removed with `node rm`", async () => {
  const first = await start("a");
  const options = { Peers: peersOf(first) };
  await start("b", options);
  await (await start("c", options)).stop();
  await expectProblem(first, "c: The member does not answer");
  const returned = await start("c", options);
  await expectMended(first);
  await returned.stop();
  await follow(first, await expectProblem(first, `c: The member does not answer.*node rm ${returned.id}`));
  await expectMended(first);
});

it("noSpareVoter: two servers get a third, and every node shows the voters and who went down", async () => {
  const first = await start("a");
  const options = { Peers: peersOf(first) };
  const nodesAsked = [first, await start("b", options), await start("app", { ...options, Role: "client" })];
  const expectEverywhere = async (pattern: RegExp): Promise<void> => {
    for (const node of nodesAsked) await expect.poll(() => dister(node, "status")).toMatch(pattern);
  };
  await expectProblem(first, "The cluster has 2 working voters.*Add a third server");
  const third = await start("c", options);
  await expectEverywhere(/^exit 0.*3 of 3 voters working, 2 needed; the cluster survives 1 more failure/s);
  expect(await first.node.metrics.text()).toMatch(/^dister_raft_voters 3$.*^dister_raft_failure_tolerance 1$/ms);

  await third.stop();
  await expectEverywhere(/^exit 13.*2 of 3 voters working.*: c went down.*The cluster stops if one more voter fails/s);
  expect(await first.node.metrics.text()).toMatch(/^dister_raft_failure_tolerance 0$.*type="noSpareVoter"/ms);
  await start("c", options);
  await expectEverywhere(/^exit 0.*: c returned\n.*: c went down/s);
});

it("certificate: a root that ends before the node's certificate is named, and replaced", async () => {
  const inDays = (days: number) => new Date(Date.now() + days * 86_400_000);
  const startWithRoot = (days: number) => {
    const root = certificate({ name: "Own Root", ca: true, from: inDays(-9), to: inDays(days) });
    const Tls = { cert: join(directory, "cert"), key: join(directory, "key"), ca: join(directory, "ca") };
    const pem = nodePem(root, { to: inDays(365) });
    for (const field of ["cert", "key", "ca"] as const) writeFileSync(Tls[field], pem[field], { mode: 0o600 });
    return start("a", { Group: "g", Tls });
  };
  const node = await startWithRoot(13.5);
  await expectProblem(node, "a: The CA certificate CN=Own Root in Tls.ca is valid only until");
  expect(await dister(node, "status")).toContain("(13 days left)");
  await node.stop();
  await expect(startWithRoot(-1)).rejects.toThrow(
    "invalid Tls.ca: got the CA certificate CN=Own Root, which expired on",
  );
  await expectMended(await startWithRoot(15));
});

it("serviceHalfFailed: `service checks` shows the body of the failing check, but only if a service file defines it", async () => {
  await using program = createServer((_, response) => response.writeHead(503).end("the disk is full"));
  await once(program.listen(0, "127.0.0.1"), "listening");
  const { port } = program.address() as AddressInfo;
  const url = `http://127.0.0.1:${port}/health`;
  const Agent = { directory: join(directory, "services") };
  mkdirSync(Agent.directory);
  const service = { name: "web", port, check: { http: url, interval: "1s" } };
  writeFileSync(join(Agent.directory, "web.json"), JSON.stringify({ service }));
  const Consul = { port: (await reservePort()).port };
  const node = await start("a", { Agent, Consul });
  for (const body of [
    { Name: "web", ID: "second", Port: 1 },
    { ...service, name: "api" },
  ])
    await fetch(`http://127.0.0.1:${Consul.port}/v1/agent/service/register`, {
      method: "PUT",
      body: JSON.stringify(body),
    });
  await register(node, {
    name: "db",
    instances: [{ host: "127.0.0.1", port, checks: [{ type: "tcp", intervalMs: 100 }] }],
  });

  const problem = await expectProblem(node, "web has lost 1 of 2 instances");
  await expect.poll(() => follow(node, problem)).toContain("status 503: the disk is full");
  await expect.poll(() => dister(node, "service", "checks", "api")).toContain("status 503");
  expect(await dister(node, "service", "checks", "api")).not.toContain("the disk is full");
});

it("stateFull: the state gets room from a higher State.bytesMax", async () => {
  const node = await start("a", { State: { bytesMax: 1_048_576 } });
  for (const key of "abc") await dister(node, "kv", "put", key, "x".repeat(400_000));
  await expectProblem(node, "The state is full");
  await node.stop();
  await expectMended(await start("a", { State: { bytesMax: 8_388_608 } }));
});

it("backup: a failing backup works with another Backups.directory", async () => {
  writeFileSync(join(directory, "file"), "");
  const node = await start("a", { Backups: { directory: join(directory, "file/below") } });
  await expectProblem(node, "a: The scheduled backup .*ENOTDIR");
  await node.stop();
  await expectMended(await start("a", { Backups: { directory: join(directory, "backups") } }));
});

it("serviceFile, agent: a client node's broken file is mended and reloaded, and a taken Name is changed", async () => {
  const Agent = { directory: join(directory, "services") };
  mkdirSync(Agent.directory);
  writeFileSync(join(Agent.directory, "api.json"), "{");
  const server = await start("a");
  const options = { Role: "client", Name: "app", Peers: peersOf(server), Agent } as const;
  const first = await start("b", options);
  for (const node of [first, server])
    await expectProblem(node, "client node app: The service file api.json is not in effect");
  rmSync(join(Agent.directory, "api.json"));
  first.reload();
  await expectMended(first);

  const second = await start("c", options);
  for (const node of [second, server, first])
    await expectProblem(node, "client node app: The servers refuse the agent .*set another Name");
  await second.stop();
  await expectMended(await start("c", { ...options, Name: "c" }));
});

it.each([
  ["Checks.custom", "custom", { custom: ["/bin/echo"] }, {}],
  ["Checks.targets", "tcp", { targets: ["127.0.0.1"] }, { targets: ["127.0.0.2"] }],
])(
  "check: an instance is a last resort until %s allows its check at a new leader",
  async (_setting, type, Checks, wrong) => {
    const first = await start("a", { Checks });
    const second = await start("b", { Checks: wrong, Peers: peersOf(first) });
    const lead = () => expect.poll(() => dister(first, "leader", "transfer", "b")).toMatch(/^exit 0/);
    const checks = [{ type, intervalMs: 100, fall: 1, ...(type === "custom" && { script: "/bin/echo 1" }) }];
    await register(first, { name: "web", instances: [{ host: "127.0.0.1", port: first.ports.api, checks }] });
    await expectMended(first);
    const resultAtSecond = async () => {
      const { instances } = JSON.parse(await (await fetch(`${first.url}/api/v1/services/web/checks`)).text());
      const observer = instances?.[0].checks[0].observers[0];
      return observer?.node === second.id && observer.checks > 5 ? observer.state : undefined;
    };

    await lead();
    await expectProblem(first, "b: 1 check cannot run, the first in the service web");
    await expect.poll(resultAtSecond).toBe("critical");
    await expectProblem(first, "web has no passing instance, so callers get a last resort");
    expect(await dister(first, "balance", "web")).toMatch(/^exit 0/);

    await second.stop();
    const mended = await start("b", { Checks, Peers: peersOf(first) });
    if (!(await dister(mended, "status")).includes("\nleader   b ")) await lead();
    await expect.poll(resultAtSecond).toBe("passing");
    await expectMended(first);
  },
);

it("machineStopped: the problem ends when the node starts again, or with `node rm`", async () => {
  const server = await start("a");
  const startClient = () => start("c", { Role: "client", Peers: peersOf(server), Agent: { leaseMs: 4_000 } });
  const first = await startClient();
  await register(first, { name: "web", instances: [{ host: "127.0.0.1", port: 1, checks: [] }] });
  await first.stop();
  await expectProblem(server, "c: The node at .* was stopped");
  const second = await startClient();
  await expectMended(server);

  await second.stop();
  expect(await expectProblem(server, "c: The node")).toContain("`dister node rm c`");
  expect(await dister(server, "node", "rm", "c")).toMatch(/^exit 0/);
  await expectMended(server);
});

it("machineCheck: `service checks` shows the cause, and the instances return when the check passes", async () => {
  const { port } = await reservePort();
  const node = await start("a", { Consul: { port } });
  const put = async (path: string, body = {}) => {
    const reply = await fetch(`http://127.0.0.1:${port}/v1/agent/${path}`, {
      method: "PUT",
      body: JSON.stringify(body),
    });
    expect([reply.status, await reply.text()]).toEqual([200, ""]);
  };
  await put("service/register", { Name: "web", Port: 1 });
  await put("check/register", { Name: "disk", TTL: "1h" });
  await put("check/fail/disk?note=full");
  expect(await follow(node, await expectProblem(node, "a: The check disk of the machine fails"))).toContain("full");
  expect(await dister(node, "balance", "web")).toContain("no eligible instance");
  await put("check/pass/disk");
  await expectMended(node);
});

it("serviceDown: `service checks` shows the cause, and `service rm` removes a service without instances", async () => {
  const node = await start("a");
  const web = (port: number) => ({
    name: "web",
    instances: [{ host: "127.0.0.1", port, checks: [{ type: "tcp", intervalMs: 100 }] }],
  });
  await register(node, web((await reservePort()).port));
  const problem = await expectProblem(node, "web is down");
  await expect.poll(() => follow(node, problem)).toContain("ECONNREFUSED");
  await register(node, web(node.ports.api));
  await expectMended(node);

  await register(node, { name: "web", lastResort: false, instances: [] });
  await follow(node, await expectProblem(node, "web is down. Register"));
  await expectMended(node);
});

it("blockedPort: a new server and a client node name the repl port, and join when it is opened", async () => {
  const first = await start("a");
  const { repl } = first.ports;
  const firewall = (message: unknown): void => {
    const { socket } = message as { socket: Socket };
    if (socket.localPort === repl) socket.destroy();
  };
  const open = (): void => void unsubscribe("net.server.socket", firewall);
  subscribe("net.server.socket", firewall);
  onTestFinished(open);
  for (const Role of ["server", "client"] as const) {
    nodes.push(await createNode({ Name: Role, Role, SavePath: join(directory, Role), Ports, Peers: peersOf(first) }));
  }
  for (const node of nodes.slice(1))
    await expect.poll(() => dister(node, "status")).toContain(`Allow TCP port ${repl} (Ports.repl)`);
  open();
  for (const node of nodes) await expectMended(node);
});

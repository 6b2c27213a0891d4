// A program of outage-answers.e2e.test.ts, in which a machine dies while the servers are down. It prints each finding as a line of JSON.

import { existsSync, readFileSync } from "node:fs";
import { createNode } from "@dister/daemon";
import { until } from "@dister/testing/internal";
import { HOSTS, listen, recoverFirstNode, startNode } from "./outage-nodes.ts";

const HOST = HOSTS[1]!;
const PORTS_FILES = ["node0/dister.db/reached-ports", "node1/dister.db/reached-ports"];
/** The TTL of the check outlasts the test, as does the lease of the machine. */
const INSTANCE = { Name: "web", Address: HOST, Port: 3306, Check: { TTL: "1h", Status: "passing" } };

const startServers = () => Promise.all([0, 1].map((at) => startNode(at, { MinNode: 2 })));

async function stateOfInstance(): Promise<string | undefined> {
  const response = await fetch("http://127.0.0.1:5002/api/v1/services/web");
  const { instances = [] } = (await response.json()) as { instances?: { state: string }[] };
  return instances[0]?.state;
}

const program = await listen(HOST);
const servers = await startServers();
const machine = await createNode({
  Name: "vm",
  SavePath: "vm",
  Role: "client",
  Ip: HOST,
  Peers: ["127.0.0.1:5000"],
  Ports: { raft: 5_020, repl: 5_021, api: 5_022 },
  Consul: { port: 5_023 },
  Agent: { leaseMs: 300_000 },
});
const registration = { method: "PUT", body: JSON.stringify(INSTANCE) };
await until(async () => (await fetch("http://127.0.0.1:5023/v1/agent/service/register", registration)).ok);
await until(() => PORTS_FILES.every((path) => existsSync(path) && readFileSync(path, "utf8") !== ""));
console.log(JSON.stringify(await stateOfInstance()));
await Promise.all(servers.map(({ node }) => node.stop()));
await machine.stop();
program.close();

await (process.argv[2] === "recover" ? recoverFirstNode() : startServers());
await until(async () => ![undefined, "passing"].includes(await stateOfInstance()));
console.log(JSON.stringify(await stateOfInstance()));
process.exit(0);

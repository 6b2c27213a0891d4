// The program of outage-answers.e2e.test.ts. It runs in a network namespace that has the addresses in `HOSTS`, and prints each finding
// as a line of JSON.

import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { createNode } from "@dister/daemon";
import { until } from "@dister/testing/internal";

const HOSTS = ["192.0.2.1", "192.0.2.2"];
const PORT = 8080;
let acceptedCount = 0;

async function listen(host: string): Promise<Server> {
  const program = createServer(() => acceptedCount++).listen(PORT, host);
  await once(program, "listening");
  return program;
}

async function startNode(at: number, role: { Role: "client" } | { MinNode: number }) {
  const port = 5_000 + 10 * at;
  const Peers = ["127.0.0.1:5000", "127.0.0.1:5010"].filter((peer) => !peer.endsWith(`:${port}`));
  const Ports = { raft: port, repl: port + 1, api: port + 2 };
  const place = { Name: `node${at}`, SavePath: `node${at}`, Ip: "127.0.0.1", Peers, Ports };
  const node = await createNode({ ...place, ...role, Dns: { port: port + 3 } });
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port + 3}`]);
  const answers = async () => {
    const response = await fetch(`${node.url}/api/v1/services/web/balance/many?count=2`);
    const { items = [] } = (await response.json()) as { items?: { host: string }[] };
    const dns: string[] = await resolver.resolve4("web.service.consul").catch(() => []);
    const isStale = response.headers.has("x-dister-stale");
    return { dns: dns.sort(), balance: items.map(({ host }) => host).sort(), isStale };
  };
  const report = async (): Promise<void> => {
    const { corrections } = (await (await fetch(`${node.url}/api/v1/cluster/status`)).json()) as {
      corrections?: object;
    };
    const [metric] = /^dister_corrected_instances .*/m.exec(await (await fetch(`${node.url}/metrics`)).text())!;
    console.log(JSON.stringify({ ...(await answers()), corrections, metric, acceptedCount }));
  };
  return { node, answers, report };
}

const [, dying] = await Promise.all(HOSTS.map(listen));
const [server, other, client] = await Promise.all([
  startNode(0, { MinNode: 2 }),
  startNode(1, { MinNode: 2 }),
  startNode(2, { Role: "client" }),
]);

async function reportAt(count: number): Promise<void> {
  for (const { answers, report } of [server, client]) {
    await until(async () => {
      const { dns, balance } = await answers();
      return dns.length === count && balance.length === count;
    });
    await report();
  }
}

await until(async () => [server, other, client].every(({ node }) => node.node.notReady === undefined));
const instances = HOSTS.map((host) => ({ id: host, host, port: PORT, checks: [] }));
const init = { method: "PUT", headers: { "content-type": "application/json" }, body: JSON.stringify({ instances }) };
await fetch(`${server.node.url}/api/v1/services/web`, init);
await reportAt(2);
await other.node.stop();
dying!.close();
await reportAt(1);
await startNode(1, { MinNode: 2 });
await reportAt(2);
process.exit(0);

// The program of outage-answers.e2e.test.ts. It runs in a network namespace that has the addresses in `HOSTS`, and prints each finding
// as a line of JSON.

import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { type Client, connect } from "@dister/client";
import { createNode } from "@dister/daemon";
import { until } from "@dister/testing/internal";

const HOSTS = ["192.0.2.1", "192.0.2.2"];
/** The port of MySQL, which must see no connection. */
const PORT = 3306;
let acceptedCount = 0;

async function listen(host: string): Promise<Server> {
  const program = createServer(() => acceptedCount++).listen(PORT, host);
  await once(program, "listening");
  return program;
}

async function hostsOf(library: Client): Promise<string[]> {
  using balancer = await library.balancer("web");
  return balancer.instances.map(({ host }) => host!).sort();
}

async function startNode(at: number, role: { Role: "client"; Agent?: { token: string } } | { MinNode: number }) {
  const port = 5_000 + 10 * at;
  const Peers = ["127.0.0.1:5000", "127.0.0.1:5010"].filter((peer) => !peer.endsWith(`:${port}`));
  const Ports = { raft: port, repl: port + 1, api: port + 2 };
  const place = { Name: `node${at}`, SavePath: `node${at}`, Ip: "127.0.0.1", Peers, Ports };
  const node = await createNode({ ...place, ...role, Dns: { port: port + 3 } });
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port + 3}`]);
  const library = connect({ urls: node.url, onError: () => undefined });
  const answers = async () => {
    const response = await fetch(`${node.url}/api/v1/services/web/balance/many?count=2`);
    const { items = [] } = (await response.json()) as { items?: { host: string }[] };
    const dns: string[] = await resolver.resolve4("web.service.consul").catch(() => []);
    const isStale = response.headers.has("x-dister-stale");
    return { library: await hostsOf(library), dns: dns.sort(), balance: items.map(({ host }) => host).sort(), isStale };
  };
  const report = async (): Promise<void> => {
    const { corrections } = (await (await fetch(`${node.url}/api/v1/cluster/status`)).json()) as {
      corrections?: object;
    };
    const [metric] = /^dister_corrected_instances .*/m.exec(await (await fetch(`${node.url}/metrics`)).text())!;
    console.log(JSON.stringify({ ...(await answers()), corrections, metric, acceptedCount }));
  };
  return { node, library, answers, report };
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
      const { dns, balance, library } = await answers();
      return [dns, balance, library].every(({ length }) => length === count);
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
const returned = await startNode(1, { MinNode: 2 });
// A library that has this change is up to date, and so is its node.
const changed = { ...init, body: JSON.stringify({ instances: instances.map((one) => ({ ...one, weight: 7 })) }) };
await until(async () => (await fetch(`${server.node.url}/api/v1/services/web`, changed)).ok);
for (const { library, answers, report } of [server, client]) {
  using balancer = await library.balancer("web");
  await until(async () => balancer.instances[0]?.weight === 7 && !(await answers()).isStale);
  await report();
}
await reportAt(2);

// With tokens, a client node loses all servers. Only a library has used the service there.
const root = await connect({ urls: server.node.url }).tokens.bootstrap();
const { tokens } = connect({ urls: server.node.url, token: root.secret });
const own = await tokens.create({ name: "own", rules: ["service:read", "agent node3"] });
const shop = await tokens.create({ name: "shop", rules: ["service:read web"] });
const unseen = await tokens.create({ name: "unseen", rules: ["observe"] });
const { node: lonely } = await startNode(3, { Role: "client", Agent: { token: own.secret } });
const clientWith = (token: string, transport: "http" | "websocket" = "http"): Client =>
  connect({ urls: lonely.url, transport, token, retries: 0, onError: () => undefined });
await until(() => lonely.node.notReady === undefined);
const library = clientWith(shop.secret, "websocket");
await hostsOf(library);
await until(async () => {
  const status = await clientWith(root.secret).status();
  return "client" in status && status.client.hasAllNames === true && status.client.cache.watches === 2;
});
await Promise.all([server.node.stop(), returned.node.stop()]);
await until(async () => (await hostsOf(library)).length === 1);
const { corrections, callers } = await clientWith(own.secret).status();
const refusalOf = ({ secret }: { secret: string }) =>
  clientWith(secret)
    .status()
    .catch((error: Error) => error.message);
const refusals = await Promise.all([shop, unseen].map(refusalOf));
console.log(JSON.stringify({ library: await hostsOf(library), corrections, callers, refusals }));
process.exit(0);

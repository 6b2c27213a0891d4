// The nodes and programs of outage-answers.e2e.test.ts. They run in a network namespace that has the addresses in `HOSTS`.

import { execFileSync } from "node:child_process";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { type Client, connect } from "@dister/client";
import { createNode } from "@dister/daemon";
import { until } from "@dister/testing/internal";
import { daemonCommand } from "../src/testing/test-directory.ts";

export const HOSTS = ["192.0.2.1", "192.0.2.2"];
/** The port of MySQL, which must see no connection. */
const PORT = 3306;
let acceptedCount = 0;

export async function listen(host: string): Promise<Server> {
  const program = createServer(() => acceptedCount++).listen(PORT, host);
  await once(program, "listening");
  return program;
}

export async function hostsOf(library: Client): Promise<string[]> {
  using balancer = await library.balancer("web");
  return balancer.instances.map(({ host }) => host!).sort();
}

async function hostsIn(response: Response): Promise<string[]> {
  const { items = [] } = (await response.json()) as { items?: { host: string }[] };
  return items.map(({ host }) => host).sort();
}

export async function startNode(at: number, role: { Role: "client"; Agent?: { token: string } } | { MinNode: number }) {
  const port = 5_000 + 10 * at;
  const Peers = ["127.0.0.1:5000", "127.0.0.1:5010"].filter((peer) => !peer.endsWith(`:${port}`));
  const Ports = { raft: port, repl: port + 1, api: port + 2 };
  const place = { Name: `node${at}`, SavePath: `node${at}`, Ip: "127.0.0.1", Peers, Ports };
  const node = await createNode({ ...place, ...role, Dns: { port: port + 3 } });
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port + 3}`]);
  const library = connect({ urls: node.url, onError: () => undefined });
  const pickMany = () => fetch(`${node.url}/api/v1/services/web/balance/many?count=2`);
  const askers = {
    balance: async () => hostsIn(await pickMany()),
    dns: async () => (await resolver.resolve4("web.service.consul").catch((): string[] => [])).sort(),
    library: () => hostsOf(library),
  };
  const answers = async () => {
    const response = await pickMany();
    const isStale = response.headers.has("x-dister-stale");
    return { balance: await hostsIn(response), dns: await askers.dns(), library: await askers.library(), isStale };
  };
  const report = async (): Promise<void> => {
    const { corrections } = (await (await fetch(`${node.url}/api/v1/cluster/status`)).json()) as {
      corrections?: object;
    };
    const [metric] = /^dister_corrected_instances .*/m.exec(await (await fetch(`${node.url}/metrics`)).text())!;
    console.log(JSON.stringify({ ...(await answers()), corrections, metric, acceptedCount }));
  };
  return { node, library, askers, answers, report };
}

/** Makes the first server, which must be stopped, a cluster of its own, and starts it. */
export function recoverFirstNode(): ReturnType<typeof startNode> {
  const [program, ...args] = daemonCommand(["recover", "--yes", "--Name=node0", "--SavePath=node0", "--Ip=127.0.0.1"]);
  execFileSync(program!, args);
  return startNode(0, { MinNode: 1 });
}

/** Stores the service `web`, with an instance at each of the `HOSTS`. */
export function putService(url: string, more: object = {}): Promise<Response> {
  const instances = HOSTS.map((host) => ({ id: host, host, port: PORT, checks: [], ...more }));
  const init = { method: "PUT", headers: { "content-type": "application/json" }, body: JSON.stringify({ instances }) };
  return fetch(`${url}/api/v1/services/web`, init);
}

/** Prints the answers of each node as soon as all of them have this many instances. */
export async function reportAt(count: number, nodes: readonly Awaited<ReturnType<typeof startNode>>[]): Promise<void> {
  for (const { answers, report } of nodes) {
    await until(async () => {
      const { dns, balance, library } = await answers();
      return [dns, balance, library].every(({ length }) => length === count);
    });
    await report();
  }
}

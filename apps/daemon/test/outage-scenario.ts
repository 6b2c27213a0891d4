// A program of outage-answers.e2e.test.ts, in which the majority is lost and returns. It prints each finding as a line of JSON.

import { type Client, connect } from "@dister/client";
import { until } from "@dister/testing/internal";
import { HOSTS, hostsOf, listen, putService, reportAt, startNode } from "./outage-nodes.ts";

const [, dying] = await Promise.all(HOSTS.map(listen));
const [server, other, client] = await Promise.all([
  startNode(0, { MinNode: 2 }),
  startNode(1, { MinNode: 2 }),
  startNode(2, { Role: "client" }),
]);

async function reportNewProcesses(): Promise<void> {
  for (const { node } of [server, client]) {
    await using started = connect({ urls: node.url, onError: () => undefined });
    console.log(JSON.stringify({ started: await hostsOf(started) }));
  }
}

await until(async () => [server, other, client].every(({ node }) => node.node.notReady === undefined));
await putService(server.node.url);
await reportAt(2, [server, client]);
await other.node.stop();
dying!.close();
await reportAt(1, [server, client]);
await reportNewProcesses();
const returned = await startNode(1, { MinNode: 2 });
// A library that has this change is up to date, and so is its node.
await until(async () => (await putService(server.node.url, { weight: 7 })).ok);
for (const { library, answers, report } of [server, client]) {
  using balancer = await library.balancer("web");
  await until(async () => balancer.instances[0]?.weight === 7 && !(await answers()).isStale);
  await report();
}
await reportNewProcesses();
await reportAt(2, [server, client]);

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
const started = await hostsOf(clientWith(shop.secret));
console.log(JSON.stringify({ library: await hostsOf(library), started, corrections, callers, refusals }));
process.exit(0);

// A service is registered, one of its backends dies and comes back: the registry and the balancer notice.
import "./suitable-node.mjs";
import { createServer } from "node:net";
import { reservePorts, startTestNode } from "@dister/daemon/testing";

const { client, stop } = await startTestNode();
const [first, second] = await reservePorts(2);

const listen = (port) => createServer((socket) => socket.end()).listen(port, "127.0.0.1");
const backends = [listen(first), listen(second)];
const backend = (port) => ({ host: "127.0.0.1", port, intervalMs: 100, weight: 100 });
await client.services.register([{ name: "cache", type: "tcp", instances: [backend(first), backend(second)] }]);

/** Waits until the statuses of the two backends are these. */
async function statuses(...wanted) {
  for (;;) {
    const service = await client.services.get("cache");
    if (service.instances.every(({ status }, i) => status === wanted[i])) return wanted.join(" ");
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

console.log("both alive:", await statuses(1, 1));
backends[0].close();
console.log("one dead:", await statuses(0, 1));
const chosen = await client.balance("cache");
console.log("balanced to the other:", chosen.port === second);
backends[0] = listen(first);
console.log("back again:", await statuses(1, 1));

for (const server of backends) server.close();
await stop();
// prints: both alive: 1 1
// prints: one dead: 0 1
// prints: balanced to the other: true
// prints: back again: 1 1

// A service is registered, one of its backends dies and comes back: the registry and the balancer notice.
import { createServer } from "node:net";
import { reservePorts, startTestNode } from "@dister/daemon/testing";

const { client, stop } = await startTestNode();
const [first, second] = await reservePorts(2);

const listen = (port) => createServer((socket) => socket.end()).listen(port, "127.0.0.1");
const backends = [listen(first), listen(second)];
const backend = (port) => ({ host: "127.0.0.1", port, checks: [{ type: "tcp", intervalMs: 100 }] });
await client.services.register([{ name: "cache", instances: [backend(first), backend(second)] }]);

/** Waits until the states of the two backends are these. */
async function states(...wanted) {
  for (;;) {
    const service = await client.services.get("cache");
    if (service.instances.every(({ state }, i) => state === wanted[i])) return wanted.join(" ");
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

console.log("both alive:", await states("passing", "passing"));
backends[0].close();
console.log("one dead:", await states("critical", "passing"));
const chosen = await client.balance("cache");
console.log("balanced to the other:", chosen.port === second);
backends[0] = listen(first);
console.log("back again:", await states("passing", "passing"));

for (const server of backends) server.close();
await stop();
// prints: both alive: passing passing
// prints: one dead: critical passing
// prints: balanced to the other: true
// prints: back again: passing passing

// An instance of `orders`. After its drain it cuts all connections, so a request that the drain has not waited for fails.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dister/client";

const WORK_MS = 50;

const client = connect({ timeoutMs: 300_000, onError: () => undefined });
// With the default, a stalled caller can send a request on a connection that has just been closed as idle.
const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
  request.resume().once("end", () => setTimeout(() => response.end(String(process.pid)), WORK_MS));
}).listen(0, "127.0.0.1");
const registration = await client.register("orders", server, { ttlMs: 60_000 });
while (!registration.isRegistered) await sleep(20);
console.log("registered");

await once(process.stdin.resume(), "end");
// Without a minimum time, only the acknowledgments protect the requests.
for (;;) {
  const { pending } = await registration.drain({ waitMs: Number(process.argv[2]), minWaitMs: 0 });
  if (pending.length === 0) break;
  // On a slow machine, the restart of a member can outlast a drain.
  console.log(`pending: ${pending.join(", ")}`);
}
server.close();
server.closeAllConnections();
await client.close();

// A server that is registered under two names. `/slow` is answered after a line on the standard input.
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "@dister/client";

const [name, ...flags] = process.argv.slice(2);
const client = connect({ onError: () => undefined });
const server = createServer((request, response) => {
  if (request.url !== "/slow") return void response.end("up");
  console.log("slow request");
  void once(process.stdin, "data").then(() => response.end("done"));
}).listen(0, "127.29.2.1");
// As a pool of database connections does.
const busy = setInterval(() => undefined, 1_000);
if (flags.includes("own-listener")) {
  process.once("SIGTERM", () => {
    void server[Symbol.asyncDispose]()
      .then(() => client.kv.set(`${name}/stopped`, "by the application"))
      .then(() => clearInterval(busy));
  });
}
await client.register(name!, server, { id: "a", check: "/up", drainOnSignal: { minWaitMs: 0 } });
const { instance } = await client.register(`${name}-too`, server, { drainOnSignal: { minWaitMs: 200 } });
if (flags.includes("drained"))
  await (await client.register(`${name}-drained`, server, { id: "a" })).drain({ waitMs: 0 });
console.log(`port ${instance!.port}`);

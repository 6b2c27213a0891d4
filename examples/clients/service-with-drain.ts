// A web server that registers itself, and finishes its requests before it stops.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connect } from "@dister/client";

const client = connect();
const server = createServer((_request, response) => response.end("hello"));
await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
const { port } = server.address() as AddressInfo;
const node = { id: `hello-${port}`, host: "127.0.0.1", port };
const registration = await client.join({ name: "hello", type: "tcp", node });
console.log("registered");
process.once("SIGTERM", () => void stop());

async function stop(): Promise<void> {
  await registration.drain({ waitMs: 5_000 });
  server.close(() => void registration.leave());
}

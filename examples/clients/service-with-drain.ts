// A web server that registers itself. At SIGTERM it waits for its callers and its requests, and ends.
import { createServer } from "node:http";
import { connect } from "@dister/client";

const server = createServer((_request, response) => response.end("hello")).listen(0, "127.0.0.1");
await connect().register("hello", server, { check: "/", drainOnSignal: true });
console.log("registered");

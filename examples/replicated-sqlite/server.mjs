// One replica of a SQLite database, with an HTTP API on this machine. README.md shows how to run it.
import { mkdirSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { diskStorage } from "@dister/log";
import { isDisterError, startReplica } from "@dister/raft";
import { tcpNetwork } from "@dister/wire";
import { ReplicatedDatabase } from "./database.mjs";

const text = { type: "string" };
const { values } = parseArgs({ options: { address: text, bootstrap: text, directory: text, http: text } });

mkdirSync(values.directory, { recursive: true });
const database = new ReplicatedDatabase(join(values.directory, "data.sqlite"));
const replica = await startReplica({
  address: values.address,
  bootstrap: values.bootstrap?.split(","),
  // These sizes are tiny, so that you can see a new member get a snapshot. Leave them out in production.
  storage: diskStorage(values.directory, { entriesPerFile: 20 }),
  compaction: { checkpointEntries: 40, keepEntries: 0 },
  network: tcpNetwork({ secret: process.env.SECRET }),
  stateMachine: database,
  logger: { ...console, debug: () => {} },
});

const routes = {
  "POST /execute": async ({ sql, params }) => {
    const { result } = await replica.propose(JSON.stringify({ sql, params }));
    if (result.error) throw new Error(result.error);
    return result;
  },
  "POST /query": async ({ sql, params }) => {
    await replica.readBarrier();
    return database.query(sql, params);
  },
  "POST /members": ({ address }) => replica.addMember(address),
  "DELETE /members": ({ address }) => replica.removeMember(address),
  "GET /status": () => replica.status(),
};

createServer(async (request, response) => {
  const reply = (status, body = {}) => response.writeHead(status).end(`${JSON.stringify(body)}\n`);
  const route = routes[`${request.method} ${request.url}`];
  if (route === undefined) return reply(404, { routes: Object.keys(routes) });
  try {
    reply(200, await route(request.method === "GET" ? {} : await json(request)));
  } catch (error) {
    reply(isDisterError(error) ? error.httpStatus : 400, { code: error.code, error: error.message });
  }
}).listen(Number(values.http), "127.0.0.1", () => console.log(`listening on http://127.0.0.1:${values.http}`));

// A server that registers itself with the library, and answers with the value of the key `SERVICE/flags`.

import { createServer } from "node:http";
import { connect } from "@dister/client";

const { PORT, HOST } = process.env;
const [service = ""] = process.argv.slice(2);

const dister = connect();
const schema = { "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) } } as const;
const flags = await dister.config(`${service}/flags`, schema);
let isWritten = false;
const server = createServer((_request, response) =>
  response.writeHead(isWritten ? 200 : 503).end(JSON.stringify(flags.value)),
).listen(Number(PORT), HOST);
const registration = await dister.register(service, server, { drainOnSignal: true });
await registration.written();
isWritten = true;

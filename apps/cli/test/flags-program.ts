// A server that registers itself and follows the key `SERVICE/flags`, whose value is a word. Some words harm its second process.

import { createServer } from "node:http";
import { connect } from "@dister/client";

const { PORT, HOST, DISTER_PROCESS } = process.env;
const [service = "", registers] = process.argv.slice(2);
const isHarmed = (word: unknown, harm: string): boolean => word === harm && DISTER_PROCESS === "2";
const validate = (value: unknown) => (isHarmed(value, "refuse") ? { issues: [{ message: "not here" }] } : { value });

const dister = connect();
const server = createServer().listen(Number(PORT), HOST);
let word: unknown;
server.on("request", (_request, response) => {
  response.writeHead(word === undefined || isHarmed(word, "ill") ? 503 : 200).end(JSON.stringify(word));
});
const registration = registers ? await dister.register(service, server, { drainOnSignal: true }) : undefined;
await registration?.written();
const schema = { "~standard": { version: 1, vendor: "test", validate } } as const;
const flags = await dister.config(`${service}/flags`, schema, { registration });
word = flags.value;
flags.onChange((value) => {
  word = value;
  console.log(`the flag is ${String(word)}`);
  if (isHarmed(word, "crash")) process.exit(5);
});

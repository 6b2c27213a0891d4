// A server that logs what it does. Under `dister run` its value is the environment; with keys as arguments, it uses the library.

import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { createServer } from "node:http";
import { FAILS_AFTER_MS, type ProgramEvent, type Setting } from "./evidence.ts";

const { CHAOS_LOG, CHAOS_MEMBER: member, CHAOS_SERVICE: service, CHAOS_KEY, NAME, HARM, PORT } = process.env;
const { DISTER_INSTANCE: instance = member!, DISTER_PROCESS: number } = process.env;
const id = number === undefined ? member : `${member}/${number}.${process.pid}`;
const timers = new Map<string, NodeJS.Timeout>();
const failingKeys = new Set<string>();

function log(event: Pick<ProgramEvent, "type" | "key" | "setting">): void {
  appendFileSync(CHAOS_LOG!, `${JSON.stringify({ atMs: Date.now(), member, service, instance, id, ...event })}\n`);
}

function use(key: string, setting: Setting): void {
  log({ type: "value", key, setting });
  clearTimeout(timers.get(key));
  failingKeys.delete(key);
  if (setting.HARM === undefined) return;
  if (setting.HARM === "crash") process.exit(3);
  const fail = () => (setting.HARM === "crash-later" ? process.exit(3) : failingKeys.add(key));
  timers.set(key, setTimeout(fail, FAILS_AFTER_MS));
}

async function follow(keys: readonly string[]): Promise<void> {
  const { connect } = await import("@dister/client");
  const client = connect({ urls: process.env["DISTER_URL"]!.split(","), timeoutMs: 60_000 });
  const check = { type: "http", url: "/", expect: "2xx", intervalMs: 400, timeoutMs: 800, fall: 2 } as const;
  const registration = await client.register(service!, server, { id: instance, check, ttlMs: 4_000 });
  const validate = (value: unknown) => ({ value: value as Setting });
  for (const key of keys) {
    const schema = { "~standard": { version: 1, vendor: "chaos", validate } } as const;
    const config = await client.config(key, schema, { registration });
    use(key, config.value);
    config.onChange((setting) => use(key, setting));
  }
}

process.on("exit", () => log({ type: "ending" }));
process.on("SIGTERM", () => process.exit(0));
if (CHAOS_KEY !== undefined) use(CHAOS_KEY, { NAME, HARM } as Setting);
const server = createServer((_request, response) => response.writeHead(failingKeys.size > 0 ? 500 : 200).end());
await once(server.listen(Number(PORT ?? 0), process.env[CHAOS_KEY === undefined ? "CHAOS_HOST" : "HOST"]), "listening");
log({ type: "serving" });
if (CHAOS_KEY === undefined) await follow(process.argv.slice(2));

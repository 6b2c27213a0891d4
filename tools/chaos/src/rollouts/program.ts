// A server that logs what it does. Under `dister run` its value is the environment; with keys as arguments, it uses the library.

import { once } from "node:events";
import { appendFileSync, existsSync } from "node:fs";
import { createServer } from "node:http";
import { FAILS_AFTER_MS, isRequestHarm, type ProgramEvent, type Setting } from "./evidence.ts";

const { CHAOS_LOG, CHAOS_MEMBER: member, CHAOS_SERVICE: service, CHAOS_KEY, NAME, HARM, RELEASE, PORT } = process.env;
const { DISTER_INSTANCE: instance = member!, DISTER_PROCESS: number } = process.env;
const id = number === undefined ? member : `${member}/${number}.${process.pid}`;
const timers = new Map<string, NodeJS.Timeout>();
const failingKeys = new Set<string>();
const REQUEST_LOG_MS = 500;
const requests = { count: 0, loggedMs: 0 };

function log(event: Pick<ProgramEvent, "type" | "key" | "setting">): void {
  appendFileSync(CHAOS_LOG!, `${JSON.stringify({ atMs: Date.now(), member, service, instance, id, ...event })}\n`);
}

function use(key: string, setting: Setting): void {
  log({ type: "value", key, setting });
  clearTimeout(timers.get(key));
  failingKeys.delete(key);
  if (setting.HARM === undefined || setting.HARM === "broken-fetch" || isRequestHarm(setting.HARM)) return;
  if (setting.HARM === "crash") process.exit(3);
  const fail = () => (setting.HARM === "crash-later" ? process.exit(3) : failingKeys.add(key));
  timers.set(key, setTimeout(fail, FAILS_AFTER_MS));
}

/** Logs a missing file, but keeps running, so that only dister can keep an incomplete release out of use. */
function inspectFolder(): void {
  if (service !== "released") return;
  if (!["first", "second"].every((half) => existsSync(`${RELEASE}.${half}`))) log({ type: "incomplete" });
}

/** Returns the status of the reply. The check asks for `/`, and every other path is a real request. */
function answer(path: string): number {
  if (path !== "/") {
    if (Date.now() >= requests.loggedMs + REQUEST_LOG_MS) {
      requests.loggedMs = Date.now();
      log({ type: "request" });
      inspectFolder();
    }
    if (HARM === "lost-routes") return 404;
    if (HARM === "some-errors" && ++requests.count % 3 === 0) return 500;
  }
  return failingKeys.size > 0 ? 500 : 200;
}

async function follow(keys: readonly string[]): Promise<void> {
  const { connect } = await import("@dister/client");
  const client = connect({ urls: process.env["DISTER_URL"]!.split(","), timeoutMs: 60_000 });
  const check = { type: "http", url: "/", expect: "2xx", intervalMs: 400, timeoutMs: 800, fall: 2 } as const;
  const registration = await client.register(service!, server, { id: instance, tags: [member!], check, ttlMs: 4_000 });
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
inspectFolder();
const server = createServer((request, response) => response.writeHead(answer(request.url!)).end());
await once(server.listen(Number(PORT ?? 0), process.env[CHAOS_KEY === undefined ? "CHAOS_HOST" : "HOST"]), "listening");
log({ type: "serving" });
if (CHAOS_KEY === undefined) await follow(process.argv.slice(2));

// A server that logs what it does. It runs under `dister run`, and its value is the environment.

import { once } from "node:events";
import { appendFileSync, existsSync } from "node:fs";
import { createServer } from "node:http";
import { FAILS_AFTER_MS, isRequestHarm, type ProgramEvent, type Setting } from "./evidence.ts";

const { CHAOS_LOG, CHAOS_MEMBER: member, CHAOS_SERVICE: service, NAME, HARM, RELEASE, PORT, HOST } = process.env;
const { DISTER_INSTANCE: instance, DISTER_PROCESS: number } = process.env;
const id = `${member}/${number}.${process.pid}`;
let isFailing = false;
const REQUEST_LOG_MS = 500;
const requests = { count: 0, loggedMs: 0 };

function log(event: Pick<ProgramEvent, "type" | "setting">): void {
  appendFileSync(CHAOS_LOG!, `${JSON.stringify({ atMs: Date.now(), member, service, instance, id, ...event })}\n`);
}

function use(setting: Setting): void {
  log({ type: "value", setting });
  if (setting.HARM === undefined || setting.HARM === "broken-fetch" || isRequestHarm(setting.HARM)) return;
  if (setting.HARM === "crash") process.exit(3);
  setTimeout(() => {
    if (setting.HARM === "crash-later") process.exit(3);
    isFailing = true;
  }, FAILS_AFTER_MS);
}

/** Logs a missing file, but keeps running, so that only dister can keep an incomplete release out of use. */
function inspectDirectory(): void {
  if (service !== "released") return;
  if (!["first", "second"].every((half) => existsSync(`${RELEASE}.${half}`))) log({ type: "incomplete" });
}

/** Returns the status of the reply. The check asks for `/`, and every other path is a real request. */
function answer(path: string): number {
  if (path !== "/") {
    if (Date.now() >= requests.loggedMs + REQUEST_LOG_MS) {
      requests.loggedMs = Date.now();
      log({ type: "request" });
      inspectDirectory();
    }
    if (HARM === "lost-routes") return 404;
    if (HARM === "some-errors" && ++requests.count % 3 === 0) return 500;
  }
  return isFailing ? 500 : 200;
}

process.on("exit", () => log({ type: "ending" }));
process.on("SIGTERM", () => process.exit(0));
// A good value sets HARM to the empty text.
use({ NAME, HARM: HARM || undefined } as Setting);
inspectDirectory();
const server = createServer((request, response) => response.writeHead(answer(request.url!)).end());
await once(server.listen(Number(PORT), HOST), "listening");
log({ type: "serving" });

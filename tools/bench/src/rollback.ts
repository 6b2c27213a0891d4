// Measures how long `dister rollback` takes with real processes, beside the time that the program itself needs to start.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { ROOT } from "@dister/build";
import { Child, reservePorts } from "@dister/testing/internal";
import { median } from "./load.ts";
import { System } from "./systems.ts";

const { values } = parseArgs({
  options: {
    instances: { type: "string", default: "3" },
    rounds: { type: "string", default: "5" },
    /** How long the program waits before it listens. */
    "start-ms": { type: "string", default: "2000" },
  },
});
const PROGRAM = `const server = require("node:http").createServer((_, reply) => reply.setHeader("content-type", "text/html").end(process.env.RELEASE));
setTimeout(() => server.listen(process.env.PORT, "127.0.0.1", () => console.log("listening")), ${Number(values["start-ms"])});`;
const VISIT_MS = 200;
const SETTINGS = {
  soak: "6s",
  strategy: "canary",
  processes: { web: { command: `exec "${process.execPath}" shop.cjs`, check: "/" } },
};

const directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
const system = await System.dister("dister");
const ports = await reservePorts(Number(values.instances));
const runs: Child[] = [];

function start(...args: string[]): Child {
  const env = { DISTER_URL: `http://127.0.0.1:${system.ports[0]}` };
  return new Child([process.execPath, join(ROOT, "apps/cli/bin/dister.js"), ...args], { cwd: directory, env });
}

async function succeeded(command: Child): Promise<void> {
  if ((await command.ended).code !== 0) throw new Error(command.output);
}

async function msOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

async function startAlone(): Promise<number> {
  const program = new Child([process.execPath, "shop.cjs"], { cwd: directory, env: { PORT: "0" } });
  try {
    return await msOf(() => program.prints(/listening/));
  } finally {
    await program.signal("SIGKILL");
  }
}

async function loadPage(port: number): Promise<string> {
  const headers = { accept: "text/html", "sec-fetch-dest": "document" };
  return await (await fetch(`http://127.0.0.1:${port}`, { headers })).text();
}

/** Old processes stay after a deploy only if it has seen browsers. */
async function deployWithVisitors(...args: string[]): Promise<void> {
  const command = start("deploy", "shop", ...args);
  while (!command.hasEnded) await Promise.all([...ports.map(loadPage), delay(VISIT_MS)]);
  await succeeded(command);
}

/** @param isForced - true to deploy with `--force`, which keeps no old process. */
async function rollBack(release: string, isForced: boolean): Promise<number> {
  await deployWithVisitors(release, ...(isForced ? ["--force"] : []));
  const tookMs = await msOf(() => succeeded(start("rollback", "shop")));
  for (const port of ports) {
    const served = await loadPage(port);
    if (served !== "v0") throw new Error(`After the rollback, an instance serves ${served}.`);
  }
  return tookMs;
}

try {
  writeFileSync(join(directory, "shop.cjs"), PROGRAM);
  // JSON is valid YAML.
  writeFileSync(join(directory, "dister.yaml"), JSON.stringify({ service: "shop", cwd: directory, ...SETTINGS }));
  await succeeded(start("deploy", "shop", "v0"));
  for (const [at, port] of ports.entries())
    runs.push(start("run", "shop", `--name=${at}`, `--listen=${port}`, `--state-dir=state${at}`));
  await Promise.all(runs.map((run) => run.prints(/the cluster lists \S+ as passing/)));
  const times = { alone: [] as number[], soon: [] as number[], later: [] as number[] };
  for (let round = 0; round < Number(values.rounds); round++) {
    times.alone.push(await startAlone());
    times.soon.push(await rollBack(`tried${round}`, false));
    times.later.push(await rollBack(`forced${round}`, true));
  }
  const aloneMs = median(times.alone);
  const print = (name: string, all: number[]): void => {
    const ratio = (median(all) / aloneMs).toFixed(2);
    console.log(`${name}: ${median(all).toFixed(0)} ms, at most ${Math.max(...all).toFixed(0)} ms; ${ratio} starts`);
  };
  print("a start of the program alone", times.alone);
  print("a rollback while the old processes still run", times.soon);
  print("a rollback that must start them", times.later);
} finally {
  await Promise.all(runs.map((run) => run.signal("SIGTERM")));
  await system.stop();
  rmSync(directory, { recursive: true, force: true });
}

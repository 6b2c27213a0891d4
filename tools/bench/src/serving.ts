// What a request costs a team that keeps nginx: the same Express program with two processes, under PM2's cluster mode and under
// `dister run` with and without its setting `keepalive`. It needs nginx and wrk on the PATH,
// and installs PM2 and Express into a temporary directory.

import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { Child, reservePorts, until } from "@dister/testing/internal";
import { alternate, median, tableRow } from "./load.ts";
import { requirePrograms } from "./programs.ts";
import { cpuUsOf, memoryMibOf, System } from "./systems.ts";
import { wrk } from "./wrk.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "3" },
    // The CPU time that the program spends on a request, in milliseconds.
    work: { type: "string", default: "0,2" },
    // The script of another dister, such as that of an earlier release, which takes the place of PM2.
    against: { type: "string" },
  },
});
requirePrograms("nginx", "wrk");
const DISTER = join(import.meta.dirname, "../../../apps/cli/bin/dister.js");
const PACKAGES = ["pm2@7.0.4", "express@5.3.0"];
const PROGRAM = `const express = require("express");
const items = Array.from({ length: 20 }, (_, id) => ({ id, name: "item " + id, price: id * 3 }));
const cpuMs = () => { const { user, system } = process.cpuUsage(); return (user + system) / 1000; };
express().use(express.json()).all("/:ms", ({ params }, reply) => {
  if (params.ms > 0) for (const endMs = cpuMs() + Number(params.ms); cpuMs() < endMs; );
  reply.json(items);
}).listen(process.env.PORT, "127.0.0.1");`;
const POST_SCRIPT = `wrk.method = "POST"; wrk.body = '{"a":1}'; wrk.headers["content-type"] = "application/json"`;

/** The port of a process manager, and the ports at which nginx passes requests to it. */
type Ports = Record<"own" | "default" | "keepalive", number>;

interface Contender {
  readonly ports: Ports;
  readonly pid: number;
}

interface Row {
  readonly workMs: string;
  /** How nginx is configured. */
  readonly mode: "default" | "keepalive";
  readonly method: string;
}

const run = promisify(execFile);
const directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
const env = { PATH: process.env["PATH"]!, HOME: directory, NODE_ENV: "production" };
const children: Child[] = [];

function start(command: readonly string[], variables: Record<string, string> = {}): Child {
  children.push(new Child(command, { cwd: directory, env: { ...env, ...variables } }));
  return children.at(-1)!;
}

async function contender(startAt: (port: number) => Child): Promise<Contender> {
  const ports = await reservePorts(3);
  return { ports: { own: ports[0]!, default: ports[1]!, keepalive: ports[2]! }, pid: startAt(ports[0]!).pid };
}

function nginxConfig(all: readonly Ports[]): string {
  const servers = all.map(
    (ports) => `upstream kept${ports.own} { server 127.0.0.1:${ports.own}; keepalive 32; }
      server { listen 127.0.0.1:${ports.default}; location / { proxy_pass http://127.0.0.1:${ports.own}; } }
      server { listen 127.0.0.1:${ports.keepalive};
        location / { proxy_pass http://kept${ports.own}; proxy_http_version 1.1; proxy_set_header Connection ""; } }`,
  );
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`);
  return `daemon off; pid nginx.pid; error_log stderr; events {} http { access_log off; ${[...paths, ...servers].join("\n")} }`;
}

/** Returns the requests a second, and the CPU time of `dister run` for each. */
async function measure(url: string, method: string, proxyPid: number) {
  const script = method === "POST" ? ["--script", join(directory, "post.lua")] : [];
  const beforeUs = cpuUsOf(proxyPid);
  const { count, perSecond } = await wrk(url, values.seconds, script);
  return { perSecond, proxyUs: (cpuUsOf(proxyPid) - beforeUs) / count };
}

/** Prints one row: the rate of the first contender, and for each other one its ratio and its CPU time. */
async function compare(contenders: readonly Contender[], { workMs, mode, method }: Row): Promise<void> {
  const all = await alternate(contenders, Number(values.rounds) + 1, ({ ports, pid }) =>
    measure(`http://127.0.0.1:${ports[mode]}/${workMs}`, method, pid),
  );
  // The first round only warms the compilers up.
  const [theirs = [], ...ours] = all.map((rounds) => rounds.slice(1));
  const cells = ours.flatMap((rounds) => [
    median(rounds.map(({ perSecond }, round) => perSecond / theirs[round]!.perSecond)).toFixed(2),
    median(rounds.map(({ proxyUs }) => proxyUs)).toFixed(0),
  ]);
  console.log(
    tableRow(`${workMs} ms, ${mode}, ${method}`, [
      median(theirs.map(({ perSecond }) => perSecond)).toFixed(0),
      ...cells,
    ]),
  );
}

function startDister(script: string, args: readonly string[], port: number): Child {
  const options = [`--listen=${port}`, "--check=/0", "--count=2", "--", process.execPath, "app.cjs"];
  return start([process.execPath, script, "run", ...args, ...options], {
    DISTER_URL: `http://127.0.0.1:${node.ports[0]}`,
  });
}

function startPm2(port: number): Child {
  return start([process.execPath, "node_modules/pm2/bin/pm2-runtime", "start", "app.cjs", "--instances", "2"], {
    PORT: String(port),
    PM2_DISABLE_VERSION_CHECK: "true",
    PM2_DISCRETE_MODE: "true",
  });
}

const node = await System.dister("dister", { nodes: 1 });
try {
  await run("npm", ["install", "--no-audit", "--no-fund", "--prefer-offline", "--prefix", directory, ...PACKAGES]);
  writeFileSync(join(directory, "app.cjs"), PROGRAM);
  writeFileSync(join(directory, "post.lua"), POST_SCRIPT);
  const { against } = values;
  const contenders = [
    await contender((port) => (against === undefined ? startPm2(port) : startDister(against, ["rival"], port))),
    await contender((port) => startDister(DISTER, ["shop"], port)),
    await contender((port) => startDister(DISTER, ["kept", "--keepalive"], port)),
  ];
  writeFileSync(join(directory, "nginx.conf"), nginxConfig(contenders.map(({ ports }) => ports)));
  start(["nginx", "-p", directory, "-c", "nginx.conf"]);
  for (const { ports } of contenders)
    await until(async () => (await fetch(`http://127.0.0.1:${ports.default}/0`).catch(() => undefined))?.ok);

  const rivalName = values.against === undefined ? "PM2" : "other";
  console.log(tableRow("work, nginx, request", [`${rivalName}/s`, "dister", "proxy µs", "keepalive", "proxy µs"]));
  for (const workMs of values.work.split(",")) {
    for (const mode of ["default", "keepalive"] as const) {
      for (const method of ["GET", "POST"]) await compare(contenders, { workMs, mode, method });
    }
  }
  console.log(`dister run has needed at most ${memoryMibOf(contenders[1]!.pid, "VmHWM").toFixed(0)} MiB`);
} finally {
  for (const child of children.reverse()) await child.signal("SIGTERM");
  await node.stop();
  rmSync(directory, { recursive: true });
}

// Discovery as programs in any language use it: one server of dister beside one of Consul, and dister's own API beside a bare
// `node:http` server. It needs consul, wrk, and dnsperf on the PATH.

import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { Child, eventually, reservePorts, until } from "@dister/testing/internal";
import { alternate, median, tableRow } from "./load.ts";
import { CONSUL_SETTINGS, System } from "./systems.ts";
import { wrk } from "./wrk.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "2" },
    // A regular expression for the names of the rows.
    rows: { type: "string", default: "" },
    // The script of another disterd. By default, this checkout is built.
    program: { type: "string" },
  },
});
const SIZES = [5, 200];
const WATCHER_COUNT = 300;
/** Neither server tells when its blocking queries have begun to wait. */
const SETTLE_MS = 500;
const PUT_SCRIPT = 'n = 0\nfunction request() n = n + 1; return wrk.format("PUT", nil, nil, "v" .. n) end';
const BARE_SERVER = `require("node:http").createServer((_, reply) => {
  reply.setHeader("content-type", "text/plain").end("x");
}).listen(process.argv[1], "127.0.0.1")`;

interface Ports {
  readonly http: number;
  readonly dns?: number;
}
/** Returns a rate for each second. */
type Measure = (ports: Ports) => Promise<number>;

const run = promisify(execFile);
const directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
const agent = new Agent({ keepAlive: true, maxFreeSockets: WATCHER_COUNT });
let changeCount = 0;

function file(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

/** Calls the Consul API: PUT with a body, otherwise GET. */
function call({ http: port }: Ports, path: string, body?: unknown): Promise<{ bytes: Buffer; index: string }> {
  const options = { host: "127.0.0.1", port, path: `/v1/${path}`, method: body === undefined ? "GET" : "PUT", agent };
  return new Promise((resolve, reject) => {
    const sent = request(options, (reply) => {
      if (reply.statusCode !== 200) reject(new Error(`${path} has the status ${reply.statusCode}`));
      buffer(reply).then((bytes) => resolve({ bytes, index: String(reply.headers["x-consul-index"]) }), reject);
    });
    sent.on("error", reject).end(JSON.stringify(body));
  });
}

const listPath = (size: number): string => `health/service/s${size}?passing`;

/** Adds an instance, or changes its port. */
function register(ports: Ports, size: number, number: number): Promise<unknown> {
  const instance = {
    Name: `s${size}`,
    ID: `s${size}-${number}`,
    Address: `127.0.1.${number}`,
    Port: 1_000 + changeCount++,
  };
  return call(ports, "agent/service/register", instance);
}

async function fill(ports: Ports): Promise<void> {
  await eventually(() => call(ports, "kv/a", "x"));
  for (const size of SIZES) {
    for (let number = 1; number <= size; number++) await register(ports, size, number);
    await until(async () => JSON.parse(String((await call(ports, listPath(size))).bytes)).length === size);
  }
}

function requests(path: string, ...options: string[]): Measure {
  return async ({ http }) => (await wrk(`http://127.0.0.1:${http}${path}`, values.seconds, options)).perSecond;
}

function questions(question: string): Measure {
  return async ({ dns }) => {
    const options = [
      "-s127.0.0.1",
      `-p${dns}`,
      `-l${values.seconds}`,
      "-q16",
      `-d${file("questions", `${question}\n`)}`,
    ];
    return Number(/NOERROR (\d+)/.exec((await run("dnsperf", options)).stdout)![1]) / Number(values.seconds);
  };
}

async function listsDuringChanges(ports: Ports): Promise<number> {
  const changes: Promise<unknown>[] = [];
  const timer = setInterval(() => changes.push(register(ports, 200, 1)), 100);
  const rate = await requests(`/v1/${listPath(200)}`)(ports).finally(() => clearInterval(timer));
  await Promise.all(changes);
  return rate;
}

/** Returns the replies for each second between a change and the last reply. */
async function wokenQueries(ports: Ports): Promise<number> {
  const { index } = await call(ports, listPath(200));
  let hasEnded = false;
  const replies = Array.from({ length: WATCHER_COUNT }, () =>
    call(ports, `${listPath(200)}&index=${index}`).then(() => (hasEnded = true)),
  );
  await delay(SETTLE_MS);
  if (hasEnded) throw new Error("A blocking query has ended before the change.");
  const startMs = performance.now();
  await Promise.all([register(ports, 200, 1), ...replies]);
  return (1_000 * WATCHER_COUNT) / (performance.now() - startMs);
}

async function compare(
  rival: string,
  both: readonly Ports[],
  rows: readonly (readonly [string, Measure])[],
): Promise<void> {
  console.log(tableRow("", ["dister/s", `${rival}/s`, "ratio"]));
  for (const [name, measure] of rows.filter(([one]) => new RegExp(values.rows).test(one))) {
    // The first round only warms the compilers up.
    const [ours = [], theirs = []] = (await alternate(both, Number(values.rounds) + 1, measure)).map((all) =>
      all.slice(1),
    );
    const ratio = median(ours.map((rate, round) => rate / theirs[round]!));
    console.log(tableRow(name, [median(ours).toFixed(0), median(theirs).toFixed(0), ratio.toFixed(2)]));
  }
}

const free = await reservePorts(7);
const dister = { http: free[0]!, dns: free[1]! };
const consul = { http: free[2]!, dns: free[3]! };
const bare = { http: free[4]! };
const node = await System.dister("dister", {
  nodes: 1,
  firstFlags: [`--ConsulPort=${dister.http}`, `--DnsPort=${dister.dns}`],
  ...(values.program && { program: [process.execPath, values.program] }),
});
const children = [
  new Child([process.execPath, "-e", BARE_SERVER, String(bare.http)]),
  new Child([
    ...["consul", "agent", "-server", "-bootstrap", "-log-level=err", `-data-dir=${directory}`, ...CONSUL_SETTINGS],
    `-hcl=ports { http = ${consul.http}, dns = ${consul.dns}, server = ${free[5]}, serf_lan = ${free[6]}, serf_wan = -1 }`,
    "-hcl=limits { http_max_conns_per_client = 5000 }",
  ]),
];
try {
  await Promise.all([fill(dister), fill(consul)]);
  await compare(
    "Consul",
    [dister, consul],
    [
      ...SIZES.map((size) => [`list ${size}`, requests(`/v1/${listPath(size)}`)] as const),
      ["list 200, 10 changes a second", listsDuringChanges],
      [`a change wakes ${WATCHER_COUNT} queries`, wokenQueries],
      ["get a key", requests("/v1/kv/a")],
      ["put a key", requests("/v1/kv/b", "-s", file("put.lua", PUT_SCRIPT))],
      ...SIZES.flatMap((size) =>
        ["A", "SRV"].map((type) => [`DNS ${type}, ${size}`, questions(`s${size}.service.consul ${type}`)] as const),
      ),
    ],
  );
  const paths = [
    "/api/v1/values/a",
    "/api/v1/services/s200/balance",
    ...SIZES.map((size) => `/api/v1/services/s${size}`),
  ];
  await compare(
    "bare",
    [{ http: node.ports[0]! }, bare],
    paths.map((path) => [path, requests(path)]),
  );
} finally {
  agent.destroy();
  for (const child of children) await child.signal("SIGKILL");
  await node.stop();
  rmSync(directory, { recursive: true });
}

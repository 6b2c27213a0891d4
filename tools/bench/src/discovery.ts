// Discovery as programs in any language use it: one server of dister beside one of Consul, and dister's own API beside a bare
// `node:http` server. It needs consul and wrk on the PATH. With `--zones`, it compares a server that prefers its zone
// with one that has no zones, and needs no consul.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Child, eventually, reservePorts, until } from "@dister/testing/internal";
import type { BalanceExplanation } from "@dister/types/internal";
import { askDns, type DnsQuestion } from "./dns-load.ts";
import { alternate, median, tableRow } from "./load.ts";
import { requirePrograms } from "./programs.ts";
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
    zones: { type: "boolean", default: false },
  },
});
requirePrograms(...(values.zones ? [] : ["consul"]), "wrk");
const SIZES = [5, 200];
const DNS_TYPES = ["A", "SRV"] as const;
/**
 * The services of `--zones`, with the zones that their instances get in turn. The server is in `east`. An answer that stays can be
 * shorter than one without zones, so the service whose answers leave shows the cost of the decision alone.
 */
const ZONED_SERVICES = [
  { name: "5-stays", size: 5, zones: ["east", "west"], stays: true },
  { name: "5-leaves", size: 5, zones: ["east", "west", "west", "west", "west"], stays: false },
  { name: "2000-stays", size: 2_000, zones: ["east", "west", "north"], stays: true },
];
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

function questions(service: string, type: DnsQuestion["type"]): Measure {
  return ({ dns }) => askDns(dns!, { name: `${service}.service.consul`, type }, Number(values.seconds));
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
  names: readonly [ours: string, theirs: string],
  both: readonly Ports[],
  rows: readonly (readonly [string, Measure])[],
): Promise<void> {
  console.log(tableRow("", [...names.map((name) => `${name}/s`), "ratio"]));
  for (const [name, measure] of rows.filter(([one]) => new RegExp(values.rows).test(one))) {
    // The first round only warms the compilers up.
    const [ours = [], theirs = []] = (await alternate(both, Number(values.rounds) + 1, measure)).map((all) =>
      all.slice(1),
    );
    const ratio = median(ours.map((rate, round) => rate / theirs[round]!));
    console.log(tableRow(name, [median(ours).toFixed(0), median(theirs).toFixed(0), ratio.toFixed(2)]));
  }
}

function startNode(firstFlags: readonly string[]): Promise<System> {
  const program = values.program && { program: [process.execPath, values.program] };
  return System.dister("dister", { nodes: 1, firstFlags, ...program });
}

async function compareWithRivals(): Promise<void> {
  const free = await reservePorts(7);
  const dister = { http: free[0]!, dns: free[1]! };
  const consul = { http: free[2]!, dns: free[3]! };
  const bare = { http: free[4]! };
  const node = await startNode([`--ConsulPort=${dister.http}`, `--DnsPort=${dister.dns}`]);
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
      ["dister", "Consul"],
      [dister, consul],
      [
        ...SIZES.map((size) => [`list ${size}`, requests(`/v1/${listPath(size)}`)] as const),
        ["list 200, 10 changes a second", listsDuringChanges],
        [`a change wakes ${WATCHER_COUNT} queries`, wokenQueries],
        ["get a key", requests("/v1/kv/a")],
        ["put a key", requests("/v1/kv/b", "-s", file("put.lua", PUT_SCRIPT))],
        ...SIZES.flatMap((size) =>
          DNS_TYPES.map((type) => [`DNS ${type}, ${size}`, questions(`s${size}`, type)] as const),
        ),
      ],
    );
    const paths = [
      "/api/v1/values/a",
      "/api/v1/services/s200/balance",
      ...SIZES.map((size) => `/api/v1/services/s${size}`),
    ];
    await compare(
      ["dister", "bare"],
      [{ http: node.ports[0]! }, bare],
      paths.map((path) => [path, requests(path)]),
    );
  } finally {
    for (const child of children) await child.signal("SIGKILL");
    await node.stop();
  }
}

/** Stores the services of `--zones`. @throws Error if the server does not decide as the names of the rows say. */
async function fillZoned({ http }: Ports, hasZones: boolean): Promise<void> {
  for (const { name, size, zones, stays } of ZONED_SERVICES) {
    const instances = Array.from({ length: size }, (_, at) => ({
      id: `i${at}`,
      host: `127.1.${at >> 8}.${at & 255}`,
      port: 1_000,
      checks: [],
      ...(hasZones && { meta: { zone: zones[at % zones.length] } }),
    }));
    const url = `http://127.0.0.1:${http}/api/v1/services/${name}`;
    const headers = { "content-type": "application/json" };
    const stored = await fetch(url, { method: "PUT", headers, body: JSON.stringify({ instances }) });
    if (!stored.ok) throw new Error(await stored.text());
    const { zone, chosen, draws } = (await (await fetch(`${url}/balance/explain`)).json()) as BalanceExplanation;
    if (zone?.stays !== (hasZones ? stays : undefined) || chosen.length === 0) {
      throw new Error(`The choice for ${name} is not as planned: ${JSON.stringify([zone, draws])}`);
    }
  }
}

async function compareZones(): Promise<void> {
  const nodes: System[] = [];
  const start = async (hasZones: boolean): Promise<Ports> => {
    const dns = (await reservePorts(1))[0]!;
    const node = await startNode([`--DnsPort=${dns}`, ...(hasZones ? ["--Meta=zone=east", "--PreferZone=true"] : [])]);
    nodes.push(node);
    const ports = { http: node.ports[0]!, dns };
    await fillZoned(ports, hasZones);
    return ports;
  };
  try {
    const rows = ZONED_SERVICES.flatMap(({ name }) => [
      ...DNS_TYPES.map((type) => [`DNS ${type}, ${name}`, questions(name, type)] as const),
      [`balance, ${name}`, requests(`/api/v1/services/${name}/balance`)] as const,
    ]);
    await compare(["zones", "plain"], [await start(true), await start(false)], rows);
  } finally {
    for (const node of nodes) await node.stop();
  }
}

try {
  await (values.zones ? compareZones() : compareWithRivals());
} finally {
  agent.destroy();
  rmSync(directory, { recursive: true });
}

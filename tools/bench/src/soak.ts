import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { connect } from "@dister/client";
import { keyAt, percentile, VALUE } from "./load.ts";
import { cpuUsOf, KEYS, System } from "./systems.ts";

/** Uses keys, leases, watches, and services at a fixed rate, and prints one line a minute: no column may grow. */
const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "30" },
    /** Puts per second. The other operations are in proportion. */
    rate: { type: "string", default: "1000" },
    /** Seconds between two lines. */
    every: { type: "string", default: "60" },
  },
});
const [minutes, rate, everySeconds] = [Number(values.minutes), Number(values.rate), Number(values.every)];

const TICK_MS = 5;
const CELL_CHARS = 9;
const SERVICES = 10;
const INSTANCES = 10;
const PUT_CALLERS = 192;
const LEGEND = `put to service: p50/p99 in ms. CPU: of all nodes, in µs per operation. memory: of the largest node, disk: of all, in MiB.
Two columns show the machine. load CPU: of this process, whose work is constant. sync: a write of the log in ms.`;

/** An operation at a fixed rate. It waits for a free caller, and this wait counts. */
class Stream {
  readonly name: string;
  readonly #perSecond: number;
  readonly #run: (number: number, caller: number) => Promise<unknown>;
  readonly #idle: number[];
  /** When each operation that has no caller yet was due. */
  readonly #waitingMs: number[] = [];
  #latencies: number[] = [];
  #started = 0;

  constructor(
    name: string,
    load: { perSecond: number; callers: number },
    run: (number: number, caller: number) => Promise<unknown>,
  ) {
    this.name = name;
    this.#perSecond = load.perSecond;
    this.#run = run;
    this.#idle = Array.from({ length: load.callers }, (_, caller) => caller);
  }

  tick(elapsedMs: number): void {
    const due = (elapsedMs * this.#perSecond) / 1_000;
    while (this.#started + this.#waitingMs.length < due) this.#waitingMs.push(performance.now());
    while (this.#waitingMs.length > 0 && this.#idle.length > 0) void this.#work(this.#idle.pop()!);
  }

  /** The sorted latencies since the last call. */
  takeLatencies(): number[] {
    const latencies = this.#latencies;
    this.#latencies = [];
    return latencies.sort((a, b) => a - b);
  }

  async #work(caller: number): Promise<void> {
    while (this.#waitingMs.length > 0) {
      const dueMs = this.#waitingMs.shift()!;
      await this.#run(this.#started++, caller).catch(report);
      this.#latencies.push(performance.now() - dueMs);
    }
    this.#idle.push(caller);
  }
}

let errors = 0;
let isOver = false;
const system = await System.dister("dister");
const clients = system.ports.map((port) => connect({ urls: `http://127.0.0.1:${port}`, token: "", onError: report }));
const clientAt = (number: number) => clients[number % clients.length]!;
/** The target of all health checks. */
const target = createServer((socket) => socket.on("error", () => undefined).resume());
try {
  await once(target.listen(0, "127.0.0.1"), "listening");
  await measure([...(await keyStreams()), leaseStream(), watchStream(), await serviceStream()]);
  if (errors > 0) process.exitCode = 1;
} finally {
  isOver = true;
  await Promise.all(clients.map((client) => client.close()));
  target.close();
  await system.stop();
}

async function keyStreams(): Promise<Stream[]> {
  const portAt = (at: number): number => system.ports[at % system.ports.length]!;
  const connections = await Promise.all(Array.from({ length: PUT_CALLERS }, (_, at) => system.connect(portAt(at))));
  const keyOf = (number: number): string => keyAt((number * 7_919) % KEYS);
  return [
    new Stream("put", { perSecond: rate, callers: PUT_CALLERS }, (number, caller) =>
      connections[caller]!.put(keyOf(number), VALUE),
    ),
    new Stream("get", { perSecond: rate / 4, callers: 64 }, (number) => clientAt(number).kv.get(keyOf(number))),
  ];
}

/** Locks with a key that ends with their release, and keys whose lease expires. No name is used twice. */
function leaseStream(): Stream {
  return new Stream("lease", { perSecond: rate / 100, callers: 16 }, async (number) => {
    const client = clientAt(number);
    await client.kv.set(`expiring/${number}`, VALUE, { ttlMs: 5_000 });
    const lock = await client.lock(`lock/${number}`);
    await client.kv.set(`leased/${number}`, VALUE, { lease: lock.id });
    await lock.release();
  });
}

/** Each node has a lasting watch of a tenth of the keys. The stream begins watches, and ends them after a write at another node. */
function watchStream(): Stream {
  const follow = async (events: AsyncIterable<unknown>): Promise<void> => {
    for await (const _event of events);
  };
  for (const client of clients) follow(client.watch({ prefix: "app/k00" })).catch(report);
  return new Stream("watch", { perSecond: rate / 100, callers: 16 }, async (number, caller) => {
    const [key, value] = [`watched/${caller}`, String(number)];
    const events = clientAt(number).watch({ key });
    await events.next();
    await clientAt(number + 1).kv.set(key, value);
    for await (const event of events) if (event.type === "put" && event.value === value) break;
  });
}

/** Checked instances stay, and others come and go. Every client follows every service. */
async function serviceStream(): Promise<Stream> {
  const address = { host: "127.0.0.1", port: (target.address() as AddressInfo).port };
  const instance = (id: string) => ({ ...address, id, checks: [{ type: "tcp" as const }] });
  const nameAt = (number: number): string => `service${number % SERVICES}`;
  for (let at = 0; at < SERVICES; at++) {
    const instances = Array.from({ length: INSTANCES }, (_, id) => instance(`lasting${id}`));
    await clientAt(at).services.register({ name: nameAt(at), instances });
    for (const client of clients) await client.balancer(nameAt(at));
  }
  return new Stream("service", { perSecond: rate / 200, callers: 16 }, async (number) => {
    const [client, name, id] = [clientAt(number), nameAt(number), `passing${number}`];
    await client.services.registerInstances({ name, instances: [instance(id)] });
    await client.services.get(name);
    await client.services.removeInstances([{ name, id }]);
  });
}

async function measure(streams: readonly Stream[]): Promise<void> {
  console.log(LEGEND);
  printRow([
    "minute",
    "ops/s",
    ...streams.map(({ name }) => name),
    "CPU",
    "load CPU",
    "sync",
    "memory",
    "disk",
    "errors",
  ]);
  let before = await readTotals();
  const startMs = performance.now();
  const timer = setInterval(() => {
    for (const stream of streams) stream.tick(performance.now() - startMs);
  }, TICK_MS);
  for (let seconds = everySeconds; seconds <= minutes * 60; seconds += everySeconds) {
    await delay(startMs + seconds * 1_000 - performance.now());
    const latencies = streams.map((stream) => stream.takeLatencies());
    const count = latencies.reduce((sum, { length }) => sum + length, 0);
    const after = await readTotals();
    const added = (name: keyof typeof after): number => after[name] - before[name];
    printRow([
      (seconds / 60).toFixed(1),
      (count / everySeconds).toFixed(0),
      ...latencies.map(latencyText),
      (added("nodesUs") / count).toFixed(0),
      (added("loadUs") / count).toFixed(0),
      (added("syncMs") / added("syncs")).toFixed(1),
      system.rssMib().toFixed(0),
      system.diskMib(),
      String(errors),
    ]);
    before = after;
  }
  clearInterval(timer);
}

async function readTotals() {
  const [nodesUs, loadUs] = [system.cpuUs(), cpuUsOf(process.pid)];
  const metrics = await system.call("/metrics");
  const appends = (part: string) =>
    Number(new RegExp(`^dister_log_append_seconds_${part} (.+)`, "m").exec(metrics)![1]);
  return { nodesUs, loadUs, syncMs: appends("sum") * 1_000, syncs: appends("count") };
}

function latencyText(sorted: readonly number[]): string {
  return sorted.length === 0 ? "none" : `${percentile(sorted, 0.5).toFixed(1)}/${percentile(sorted, 0.99).toFixed(0)}`;
}

function printRow(cells: readonly string[]): void {
  console.log(cells.map((cell) => cell.padStart(CELL_CHARS)).join(" "));
}

function report(error: unknown): void {
  if (!isOver && errors++ < 10) console.error(error);
}

/**
 * Compares the proxy with Caddy: the CPU time for a request, and the latency that each adds. It needs Linux, and `caddy` on the PATH
 * or in CADDY_PROGRAM. The optional argument is the number of requests for each row.
 */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Agent, createServer, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, eventually, reservePorts } from "@dister/testing/system";

const REQUEST_COUNT = Number(process.argv[2] ?? 20_000);
const CONCURRENCY = 16;
/** The unit of the CPU times in /proc. */
const TICK_US = 10_000;
const BODY = Buffer.alloc(1_000, "x");

interface Load {
  readonly method: "GET" | "POST";
  readonly keepAlive: boolean;
}

const [programPort = 0, httpPort = 0, tcpPort = 0, caddyPort = 0, closingPort = 0] = await reservePorts(5);
const folder = mkdtempSync(join(tmpdir(), "dister-bench-"));
const program = createServer((incoming, response) => incoming.resume().on("end", () => response.end(BODY)));
await once(program.listen(programPort, "127.0.0.1"), "listening");
const subjects = [
  { name: "Caddy", port: caddyPort, child: startCaddy(caddyPort, "2m") },
  // Our proxy opens a connection to the program for each POST. This row shows what that costs Caddy.
  { name: "Caddy, new connections", port: closingPort, child: startCaddy(closingPort, "off") },
  { name: "http", port: httpPort, child: startOurs("http", httpPort) },
  { name: "tcp", port: tcpPort, child: startOurs("tcp", tcpPort) },
];
try {
  for (const { name, port, child } of subjects) {
    await eventually(async () => child.hasEnded || (await send(port, { method: "GET", keepAlive: false }, 1, 1)));
    if (child.hasEnded) throw new Error(`${name} did not start: ${child.output}`);
  }
  const rows = [];
  for (const method of ["GET", "POST"] as const) {
    for (const keepAlive of [true, false]) rows.push(...(await measure({ method, keepAlive })));
  }
  console.table(rows);
} finally {
  await Promise.all(subjects.map(({ child }) => child.signal("SIGKILL")));
  program.close();
  rmSync(folder, { recursive: true });
}

function startCaddy(port: number, keepAlive: string): Child {
  const file = join(folder, `${port}.caddy`);
  const proxy = `reverse_proxy 127.0.0.1:${programPort} {\n transport http {\n keepalive ${keepAlive}\n }\n}`;
  writeFileSync(file, `{\n admin off\n persist_config off\n}\nhttp://:${port} {\n bind 127.0.0.1\n ${proxy}\n}\n`);
  return new Child([process.env["CADDY_PROGRAM"] ?? "caddy", "run", "--adapter", "caddyfile", "--config", file]);
}

function startOurs(protocol: string, port: number): Child {
  const source = `import { startProxy } from "${import.meta.resolve("../src/proxy/proxy.ts")}";
    const options = { hosts: ["127.0.0.1"], port: ${port}, trustedPeers: [], holdMs: 1000, isHealthy: () => true, log: console.log };
    (await startProxy({ protocol: "${protocol}", ...options })).route({ kind: "forward", ports: [${programPort}] });`;
  return new Child([process.execPath, "--conditions=@dister/source", "--input-type=module", "--eval", source]);
}

async function measure(load: Load): Promise<object[]> {
  const medianUs = async (port: number) => (await send(port, load, 501, 1)).sort((a, b) => a - b)[250]! * 1_000;
  const rows = [];
  let caddyUs: number | undefined;
  for (const { name, port, child } of subjects) {
    // The first requests only warm the compiler up.
    await send(port, load, REQUEST_COUNT / 2, CONCURRENCY);
    const beforeUs = cpuUs(child.pid);
    await send(port, load, REQUEST_COUNT, CONCURRENCY);
    const requestUs = (cpuUs(child.pid) - beforeUs) / REQUEST_COUNT;
    caddyUs ??= requestUs;
    rows.push({
      ...load,
      proxy: name,
      "CPU µs": Math.round(requestUs),
      "× Caddy": Number((requestUs / caddyUs).toFixed(2)),
      "added median µs": Math.round((await medianUs(port)) - (await medianUs(programPort))),
    });
  }
  return rows;
}

/** Returns the duration of each request in milliseconds. */
async function send(port: number, { method, keepAlive }: Load, count: number, concurrency: number): Promise<number[]> {
  const agent = new Agent({ keepAlive });
  const durationsMs: number[] = [];
  let startedCount = 0;
  const sendInTurn = async (): Promise<void> => {
    while (startedCount++ < count) {
      const startMs = performance.now();
      const outgoing = request({ host: "127.0.0.1", port, method, agent }).end(method === "POST" ? BODY : undefined);
      const [reply] = await once(outgoing, "response");
      await once(reply.resume(), "end");
      if (reply.statusCode !== 200) throw new Error(`A request to port ${port} got the status ${reply.statusCode}.`);
      durationsMs.push(performance.now() - startMs);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, sendInTurn));
  agent.destroy();
  return durationsMs;
}

/** Returns the user and system time of all threads of a process. */
function cpuUs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]!.split(" ");
  return (Number(fields[11]) + Number(fields[12])) * TICK_US;
}

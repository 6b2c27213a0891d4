import { mkdtempSync, rmSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { api, type Daemon, itemsOf, startDaemon } from "./daemons.ts";
import { measure, measuredEnv } from "./measurements.ts";

const HEAP_MIB = 512;
const OPEN_FILES = 400;
const MIB = 1024 * 1024;

/** Measurements of an attacked node and its honest client. */
export interface AttackResult {
  /** Number of requests of the honest client, and their errors. */
  readonly honest: number;
  readonly failures: readonly string[];
  /** 99th percentile of its latency in milliseconds; the client shares its processors with the attack. */
  readonly honestP99Ms: number;
  readonly loopP99Ms: number;
  /** Peak resident memory. */
  readonly memoryMiBMax: number;
  /** Live heap before and after the attack. */
  readonly heapMiB: readonly [before: number, after: number];
  /** True if another node joined during the attack. */
  readonly isJoined: boolean;
  /** Number of hostile connections. */
  readonly connections: number;
}

/** Attacks a node with a small heap and few file descriptors in several ways at once, next to an honest client. */
export async function attack(order: { seconds: number; values: number }): Promise<AttackResult> {
  const directory = mkdtempSync(join(tmpdir(), "dister-hostile-"));
  const [raft, repl, port, ...others] = (await reservePorts(6)) as [number, number, number, ...number[]];
  const node = startDaemon(argsOf("attacked", [raft, repl, port]), directory, measuredEnv(HEAP_MIB), [
    "sh",
    "-c",
    `ulimit -n ${OPEN_FILES}; exec "$0" "$@"`,
  ]);
  const url = `http://127.0.0.1:${port}`;
  const hostile = new HostileClients(port);
  let joining: Daemon | undefined;
  try {
    await until(
      async () => (await api(url, "GET", "/health/ready")).status === 200,
      () => node.output,
    );
    await fill(url, order.values);
    const before = await measure(node);
    await loopP99Ms(url);
    hostile.start();
    const honest = honestClient(url, order.seconds * 1_000);
    joining = startDaemon([...argsOf("joining", others), `--Peers=127.0.0.1:${raft}`], directory);
    const [{ latenciesMs, failures }, isJoined] = await Promise.all([honest, hasJoined(url, order.seconds)]);
    const measuredMs = await loopP99Ms(url);
    hostile.stop();
    let after = await measure(node);
    // The node frees a connection only after it is closed.
    for (let attempt = 0; attempt < 20 && after.heapMiB > before.heapMiB; attempt++) {
      await new Promise((resolve) => setTimeout(resolve, 250));
      after = await measure(node);
    }
    return {
      honest: latenciesMs.length,
      failures,
      honestP99Ms: latenciesMs.sort((a, b) => a - b)[Math.floor(latenciesMs.length * 0.99)]!,
      loopP99Ms: measuredMs,
      memoryMiBMax: after.residentMiBMax,
      heapMiB: [before.heapMiB, after.heapMiB],
      isJoined,
      connections: hostile.opened,
    };
  } finally {
    hostile.stop();
    await joining?.signal("SIGKILL");
    await node.signal("SIGKILL");
    rmSync(directory, { recursive: true, force: true });
  }
}

function argsOf(name: string, [raft, repl, port]: readonly number[]): string[] {
  const ports = [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${port}`];
  return [`--Name=${name}`, `--SavePath=${name}`, "--MinNode=1", "--Ip=127.0.0.1", "--Listen=127.0.0.1", ...ports];
}

/** Writes large values, half of them with characters that are six times larger in JSON. */
async function fill(url: string, values: number): Promise<void> {
  for (let at = 0; at < values; at++) {
    const isEscaped = at % 2 === 0;
    const [key, value] = isEscaped ? [`x/${at}`, "\u0001".repeat(600_000)] : [`big/${at}`, "b".repeat(900_000)];
    const { status, detail } = await api(url, "POST", "/api/v1/batch/set-keys", { [key]: value });
    if (status !== 200) throw new Error(`write failed: ${status} ${detail}`);
  }
}

/** Writes and reads keys and services sequentially. */
async function honestClient(url: string, forMs: number): Promise<{ latenciesMs: number[]; failures: string[] }> {
  const latenciesMs: number[] = [];
  const failures: string[] = [];
  const service = { name: "web", instances: [{ id: "a", host: "127.0.0.1", port: 1, start: "passing" }] };
  const end = performance.now() + forMs;
  for (let round = 0; performance.now() < end; round++) {
    for (const [method, path, body] of [
      ["POST", "/api/v1/batch/set-keys", { honest: String(round) }],
      ["GET", "/api/v1/values/honest", undefined],
      ["POST", "/api/v1/batch/set-services?replace=true", [service]],
      ["GET", "/api/v1/services/web", undefined],
      ["GET", "/health/ready", undefined],
    ] as const) {
      const begin = performance.now();
      const { status, text } = await answerOf(`${url}${path}`, method, body);
      latenciesMs.push(performance.now() - begin);
      const isCorrect = status === 200 && (path !== "/api/v1/values/honest" || text === String(round));
      if (!isCorrect) failures.push(`${method} ${path}: ${status} ${text}`);
    }
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  return { latenciesMs, failures };
}

/** Like `api`, but with a longer time limit for busy machines. */
async function answerOf(url: string, method: string, body: unknown): Promise<{ status: number; text: string }> {
  const headers = { "content-type": "application/json" };
  const init = { method, signal: AbortSignal.timeout(60_000) };
  try {
    const response = await fetch(url, body === undefined ? init : { ...init, headers, body: JSON.stringify(body) });
    return { status: response.status, text: await response.text() };
  } catch (error) {
    return { status: 0, text: String((error as Error).cause ?? error) };
  }
}

async function hasJoined(url: string, seconds: number): Promise<boolean> {
  const end = performance.now() + 1_000 * Math.max(seconds, 60);
  while (performance.now() < end) {
    if (itemsOf(await api(url, "GET", "/api/v1/members")).length === 2) return true;
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  return false;
}

/** The 99th percentile of the delay of the node's event loop since the last call. */
async function loopP99Ms(url: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return 1_000 * Number(/^dister_event_loop_delay_p99_seconds (\S+)$/m.exec(text)?.[1]);
}

/** Connections that exhaust the resources of a node. Each one is reopened when it closes. */
class HostileClients {
  readonly #port: number;
  readonly #sockets = new Set<Socket>();
  #stopped = false;
  opened = 0;

  constructor(port: number) {
    this.#port = port;
  }

  start(): void {
    for (let at = 0; at < 20; at++) {
      // Requests large pages without reading the replies.
      this.#keep(get("/api/v1/keys?prefix=big/").repeat(30), false);
      this.#keep(get("/api/v1/keys?prefix=x/").repeat(100), false);
      this.#keep(get(at % 2 === 0 ? "/api/v1/keys/x/0" : "/kv?k=x/0").repeat(30), false);
    }
    const nested = post("/api/v1/cluster/transfer", "[".repeat(4 * MIB));
    const wide = (path: string) => post(path, `[${"{},".repeat(MIB)}`);
    const keys = ["/api/v1/batch/set-keys", "/kv"].map(wide);
    const services = ["/api/v1/batch/set-services", "/service"].map(wide);
    for (let at = 0; at < 5; at++) {
      this.#keep(get("/api/v1/keys?prefix=x/"), true);
      this.#keep(nested, true);
      this.#keep(keys[at % 2]!, true);
      this.#keep(services[at % 2]!, true);
    }
    for (let at = 0; at < 900; at++) this.#keep("", false);
  }

  #keep(text: string | Buffer, reads: boolean): void {
    if (this.#stopped) return;
    this.opened++;
    const socket = connect(this.#port, "127.0.0.1");
    this.#sockets.add(socket);
    socket.once("connect", () => socket.write(text));
    if (reads) socket.on("data", (chunk) => void (chunk.includes('"code"') && socket.end()));
    socket.on("error", () => undefined);
    socket.once("close", () => {
      this.#sockets.delete(socket);
      setTimeout(() => this.#keep(text, reads), 100);
    });
  }

  stop(): void {
    this.#stopped = true;
    for (const socket of this.#sockets) socket.destroy();
  }
}

function get(path: string): string {
  return `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
}

function post(path: string, body: string): Buffer {
  const head = [`POST ${path} HTTP/1.1`, "Host: localhost", "Content-Type: application/json"];
  return Buffer.from([...head, `Content-Length: ${body.length}`, "", body].join("\r\n"));
}

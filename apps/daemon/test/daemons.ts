import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const MAIN = fileURLToPath(new URL("../dist/bundled.js", import.meta.url));

/** Exit status and output of a process. */
export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Starts `disterd` in a separate process.
 * @param within - command line of a program that runs it.
 */
export function startDaemon(
  args: readonly string[],
  folder: string,
  env: Record<string, string> = {},
  within: readonly string[] = [],
): Daemon {
  const node = [process.execPath, "--disable-warning=ExperimentalWarning", MAIN];
  return new Daemon([...within, ...node, ...args], folder, env);
}

/** One `disterd` process. */
export class Daemon {
  readonly process: ChildProcess;
  readonly ended: Promise<Ended>;
  #stdout = "";
  #stderr = "";

  constructor([program, ...args]: readonly string[], folder: string, env: Record<string, string>) {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("DISTER_"));
    this.process = spawn(program!, args, {
      cwd: folder,
      env: { ...Object.fromEntries(inherited), ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.process.stdout!.on("data", (chunk) => {
      this.#stdout += String(chunk);
    });
    this.process.stderr!.on("data", (chunk) => {
      this.#stderr += String(chunk);
    });
    this.ended = new Promise((resolve) => {
      this.process.once("close", (code, signal) =>
        resolve({ code, signal, stdout: this.#stdout, stderr: this.#stderr }),
      );
    });
  }

  get pid(): number {
    return this.process.pid!;
  }

  get output(): string {
    return this.#stdout + this.#stderr;
  }

  async signal(signal: NodeJS.Signals): Promise<Ended> {
    this.process.kill(signal);
    return this.ended;
  }
}

/** Ports of this worker, so that tests that run at the same time do not take each other's. */
const PORTS = 1_399;
let range: Promise<number> | undefined;
let lastPort = 0;

/** Returns the first port of a range. A worker owns it as long as it listens on the port after it. */
async function claimRange(): Promise<number> {
  // Above 10080, the highest port that `fetch` refuses to connect to.
  for (let firstPort = 10_100; firstPort <= 30_100; firstPort += 2_000) {
    const server = createServer().unref();
    const isClaimed = await new Promise((resolve) => {
      server.once("error", () => resolve(false)).listen(firstPort + PORTS, "127.0.0.1", () => resolve(true));
    });
    if (isClaimed) return firstPort;
  }
  throw new Error("all ranges of ports are in use by other tests");
}

/**
 * Finds free ports. They are below the range that the system assigns to outgoing connections, which could take one before
 * a node listens on it.
 */
export async function freePorts(count: number): Promise<number[]> {
  range ??= claimRange();
  const firstPort = await range;
  const ports: number[] = [];
  while (ports.length < count) {
    lastPort = (lastPort + 1) % PORTS;
    const port = firstPort + lastPort;
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}

interface Slot {
  readonly name: string;
  readonly folder: string;
  readonly ports: { readonly raft: number; readonly repl: number; readonly api: number };
  readonly minNode: number;
  readonly peers: readonly number[];
  /** Role after the next start. */
  role: string;
  daemon: Daemon | null;
}

/** Flags for all nodes, or a function of the name: `node1`, `node2`, … */
type ExtraArgs = readonly string[] | ((name: string) => readonly string[]);

/** A cluster of processes on loopback, with data on disk. */
export class DaemonCluster {
  readonly folder = mkdtempSync(join(tmpdir(), "dister-daemons-"));
  readonly slots: Slot[] = [];
  extraArgs: ExtraArgs = [];
  env: Record<string, string> = {};

  /** Starts a new cluster of `count` servers. */
  static async start(
    count: number,
    extraArgs: ExtraArgs = [],
    env: Record<string, string> = {},
  ): Promise<DaemonCluster> {
    const cluster = new DaemonCluster();
    cluster.extraArgs = extraArgs;
    cluster.env = env;
    const ports = await freePorts(3 * count);
    const raftPorts = ports.filter((_, i) => i % 3 === 0);
    for (let i = 0; i < count; i++) {
      const [raft, repl, api] = ports.slice(3 * i, 3 * i + 3) as [number, number, number];
      cluster.#add({ ports: { raft, repl, api }, minNode: count, peers: raftPorts });
    }
    for (let i = 0; i < count; i++) cluster.run(i);
    await cluster.ready();
    return cluster;
  }

  /** Starts another node with the address of the first one. */
  async grow(role = "server"): Promise<number> {
    const [raft, repl, api] = (await freePorts(3)) as [number, number, number];
    this.#add({ ports: { raft, repl, api }, minNode: 3, peers: [this.slots[0]!.ports.raft], role });
    this.run(this.slots.length - 1);
    await this.ready([this.slots.length - 1]);
    return this.slots.length - 1;
  }

  #add(slot: Pick<Slot, "ports" | "minNode" | "peers"> & { readonly role?: string }): void {
    const name = `node${this.slots.length + 1}`;
    this.slots.push({ role: "server", ...slot, name, folder: join(this.folder, name), daemon: null });
  }

  run(i: number): Daemon {
    const daemon = startDaemon(this.args(i), this.folder, this.env);
    this.slots[i]!.daemon = daemon;
    return daemon;
  }

  /** Runs an offline command of `disterd` with the configuration of a node. */
  async offline(i: number, command: string, ...flags: string[]): Promise<Ended> {
    return startDaemon([command, ...flags, ...this.args(i)], this.folder).ended;
  }

  /** The configuration of a node, as flags. */
  args(i: number): string[] {
    const { name, folder, ports, minNode, peers, role } = this.slots[i]!;
    return [
      `--Name=${name}`,
      `--SavePath=${folder}`,
      `--MinNode=${minNode}`,
      `--Role=${role}`,
      `--Peers=${peers.map((port) => `127.0.0.1:${port}`).join(",")}`,
      "--Ip=127.0.0.1",
      "--Listen=127.0.0.1",
      `--RaftPort=${ports.raft}`,
      `--ReplPort=${ports.repl}`,
      `--ApiPort=${ports.api}`,
      ...(typeof this.extraArgs === "function" ? this.extraArgs(name) : this.extraArgs),
    ];
  }

  /** The data folder of a node. */
  dataFolder(i: number): string {
    return join(this.slots[i]!.folder, "dister.db");
  }

  url(i: number): string {
    return `http://127.0.0.1:${this.slots[i]!.ports.api}`;
  }

  get running(): number[] {
    return this.slots.flatMap((slot, i) => (slot.daemon === null ? [] : [i]));
  }

  /** Waits until the nodes are ready. */
  async ready(which: readonly number[] = this.running): Promise<void> {
    for (const i of which) {
      await until(
        async () => (await api(this.url(i), "GET", "/health")).status === 200,
        () => this.slots.map(({ name, daemon }) => `${name}: ${daemon?.output.slice(-1_500)}`).join("\n"),
      );
    }
  }

  /** Waits for a leader and returns its position. */
  async leader(): Promise<number> {
    let found = -1;
    await until(async () => {
      for (const i of this.running) {
        const reply = await api(this.url(i), "GET", "/cluster/status").catch(() => null);
        if ((reply?.data as { raft?: { role?: string } } | null)?.raft?.role !== "leader") continue;
        found = i;
        return true;
      }
      return false;
    });
    return found;
  }

  async kill(i: number, signal: NodeJS.Signals = "SIGKILL"): Promise<Ended> {
    const daemon = this.slots[i]!.daemon!;
    this.slots[i]!.daemon = null;
    return daemon.signal(signal);
  }

  async close(): Promise<void> {
    await Promise.all(this.running.map((i) => this.kill(i)));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

export interface ApiAnswer {
  readonly status: number;
  readonly result: number;
  readonly message: string;
  readonly data: unknown;
  readonly code?: string;
}

/** Sends one request; the status is 0 without a reply. */
export async function api(
  url: string,
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<ApiAnswer> {
  try {
    const init: RequestInit = { method, headers, signal: AbortSignal.timeout(10_000) };
    if (body !== undefined) {
      init.body = JSON.stringify(body);
      init.headers = { "content-type": "application/json", ...headers };
    }
    const response = await fetch(`${url}${path}`, init);
    return { status: response.status, ...((await response.json()) as Omit<ApiAnswer, "status">) };
  } catch (error) {
    return { status: 0, result: 0, message: (error as Error).message, data: null };
  }
}

/** Waits for a condition; fails after 30 seconds with the text of `details`. */
export async function until(condition: () => Promise<boolean>, details: () => string = () => ""): Promise<void> {
  const end = performance.now() + 30_000;
  while (!(await condition())) {
    if (performance.now() > end) throw new Error(`condition not met within 30 s\n${details().slice(-4_000)}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ROOT, rebuildDaemon } from "@dister/build";
import { reservePorts } from "@dister/testing/internal";
import { type BenchClient, HOST, HttpClient } from "./client.ts";
import { EtcdClient } from "./etcd-client.ts";

const NODES = 3;
export const KEYS = 100_000;
const READY_MS = 60_000;

/** With these settings, an agent of Consul uses only loopback, and does not look for updates. */
export const CONSUL_SETTINGS = [
  "-disable-host-node-id",
  "-bind=127.0.0.1",
  "-client=127.0.0.1",
  "-retry-interval=1s",
].concat("-hcl=disable_update_check = true");

type Command = (node: number, directory: string) => readonly string[];

/** The nodes of a system on this machine, by default three. */
export class System {
  readonly name: string;
  readonly connect: (port: number) => Promise<BenchClient>;
  /** Ports of the clients. */
  readonly ports: readonly number[];
  /** The addresses at which further nodes can join. */
  readonly peers: readonly string[];
  /** Number of keys over which a load is spread. */
  keys = KEYS;
  /** Number of loads so far. */
  loads = 0;
  readonly #directory: string;
  readonly #command: Command;
  readonly #processes: ChildProcess[] = [];

  private constructor(parts: {
    name: string;
    connect: (port: number) => Promise<BenchClient>;
    ports: readonly number[];
    peers?: readonly string[];
    command: Command;
  }) {
    this.name = parts.name;
    this.connect = parts.connect;
    this.ports = parts.ports;
    this.peers = parts.peers ?? [];
    this.#directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
    this.#command = parts.command;
    for (const node of parts.ports.keys()) this.start(node);
  }

  /** Returns the data directory of a node. */
  directoryOf(node: number): string {
    return join(this.#directory, String(node));
  }

  start(node: number): void {
    const [program, ...args] = this.#command(node, this.directoryOf(node));
    this.#processes[node] = spawn(program!, args, {
      stdio: args[0]?.endsWith("-probe.ts") ? ["ignore", "ignore", "ignore", "ipc"] : "ignore",
    });
  }

  /** Returns what the probes of all nodes have recorded since the last call. Requires the option `probe`. */
  async askProbes<T>(): Promise<T[]> {
    for (const child of this.#processes) child.send("take");
    return (await Promise.all(this.#processes.map((child) => once(child, "message")))).flatMap(([found]) => found);
  }

  /** Ends a node; `isEmptied`: removes its data, too. */
  async end(node: number, signal: "SIGTERM" | "SIGKILL", isEmptied = false): Promise<void> {
    const child = this.#processes[node]!;
    if (child.exitCode === null && child.signalCode === null && child.pid !== undefined) {
      const exit = new Promise((done) => child.once("exit", done));
      child.kill(signal);
      await exit;
    }
    if (isEmptied) rmSync(this.directoryOf(node), { recursive: true, force: true });
  }

  /**
   * @param options.root - a checkout with installed packages.
   * @param options.program - the command that runs `disterd`; by default a new bundle of `root`.
   * @param options.firstFlags - for the first node.
   */
  static async dister(
    name: string,
    options: {
      root?: string;
      program?: readonly string[];
      nodes?: number;
      connect?: System["connect"];
      firstFlags?: readonly string[];
      probe?: "step-probe.ts" | "count-probe.ts";
    } = {},
  ): Promise<System> {
    const { root = ROOT, nodes = NODES, connect = (port: number) => HttpClient.connect(port) } = options;
    const probe = options.probe ? [`--import=${new URL(options.probe, import.meta.url).href}`] : [];
    const program = options.program ?? [
      process.execPath,
      await rebuildDaemon(join(root, "apps/daemon/dist"), { root }),
    ];
    const ports = await reservePorts(3 * nodes);
    const peers = ports.slice(0, nodes).map((port) => `127.0.0.1:${port}`);
    return System.#ready(
      new System({
        name,
        connect,
        ports: ports.slice(nodes, 2 * nodes),
        peers,
        command: (node, directory) => [
          ...program.toSpliced(1, 0, ...probe),
          ...[`--Name=node${node}`, `--MinNode=${nodes}`, `--Peers=${peers.join(",")}`, "--Ip=127.0.0.1"],
          ...[`--SavePath=${directory}`, `--LogPath=${directory}-log`, "--Listen=127.0.0.1", `--ApiHosts=${HOST}`],
          ...[`--RaftPort=${ports[node]}`, `--ApiPort=${ports[nodes + node]}`, `--ReplPort=${ports[2 * nodes + node]}`],
          ...(node === 0 ? (options.firstFlags ?? []) : []),
        ],
      }),
    );
  }

  /** A cluster with access control, whose clients have a token. */
  static async withTokens(): Promise<System> {
    let token = "";
    const system = await System.dister("with a token", { connect: (port) => HttpClient.connect(port, token) });
    token = (JSON.parse(await system.call("/api/v1/tokens/bootstrap", {})) as { secret: string }).secret;
    return system;
  }

  static async etcd(): Promise<System> {
    const ports = await reservePorts(2 * NODES);
    const url = (at: number): string => `http://127.0.0.1:${ports[at]}`;
    const cluster = [0, 1, 2].map((node) => `node${node}=${url(node)}`).join(",");
    return System.#ready(
      new System({
        name: "etcd",
        connect: EtcdClient.pool(),
        ports: ports.slice(NODES),
        command: (node, directory) => [
          ...(["etcd", "--name", `node${node}`, "--data-dir", directory, "--initial-cluster", cluster] as const),
          ...["--listen-peer-urls", url(node), "--initial-advertise-peer-urls", url(node)],
          ...["--listen-client-urls", url(NODES + node), "--advertise-client-urls", url(NODES + node)],
        ],
      }),
    );
  }

  /** With the timeouts that its guide recommends for production. */
  static async consul(connect: System["connect"]): Promise<System> {
    const ports = await reservePorts(3 * NODES);
    const settings = (node: number): string[] => [
      `ports { http = ${ports[node]}, serf_lan = ${ports[NODES + node]}, server = ${ports[2 * NODES + node]} }`,
      ...["ports { serf_wan = -1, dns = -1 }", "performance { raft_multiplier = 1 }"],
      "limits { http_max_conns_per_client = 5000 }",
    ];
    return System.#ready(
      new System({
        name: "consul",
        connect,
        ports: ports.slice(0, NODES),
        peers: [`127.0.0.1:${ports[NODES]}`],
        command: (node, directory) => [
          ...(["consul", "agent", "-server", `-bootstrap-expect=${NODES}`, `-node=node${node}`] as const),
          ...[`-data-dir=${directory}`, `-retry-join=127.0.0.1:${ports[NODES]}`, ...CONSUL_SETTINGS],
          ...settings(node).map((setting) => `-hcl=${setting}`),
        ],
      }),
    );
  }

  /** Waits until every node accepts a write. */
  static async #ready(system: System): Promise<System> {
    try {
      for (const node of system.ports.keys()) await system.ready(node);
      return system;
    } catch (error) {
      await system.stop();
      throw error;
    }
  }

  /** Resolves when a node accepts a write. */
  async ready(node: number): Promise<void> {
    const endMs = performance.now() + READY_MS;
    while (!(await this.#accepts(this.ports[node]!))) {
      if (performance.now() > endMs) throw new Error(`${this.name} is not ready after ${READY_MS / 1_000} s`);
      await delay(5);
    }
  }

  async #accepts(port: number): Promise<boolean> {
    try {
      const client = await this.connect(port);
      const written = client.put("ready", "1").then(() => true);
      const isWritten = await Promise.race([written, delay(2_000, false)]);
      client.close();
      return isWritten;
    } catch {
      return false;
    }
  }

  /** Calls the API of the first node of dister: by default POST with a body, otherwise GET. */
  async call(path: string, body?: unknown, method: string = body === undefined ? "GET" : "POST"): Promise<string> {
    const content = { headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${this.ports[0]}${path}`, {
      method,
      ...(body !== undefined && content),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return text;
  }

  /** CPU time of a node in microseconds, by default of all. */
  cpuUs(node?: number): number {
    const processes = node === undefined ? this.#processes : [this.#processes[node]!];
    return processes.reduce((sum, { pid }) => sum + cpuUsOf(pid!), 0);
  }

  /** Resident memory of a node in MiB, by default of the one with most. */
  rssMib(node?: number): number {
    const processes = node === undefined ? this.#processes : [this.#processes[node]!];
    return Math.max(...processes.map(({ pid }) => memoryMibOf(pid!, "VmRSS")));
  }

  /** The most resident memory that any node has had since its start, in MiB. */
  peakMib(): number {
    return Math.max(...this.#processes.map(({ pid }) => memoryMibOf(pid!, "VmHWM")));
  }

  async stop(): Promise<void> {
    await Promise.all(this.ports.map((_, node) => this.end(node, "SIGKILL")));
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

/** CPU time of a process in microseconds. */
export function cpuUsOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]!.split(" ");
  // User and system time, in hundredths of a second.
  return (Number(fields[11]) + Number(fields[12])) * 10_000;
}

/** Memory of a process in MiB: all that is resident, its peak, or the part that the process shares with no file. */
export function memoryMibOf(pid: number, kind: "VmRSS" | "VmHWM" | "RssAnon"): number {
  return Number(new RegExp(`${kind}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]) / 1024;
}

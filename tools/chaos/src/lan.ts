// Machines in network namespaces, on which a test or a benchmark starts nodes and programs. It needs the sandbox, which also ends all
// processes. The run itself is one more machine: the caller, whose cable is never pulled.

import { execFileSync } from "node:child_process";
import { Resolver } from "node:dns/promises";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { ROOT } from "@dister/build";
import { Child, eventually } from "@dister/testing/internal";
import { between, Links } from "./network/link.ts";
import { NamespaceNetwork } from "./network/namespaces.ts";
import { isInSandbox, runInSandbox } from "./sandbox.ts";

export const LAN_PORTS = { api: 4168, consul: 8500, dns: 8600, program: 8080 } as const;
/** The exit code of a run on a machine that allows no namespaces, or lacks a program. */
export const CANNOT_RUN = 77;
const REQUEST_MS = 5_000;
const PROGRAM = `const [host, port, stopMs] = process.argv.slice(1);
process.on("SIGTERM", () => setTimeout(() => process.exit(), Number(stopMs)));
require("node:http").createServer((_, reply) => reply.end("ok")).listen(port, host, () => console.log("ready"))`;

export interface ProgramOptions {
  readonly host?: string;
  readonly port?: number;
  /** How long the program goes on serving after SIGTERM, in milliseconds. */
  readonly stopMs?: number;
}

/** A service file for the program of {@link LanMachine.startProgram}, which both dister and Consul can read. */
export const WEB_SERVICE = {
  service: {
    name: "web",
    port: LAN_PORTS.program,
    check: { http: `http://localhost:${LAN_PORTS.program}/`, interval: "2s", timeout: "2s" },
  },
};

export interface Lan {
  readonly servers: readonly LanMachine[];
  readonly clients: readonly LanMachine[];
  readonly caller: LanMachine;
  /** Drops all packets between servers and clients, until the returned function is called. */
  cutServersFromClients(): () => void;
  /** Drops all packets between two groups of machines, until the returned function is called. */
  cut(one: readonly LanMachine[], other: readonly LanMachine[]): () => void;
}

/** Runs this program again in the sandbox, calls `use` there, and exits. */
export async function runOnLan(
  counts: { readonly servers: number; readonly clients: number },
  use: (lan: Lan) => Promise<void>,
): Promise<never> {
  if (!isInSandbox()) {
    const directory = mkdtempSync(join(tmpdir(), "dister-lan-"));
    process.env["TMPDIR"] = directory;
    const code = await runInSandbox({ ownNetwork: true });
    rmSync(directory, { recursive: true, maxRetries: 5 });
    if (code === undefined) console.error("This machine allows no network namespaces.");
    process.exit(code ?? CANNOT_RUN);
  }
  const links = new Links();
  const network = await NamespaceNetwork.open({ size: counts.servers + counts.clients, links });
  const servers = Array.from({ length: counts.servers }, (_, at) => at);
  const clients = Array.from({ length: counts.clients }, (_, at) => counts.servers + at);
  const peers = servers.map((position) => network.real(position));
  const machinesAt = (positions: number[], kind: string) =>
    positions.map(
      (one, at) => new LanMachine(`${kind}${at + 1}`, network.real(one), peers, network.commandBefore(one)),
    );
  const positionsOf = (machines: readonly LanMachine[]): number[] =>
    [...servers, ...clients].filter((one) => machines.some(({ address }) => address === network.real(one)));
  await use({
    servers: machinesAt(servers, "server"),
    clients: machinesAt(clients, "client"),
    caller: new LanMachine("caller", network.bridgeAddress, peers, []),
    cutServersFromClients: () => links.add(between(servers, clients), { cut: true }),
    cut: (one, other) => links.add(between(positionsOf(one), positionsOf(other)), { cut: true }),
  });
  process.exit(0);
}

export class LanMachine {
  readonly name: string;
  readonly address: string;
  /** The addresses of all servers. */
  readonly peers: readonly string[];
  /** The processes of the machine see this directory as `/mnt`, and its file `hosts` as `/etc/hosts`. */
  readonly directory: string;
  readonly #enter: readonly string[];
  readonly #children: Child[] = [];

  constructor(name: string, address: string, peers: readonly string[], enter: readonly string[]) {
    this.name = name;
    this.address = address;
    this.peers = peers;
    this.directory = join(tmpdir(), name);
    this.#enter = enter;
    mkdirSync(join(this.directory, "services"), { recursive: true });
    this.write("hosts", "127.0.0.1 localhost\n");
  }

  get isServer(): boolean {
    return this.peers.includes(this.address);
  }

  get api(): string {
    return `http://${this.address}:${LAN_PORTS.api}`;
  }

  /** Writes an executable file below {@link directory}. An object is written as JSON. */
  write(path: string, content: string | object): void {
    const file = join(this.directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, typeof content === "string" ? content : JSON.stringify(content), { mode: 0o700 });
  }

  run(command: readonly string[]): Child {
    const mounts = [
      "unshare",
      "--mount",
      "sh",
      "-c",
      'mount --bind hosts /etc/hosts && mount --bind . /mnt && exec "$@"',
    ];
    const child = new Child([...this.#enter, ...mounts, "sh", ...command], { cwd: this.directory });
    this.#children.push(child);
    return child;
  }

  async startProgram({ host = "::", port = LAN_PORTS.program, stopMs = 0 }: ProgramOptions = {}): Promise<Child> {
    const program = this.run([process.execPath, "--eval", PROGRAM, host, String(port), String(stopMs)]);
    await program.prints(/ready/);
    return program;
  }

  /** Starts a node with the default timing, which reads the files in `services`. Resolves when the node is ready. */
  async startNode(settings: object = {}): Promise<Child> {
    this.write("dister.json", {
      ...(this.isServer ? { Listen: this.address, MinNode: this.peers.length } : { Role: "client" }),
      Name: this.name,
      Peers: this.peers,
      Insecure: true,
      Api: { host: "0.0.0.0" },
      Consul: { port: LAN_PORTS.consul },
      Dns: { port: LAN_PORTS.dns },
      Agent: { directory: "/mnt/services" },
      ...settings,
    });
    const node = this.run([process.execPath, join(ROOT, "apps/daemon/dist/disterd.cjs")]);
    await eventually(() => node.hasEnded || fetchJson(`${this.api}/health/ready`));
    if (node.hasEnded) throw new Error(`the node of ${this.name} has ended:\n${node.output}`);
    return node;
  }

  /** Sends a signal to all processes at once, and waits for their end. */
  async signalAll(signal: NodeJS.Signals): Promise<void> {
    await Promise.all(this.#children.splice(0).map((child) => child.signal(signal)));
  }

  /** Returns another machine with an empty disk, which has the address and the cable of this one. */
  successor(name: string): LanMachine {
    return new LanMachine(name, this.address, this.peers, this.#enter);
  }

  setCable(state: "up" | "down"): void {
    this.#ip(`link set eth0 ${state}`);
  }

  /** Loses all TCP packets that this machine sends to a port, as a firewall does that drops them. */
  dropPacketsTo(port: number): void {
    // Packets for other machines are discarded when they come back through the loopback device.
    this.#ip(`route add default dev lo table ${port}`);
    this.#ip(`rule add ipproto tcp dport ${port} table ${port}`);
  }

  #ip(command: string): void {
    const [program, ...args] = [...this.#enter, "ip", ...command.split(" ")];
    execFileSync(program!, args);
  }
}

/** @throws Error unless the reply is a success. */
export async function fetchJson<T>(url: string, body?: unknown): Promise<T> {
  const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const reply = await fetch(url, { ...(body !== undefined && post), signal: AbortSignal.timeout(REQUEST_MS) });
  if (!reply.ok) throw new Error(`${url}: ${reply.status} ${await reply.text()}`);
  return (await reply.json()) as T;
}

/** The addresses of a service, or of `TAG.SERVICE`, in DNS at the caller. */
export async function dnsAddresses(port: number = LAN_PORTS.dns, name = "web"): Promise<string[]> {
  const resolver = new Resolver({ timeout: REQUEST_MS, tries: 1 });
  resolver.setServers([`127.0.0.1:${port}`]);
  return resolver.resolve4(`${name}.service.consul`).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOTFOUND" || error.code === "ENODATA") return [];
    throw error;
  });
}

/** The addresses of the service `web` that pass according to Consul's health API at the caller. */
export async function passingAddresses(port: number = LAN_PORTS.consul): Promise<string[]> {
  const url = `http://127.0.0.1:${port}/v1/health/service/web?passing`;
  const entries = await fetchJson<Record<"Node" | "Service", { Address: string }>[]>(url);
  return entries.map(({ Node, Service }) => Service.Address || Node.Address);
}

/** The instances of the service `web` among which balancing at the caller chooses. */
export async function balancedInstances(): Promise<{ host: string; state: string; lastResort?: true }[]> {
  const url = `http://127.0.0.1:${LAN_PORTS.api}/api/v1/services/web/balance/many?count=100`;
  const reply = await fetch(url, { signal: AbortSignal.timeout(REQUEST_MS) });
  return ((await reply.json()) as { items?: [] }).items ?? [];
}

export async function balancedAddresses(): Promise<string[]> {
  return (await balancedInstances()).map(({ host }) => host);
}

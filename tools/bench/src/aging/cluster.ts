// Three servers and a client node, of dister or of Consul, with their default settings.

import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "@dister/build";
import { Child, eventually, reservePorts } from "@dister/testing/internal";
import { CONSUL_SETTINGS } from "../systems.ts";

export const DISTERD: string = join(ROOT, "apps/cli/bin/disterd.js");
export const SERVER_COUNT = 3;
/** A call that takes longer counts as an error. Otherwise it would hold up the work of both systems for minutes. */
const CALL_MS_MAX = 10_000;

export type Ports = Readonly<Record<"join" | "replication" | "api" | "consul" | "dns", number>>;

export interface Cluster extends AsyncDisposable {
  /** The working directory of all nodes. */
  readonly directory: string;
  /** The client node is the last. */
  readonly nodes: readonly { readonly child: Child; readonly ports: Ports }[];
}

/** @param args - the arguments of Node.js, which end with the script of `disterd`. */
export function startDister(args: readonly string[]): Promise<Cluster> {
  return start((at, ports, peers) => [
    ...[process.execPath, ...args, `--Name=n${at}`, `--SavePath=${at}`, `--Peers=${peers.join()}`],
    ...["--Ip=127.0.0.1", "--Listen=127.0.0.1", at < SERVER_COUNT ? `--MinNode=${SERVER_COUNT}` : "--Role=client"],
    ...[`--RaftPort=${ports.join}`, `--ReplPort=${ports.replication}`, `--ApiPort=${ports.api}`],
    ...[`--ConsulPort=${ports.consul}`, `--DnsPort=${ports.dns}`],
  ]);
}

export function startConsul(): Promise<Cluster> {
  return start((at, ports, peers) => [
    ...["consul", "agent", ...CONSUL_SETTINGS, "-log-level=err", `-node=n${at}`, `-data-dir=${at}`],
    ...(at < SERVER_COUNT ? ["-server", `-bootstrap-expect=${SERVER_COUNT}`] : []),
    `-retry-join=${peers[0]}`,
    `-hcl=ports { http = ${ports.consul}, dns = ${ports.dns}, serf_lan = ${ports.join}, server = ${ports.replication}, serf_wan = -1 }`,
  ]);
}

async function start(commandOf: (at: number, ports: Ports, peers: string[]) => string[]): Promise<Cluster> {
  const directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
  const allPorts = await Promise.all(Array.from({ length: SERVER_COUNT + 1 }, freePorts));
  const peers = allPorts.slice(0, SERVER_COUNT).map((ports) => `127.0.0.1:${ports.join}`);
  const nodes = allPorts.map((ports, at) => ({
    ports,
    child: new Child(commandOf(at, ports, peers), { cwd: directory }),
  }));
  const stop = async (): Promise<void> => {
    await Promise.all(nodes.map(({ child }) => child.signal("SIGKILL")));
    rmSync(directory, { recursive: true });
  };
  try {
    for (const ports of allPorts) await eventually(() => callConsul(ports, "PUT", "kv/ready", 1));
  } catch (error) {
    await stop();
    throw error;
  }
  return { directory, nodes, [Symbol.asyncDispose]: stop };
}

async function freePorts(): Promise<Ports> {
  const free = await reservePorts(5);
  return { join: free[0]!, replication: free[1]!, api: free[2]!, consul: free[3]!, dns: free[4]! };
}

/** Returns how often the client node of dister has lost its server. */
export function lossCount({ nodes }: Cluster): number {
  return nodes[SERVER_COUNT]!.child.output.split("following no server").length - 1;
}

export function resolverAt(ports: Ports): Resolver {
  const resolver = new Resolver({ timeout: 2_000, tries: 1 });
  resolver.setServers([`127.0.0.1:${ports.dns}`]);
  return resolver;
}

/** Calls the Consul API of a node. Only a read may find nothing. */
export async function callConsul(ports: Ports, method: string, path: string, body?: unknown): Promise<string> {
  const options = { method, body: JSON.stringify(body), signal: AbortSignal.timeout(CALL_MS_MAX) };
  const reply = await fetch(`http://127.0.0.1:${ports.consul}/v1/${path}`, options);
  const text = await reply.text();
  if (reply.ok || (method === "GET" && reply.status === 404)) return text;
  throw new Error(`${reply.status} ${text}`);
}

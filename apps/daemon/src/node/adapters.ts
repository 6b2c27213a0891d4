import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Daemon } from "@dister/consul";
import type { DnsBackend } from "@dister/dns";
import { retry } from "@dister/model/scheduling";
import type { ApiOptions, ClientNode, MemberNode } from "@dister/server";
import { AdapterServer } from "@dister/server/internal";
import { type Clock, type Config, DisterError, type Logger, type Rng, type Scheduler } from "@dister/types";
import type { HttpAdapter } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import { replaceFile } from "@dister/types/internal/files";
import { dataDirectories } from "../offline/data-directories.ts";
import type { DefaultTokenFile } from "./default-token-file.ts";

interface AdapterParts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly config: Config;
  readonly api: ApiOptions;
  readonly closers: (() => unknown)[];
  readonly tokenFile: DefaultTokenFile;
  readonly reloadCertificates: () => void;
  /** Stops the node. It is called after `consul leave` has taken the node's machine out of the cluster. */
  readonly onLeft: () => void;
}

interface Listener {
  listen(): Promise<unknown>;
  close(): Promise<void>;
}

/**
 * Opens the ports of the Consul API and of DNS on a member. Their packages are only loaded if they are configured, or when a client
 * node relays a request.
 * @throws DisterError `DISTER_ERR_CONFIG` for a port in use.
 */
export async function openMemberAdapters(node: MemberNode, parts: AdapterParts): Promise<void> {
  const { backend, accounts, agents, metrics } = node;
  const { config, api, closers } = parts;
  const { Consul, Dns, Datacenter: datacenter } = config;
  let loaded: Promise<HttpAdapter> | undefined;
  const load = async (): Promise<HttpAdapter> => {
    const { ConsulApi } = await import("@dister/consul");
    return new ConsulApi(
      { ...parts, backend, daemon: daemonOf(agents.own, parts), resultOf: (key) => agents.own.resultOf(key) },
      { datacenter, legacyGet: Consul.legacyGet, dns: Dns },
    );
  };
  agents.adapter = () => (loaded ??= load());
  if (Consul.port > 0) {
    const server = new AdapterServer(
      {
        ...parts,
        accounts,
        metrics,
        adapter: await agents.adapter(),
        refused: (caller, name, code) => backend.open(caller, name).end(code),
        agentOf: (caller) => agents.joinFor(caller),
      },
      { ...api, ...Consul, defaultToken: node.defaultToken },
    );
    await open("Consul", server, parts);
  }
  closers.push(async () => {
    agents.adapter = undefined;
    (await loaded)?.stop();
  });
  if (Dns.port > 0) await openDns({ metrics, agent: agents.own }, backend, parts);
  if (Consul.port === 0 && Dns.port === 0) return;
  const running = new AbortController();
  closers.push(() => running.abort());
  // Sync once at the start, so that the node can answer from its own state even if the leader is lost before the first request.
  // The retries fail only when the signal aborts them.
  retry(() => backend.sync("local"), { ...parts, signal: running.signal }).catch(() => undefined);
}

/**
 * As {@link openMemberAdapters}, for a client node. If the Consul API is enabled, the client node registers itself in Consul's
 * catalog of nodes as soon as it starts.
 */
export async function openClientAdapters(node: ClientNode, parts: AdapterParts): Promise<void> {
  const { Consul, Dns, Agent } = parts.config;
  if (Dns.port > 0) await openDns(node, node.catalog(Agent.token || undefined), parts);
  if (Consul.port > 0) {
    const { ConsulRelay, KeepingRelay } = await import("@dister/consul");
    const path = join(dataDirectories(parts.config.SavePath).directory, "agent.json");
    const file = {
      read: async () => (existsSync(path) ? readFile(path, "utf8") : undefined),
      write: (text: string) => replaceFile(path, text, { mode: 0o600 }),
    };
    const followed = {
      rules: () => node.rulesLogId,
      cluster: () => node.cluster,
      instancesVersion: () => node.agent.instancesVersion,
      resultOf: (key: string) => node.agent.resultOf(key),
    };
    const relay = new KeepingRelay({ ...parts, ...followed, file, relay: node.relay }, Agent.token || undefined);
    await relay.start();
    node.agent.beforeResults = () => relay.delivery();
    parts.closers.push(() => relay.stop());
    const adapter = new ConsulRelay(relay, { ...Consul, dns: Dns }, daemonOf(node.agent, parts));
    await open(
      "Consul",
      new AdapterServer(
        { ...parts, accounts: node.accounts, metrics: node.metrics, adapter },
        { ...parts.api, ...Consul, defaultToken: node.defaultToken },
      ),
      parts,
    );
  }
}

export function daemonOf(agent: ClientNode["agent"], { tokenFile, reloadCertificates, onLeft }: AdapterParts): Daemon {
  return {
    reload() {
      reloadCertificates();
      tokenFile.reload();
      agent.reload();
    },
    setDefaultToken: (secret) => tokenFile.set(secret),
    leave(remove) {
      agent.stop();
      return remove().finally(onLeft);
    },
  };
}

async function openDns(
  { metrics, agent }: Pick<ClientNode, "metrics" | "agent">,
  backend: DnsBackend,
  parts: AdapterParts,
): Promise<void> {
  const { Dns, Datacenter: datacenter } = parts.config;
  const { DnsServer } = await import("@dister/dns");
  const onLimit = (limit: string): void => metrics.dnsLimited(limit);
  const onAnswer = metrics.dnsAnswered.bind(metrics);
  const { lookup: systemLookup } = await import("node:dns/promises");
  const lookup = (name: string) => systemLookup(name, { all: true });
  const preferredZone = (): string | undefined => agent.preferredZone;
  const components = { ...parts, backend, lookup, onLimit, onAnswer, preferredZone };
  await open("Dns", new DnsServer(components, { ...Dns, datacenter }), parts);
}

async function open(
  key: "Consul" | "Dns",
  listener: Listener,
  { config, closers, logger }: AdapterParts,
): Promise<void> {
  const { host, port } = config[key];
  closers.push(() => listener.close());
  await listener.listen().catch((cause: Error) => {
    throw new DisterError(
      "DISTER_ERR_CONFIG",
      { key: `${key}.port`, got: port, allowed: `a free port: ${cause.message}` },
      {
        cause,
        message: `cannot listen on the ${key} port ${port} (${cause.message}). Stop the program that uses the port, or change ${key}.port`,
      },
    );
  });
  logger.info("adapter listening", { adapter: key, address: writtenAddress(host, port) });
}

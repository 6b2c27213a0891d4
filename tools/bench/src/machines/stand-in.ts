// A stand-in is a client node with all code that talks to the servers, and without what only costs its own machine: it has no
// ports for the API and DNS, keeps its identity in memory, and runs no real probes. It follows `compose` of the daemon.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MemoryFileSystem } from "@dister/testing";
import { type Config, NO_LOGGER as logger, ROLE } from "@dister/types";
import { ROUTES } from "@dister/types/internal";
import { ConfigSchema } from "@dister/types/internal/schemas";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import { withSecretFiles } from "../../../../apps/daemon/src/config/secrets.ts";
import { CertificateRenewal } from "../../../../apps/daemon/src/node/certificate-renewal.ts";
import { ConsulRelay } from "../../../../packages/consul/src/consul-relay.ts";
import { DnsServer } from "../../../../packages/dns/src/index.ts";
import { ClientNode, IdentityFile, parsePeerAddress, Self } from "../../../../packages/server/src/index.ts";
import { CallAccount } from "../../../../packages/server/src/internal.ts";
import type { HttpApiParts } from "../../../../packages/server/src/transport/http-api.ts";
import { TcpPeers, TlsCredentials } from "../../../../packages/wire/src/index.ts";
import { configOf, tokenOf } from "./join.ts";
import type { Change, LocalNode } from "./local-node.ts";
import type { MachinePlan } from "./plan.ts";

const NEVER = new AbortController().signal;
const CALLER = { address: "127.0.0.1", channel: "loopback" } as const;

export async function startStandIn(plan: MachinePlan): Promise<LocalNode> {
  const config = withSecretFiles(ConfigSchema.parse(configOf(plan)), logger);
  const secret = tokenOf(plan);
  const { node, api, save } = await startNode(plan, config);
  const backend = plan.usesDns ? node.catalog(config.Agent.token) : undefined;
  const dns = backend && new DnsServer({ backend, clock, rng, logger }, config.Dns);
  return {
    isReady: async () => node.notReady === undefined,
    call: dispatching(api, secret),
    resolve: (query) => dns!.answer(query, "udp", "127.0.0.1"),
    consul: relaying(new ConsulRelay(node.relay), secret),
    expect: backend && ((change, arrived) => expectIn(backend, change, arrived)),
    save,
  };
}

/** Listens to the data from which DNS answers. Polling would take the CPU time that the change needs. */
async function expectIn(backend: ReturnType<ClientNode["catalog"]>, change: Change, arrived: () => void) {
  const { state } = await backend.catalogOf({ type: "service", name: change.service });
  const done = (): void => {
    for (const stop of stops) stop();
    arrived();
  };
  const stops = [
    state.onChange(({ instances }) => {
      if (instances.some(({ instance }) => instance?.host === change.address)) done();
    }),
    // The change can be part of a new copy. If it is not, the question that follows an arrival finds that out.
    state.onReset(done),
  ];
}

async function startNode(plan: MachinePlan, config: Config) {
  const { name, address: ip } = plan;
  const network = {
    lookup: () => Promise.reject(new Error("a stand-in resolves no names")),
    interfaces: () => [{ address: ip, prefixLength: 8, internal: false }],
  };
  const renewal = new CertificateRenewal(config, { name, network, clock, rng, logger });
  await renewal.prepare();
  const { identity, save } = openIdentity(plan, config.Group);
  const self = new Self({ identity, name, ip, role: ROLE.client, ports: config.Ports, rng, version: "0.0.0" });
  const peers = await TcpPeers.listen({
    ...peerOptions(config),
    self: () => self.info(),
    onInfo: (info, address) => node.observe(info, address),
    clock,
    rng,
    logger,
  });
  self.setPorts(peers.ports());
  let api!: HttpApiParts;
  const createApi = (parts: HttpApiParts) => {
    api = parts;
    return { listen: async () => ({ url: "", port: config.Ports.api }), close: async () => {} };
  };
  const node: ClientNode = new ClientNode({
    identity,
    self,
    transport: peers,
    rpc: peers,
    network,
    clock,
    rng,
    logger,
    createApi,
    peers: config.Peers.map((peer) => parsePeerAddress(peer, "Peers")),
    api: { ...config.Api, port: config.Ports.api, requiresTokens: true },
    cacheBytes: config.Cache.bytes,
    checks: { probe: async () => ({ ok: true, answered: true, latencyMs: 0, output: "connected" }) },
    agent: { token: config.Agent.token, place: { directory: name, boot: String(process.pid) } },
  });
  await node.start();
  // A node that is not ready asks the servers for their CA, which is a part of their load on a bad day.
  renewal.start({
    isReady: () => node.notReady === undefined,
    isRefused: () => node.discovery.isRefused,
    servers: () => node.servers.map(({ ip: host, ports }) => ({ host, raft: ports.raft, api: ports.api })),
    reload: async () => {},
  });
  return { node, api, save };
}

function peerOptions({ Tls, Group: group, Listen, Ports, ClientSecret }: Config) {
  const read = (path: string): string => readFileSync(path, "utf8");
  const pem = { cert: read(Tls.cert), key: read(Tls.key), ca: read(Tls.ca) };
  const credentials = TlsCredentials.of(pem, { group, client: true, wallMs: Date.now() });
  const tls = { credentials: () => credentials, strictHosts: Tls.strictHosts };
  return { host: Listen, ports: Ports, group, clientSecret: ClientSecret, tls };
}

/** The identity is in memory, because the syncs of thousands of files would delay the disk of the servers. */
function openIdentity(plan: MachinePlan, group: string) {
  const saved = join(plan.directory, "identity.json");
  const place = { fileSystem: new MemoryFileSystem(), directory: "/data" };
  place.fileSystem.makeDirectory(place.directory);
  if (existsSync(saved)) IdentityFile.make({ ...place, identity: JSON.parse(readFileSync(saved, "utf8")) });
  const identity = IdentityFile.open({ ...place, group });
  return { identity, save: () => writeFileSync(saved, JSON.stringify(identity.current)) };
}

function relaying(relay: ConsulRelay, secret: string): LocalNode["consul"] {
  return async (route, body) => {
    const [method, url] = route.split(" ") as [string, string];
    const reply = await relay.handle({
      method,
      url,
      headers: {},
      caller: { ...CALLER, secret },
      // Each request has its own signal, because all listeners of a shared one would be searched for each request.
      signal: new AbortController().signal,
      admit: () => undefined,
      hold: () => {},
      body: async () => Buffer.from(JSON.stringify(body) ?? ""),
      turn: async () => {},
    });
    const text = reply.body instanceof Uint8Array ? Buffer.from(reply.body).toString() : [...reply.body].join("");
    return { status: reply.status, text, index: Number(reply.headers["X-Consul-Index"]) };
  };
}

function dispatching({ dispatcher, accounts }: HttpApiParts, secret: string): LocalNode["call"] {
  const connection = { key: { name: "a program" }, close: () => {} };
  return (operation, query, body) =>
    new Promise((resolve) => {
      void dispatcher.dispatch({
        operation,
        route: ROUTES[operation].route,
        query,
        requestId: undefined,
        withoutStreams: {},
        caller: { ...CALLER, secret },
        account: new CallAccount(accounts, connection, 0),
        signal: NEVER,
        body: () => Buffer.from(JSON.stringify(body)),
        send: ({ status, body: sent }) =>
          resolve(
            sent.code === undefined
              ? { status, data: sent.data, isStale: sent.stale === true }
              : { status, data: sent.detail, isStale: false },
          ),
      });
    });
}

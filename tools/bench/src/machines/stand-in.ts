// A stand-in is a client node with all code that talks to the servers, and without what only costs its own machine: it has no
// ports for the API and DNS, keeps its identity in memory, and runs no real probes. It follows `compose` of the daemon.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Config } from "@dister/types/internal/schemas";
import type { HttpApiParts } from "../../../../packages/server/src/transport/http-api.ts";
import { configOf } from "./join.ts";
import type { LocalNode } from "./local-node.ts";
import type { MachinePlan } from "./plan.ts";
import type { Sources } from "./sources.ts";

type ClientNode = InstanceType<Sources["server"]["ClientNode"]>;

const NEVER = new AbortController().signal;

export async function startStandIn(sources: Sources, plan: MachinePlan): Promise<LocalNode> {
  const { NO_LOGGER: logger } = sources.types;
  const { systemClock: clock, systemRng: rng } = sources.system;
  const config = sources.secrets.withSecretFiles(sources.schemas.ConfigSchema.parse(configOf(plan)), logger);
  const secret = config.Agent.token;
  const { node, api, save } = await startNode(sources, plan, config);
  const dns = plan.usesDns
    ? new sources.dns.DnsServer({ backend: node.catalog(secret), clock, rng, logger }, config.Dns)
    : undefined;
  const session = { method: "PUT", url: "/v1/session/create", body: Buffer.from("{}"), secret, signal: NEVER };
  return {
    isReady: async () => node.notReady === undefined,
    call: dispatching(sources, api, secret),
    resolve: (query) => dns!.answer(query, "udp", "127.0.0.1"),
    createSession: async () => (await node.relay.send({ ...session, waitMs: 0, changes: ["keys"] })).status,
    save,
  };
}

async function startNode(sources: Sources, plan: MachinePlan, config: Config) {
  const { ClientNode, Self, parsePeerAddress } = sources.server;
  const { NO_LOGGER: logger, ROLE } = sources.types;
  const { systemClock: clock, systemRng: rng } = sources.system;
  const { name, address: ip } = plan;
  const network = {
    lookup: () => Promise.reject(new Error("a stand-in resolves no names")),
    interfaces: () => [{ address: ip, prefixLength: 8, internal: false }],
  };
  const renewal = new sources.renewal.CertificateRenewal(config, { name, network, clock, rng, logger });
  await renewal.prepare();
  const { identity, save } = openIdentity(sources, plan, config.Group);
  const release = { version: "0.0.0", stateVersion: sources.store.STATE_VERSION };
  const self = new Self({ identity, name, ip, role: ROLE.client, ports: config.Ports, rng, ...release });
  const peers = await sources.wire.TcpPeers.listen({
    components: { clock, rng, logger },
    options: {
      ...peerOptions(sources, config),
      self: () => self.info(),
      onInfo: (info, address) => node.observe(info, address),
    },
  });
  self.setPorts(peers.ports());
  let api!: HttpApiParts;
  const createApi = (parts: HttpApiParts) => {
    api = parts;
    return { listen: async () => ({ url: "", port: config.Ports.api }), close: async () => {} };
  };
  const node: ClientNode = new ClientNode(
    { identity, self, transport: peers, rpc: peers, network, clock, rng, logger, createApi },
    {
      peers: config.Peers.map((peer) => parsePeerAddress(peer, "Peers")),
      api: { ...config.Api, port: config.Ports.api, requiresTokens: true },
      cacheBytes: config.Cache.bytes,
      checks: { probe: async () => ({ ok: true, answered: true, latencyMs: 0, output: "connected" }) },
      agent: { token: config.Agent.token, place: { directory: name, boot: String(process.pid) } },
    },
  );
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

function peerOptions({ wire }: Sources, { Tls, Group: group, Listen, Ports, ClientSecret }: Config) {
  const read = (path: string): string => readFileSync(path, "utf8");
  const pem = { cert: read(Tls.cert), key: read(Tls.key), ca: read(Tls.ca) };
  const credentials = wire.TlsCredentials.of(pem, { group, client: true, wallMs: Date.now() });
  const tls = { credentials: () => credentials, strictHosts: Tls.strictHosts };
  return { host: Listen, ports: Ports, group, clientSecret: ClientSecret, tls };
}

/** The identity is in memory, because the syncs of thousands of files would delay the disk of the servers. */
function openIdentity({ server: { IdentityFile }, testing }: Sources, plan: MachinePlan, group: string) {
  const saved = join(plan.directory, "identity.json");
  const place = { fileSystem: new testing.MemoryFileSystem(), directory: "/data" };
  place.fileSystem.makeDirectory(place.directory);
  if (existsSync(saved)) IdentityFile.make({ ...place, identity: JSON.parse(readFileSync(saved, "utf8")) });
  const identity = IdentityFile.open({ ...place, group });
  return { identity, save: () => writeFileSync(saved, JSON.stringify(identity.current)) };
}

function dispatching(sources: Sources, { dispatcher, accounts }: HttpApiParts, secret: string): LocalNode["call"] {
  const connection = { key: { name: "a program" }, close: () => {} };
  return (operation, query, body) =>
    new Promise((resolve) => {
      void dispatcher.dispatch({
        operation,
        route: sources.types.ROUTES[operation].route,
        query,
        requestId: undefined,
        withoutStreams: {},
        caller: { secret, address: "127.0.0.1", channel: "loopback" },
        account: new sources.accounts.CallAccount(accounts, connection, 0),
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

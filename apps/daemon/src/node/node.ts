import { hostname } from "node:os";
import { join } from "node:path";
import { consoleDirectory } from "@dister/console";
import { NodeFileSystem } from "@dister/log";
import { TurnScheduler } from "@dister/model/scheduling";
import { commandLine } from "@dister/model/text";
import {
  type AgentOptions,
  type ApiOptions,
  ClientNode,
  type HelloAddress,
  type Identity,
  IdentityFile,
  type MemberNode,
  parsePeerAddress,
  Self,
} from "@dister/server";
import { type ClientComponents, type HostStats, type MemberSettings, machineNetwork } from "@dister/server/internal";
import { takeFileLock } from "@dister/store";
import { STATE_VERSION } from "@dister/store/internal";
import {
  type Config,
  type ConfigInput,
  DisterError,
  type FileSystem,
  type Logger,
  NO_LOGGER,
  type Ports,
  ROLE,
} from "@dister/types";
import { CONTRACT_CHECKS, checkFields, checkNoSurplus, guardedLogger } from "@dister/types/internal/arguments";
import { assertNodeVersion } from "@dister/types/internal/platform";
import { ConfigSchema, parseOrThrow } from "@dister/types/internal/schemas";
import { sleep } from "@dister/types/internal/timers";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import { TcpPeers } from "@dister/wire";
import { checkOptions } from "../config/check-options.ts";
import { assertHasZone, assertPossible } from "../config/config.ts";
import {
  advertisedIp,
  dialsUnencrypted,
  explainLostAddress,
  reachableAddresses,
  warnIfNoIpv4,
} from "../config/listen-rules.ts";
import { openingSecrets, peerCredentials, secretList, withSecretFiles } from "../config/secrets.ts";
import { warnInsecureConfig, warnOpenPaths } from "../config/security-warnings.ts";
import { readServiceFiles } from "../config/service-files.ts";
import { TlsFiles } from "../config/tls-files.ts";
import { assertStrongSecrets } from "../config/weak-secrets.ts";
import { partLogger } from "../logging/part-logger.ts";
import { rateLimitedLogger } from "../logging/rate-limited-logger.ts";
import { agentPlace } from "../machine/agent-place.ts";
import { clientNodesMax, peerConnectionsMax } from "../machine/client-limit.ts";
import { hostStats, openFilesMax } from "../machine/host-stats.ts";
import { memoryBudget } from "../machine/memory.ts";
import { DamagedStart } from "../offline/damaged-start.ts";
import { assertFinished, dataDirectories, LOCK_NAME } from "../offline/data-directories.ts";
import { VERSION } from "../version.ts";
import { daemonOf, openClientAdapters } from "./adapters.ts";
import { CertificateRenewal, type RenewedNode } from "./certificate-renewal.ts";
import { followChangedGroup } from "./changed-group.ts";
import { DefaultTokenFile } from "./default-token-file.ts";
import { Handshakes } from "./handshakes.ts";
import type { KnownServer } from "./known-servers.ts";
import { OutageFile } from "./outage-file.ts";
import { PortsFile } from "./ports-file.ts";
import { RunningFile } from "./running-file.ts";

const MEMORY = memoryBudget();

/** Longest wait of {@link createNode} for a node that bootstraps a cluster alone; a full disk can prevent that. */
const BOOTSTRAP_MS = 10_000;

/** Where a node writes its log and its audit trail, and what it reports to its process. */
export interface Outputs {
  readonly logger: Logger;
  readonly audit: ApiOptions["audit"];
  /** Called if the start has to wait for a server, which can take arbitrarily long. */
  readonly onWaiting?: () => void;
  /** Called after `consul leave`. The function must stop the node. By default, the node closes itself. */
  readonly onLeft?: () => void;
}

/** A running node. */
export interface RunningNode {
  /** Address of the API, for example `http://127.0.0.1:4168`. */
  readonly url: string;
  /** The ports that the node actually listens on, even where `Ports` is configured as 0. */
  readonly ports: Ports;
  /** The id of the node, 16 hexadecimal digits. It is stored in the data directory, and survives restarts. */
  readonly id: string;
  /** The node of `@dister/server`: a `ClientNode` if `Role` is `client`, and otherwise a `MemberNode`. */
  readonly node: MemberNode | ClientNode;
  /** Rejects with the reason if the node stops after a fatal error. Never resolves. */
  readonly failed: Promise<never>;
  /**
   * Reads the files of `Agent.directory`, `Agent.defaultTokenFile`, and the certificate files again. Without this call, changed
   * certificates are loaded within seconds.
   */
  reload(): void;
  /** Transfers leadership, completes pending requests, and closes the node. */
  stop(): Promise<void>;
}

/**
 * Options of {@link createNode}: the keys of the configuration file, with the same defaults. Only `MinNode` differs: it is 1
 * without `Peers` and `Scan`, because such a node would wait for ever.
 */
export interface CreateNodeOptions extends ConfigInput {
  /** Receives the log of the node. Default: no log. */
  readonly logger?: Logger;
  /** Receives the audit trail; default: none. */
  readonly audit?: ApiOptions["audit"];
}

/**
 * Runs a node in this process. A standalone node serves requests as soon as this resolves; others need their peers first.
 * @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_CONFIG` (also for a port in use), `DISTER_ERR_LOCKED`,
 * `DISTER_ERR_IDENTITY`, `DISTER_ERR_LOG_CORRUPT`, `DISTER_ERR_DAMAGED`, `DISTER_ERR_STORE`, `DISTER_ERR_NEWER`.
 * Everything is closed after an error.
 * An error about damaged data contains `details.leader` if the cluster works without this node, which can then join again with an
 * empty directory.
 * @example
 * ```js
 * const node = await createNode({ SavePath: "data", Ports: { raft: 0, repl: 0, api: 0 } });
 * console.log(await (await fetch(`${node.url}/api/v1/members`)).json());
 * await node.stop();
 * ```
 */
export async function createNode(options: CreateNodeOptions = {}, ...surplus: undefined[]): Promise<RunningNode> {
  checkNoSurplus(surplus);
  checkFields("options", options, [...Object.keys(ConfigSchema.shape), "logger", "audit"]);
  const { logger = NO_LOGGER, audit, ...keys } = options;
  CONTRACT_CHECKS.logger("options.logger", logger);
  const config = parseOrThrow(ConfigSchema, keys, "config");
  const isAlone = config.Role === ROLE.server && config.Peers.length === 0 && !config.Scan && config.MinNode <= 1;
  const running = await openNode(isAlone ? { ...config, MinNode: 1 } : config, {
    logger: guardedLogger(logger),
    audit,
  });
  const endMs = clock.nowMs() + BOOTSTRAP_MS;
  while (isAlone && running.node.notReady !== undefined && clock.nowMs() < endMs) await sleep(clock, 5);
  return running;
}

/**
 * As {@link createNode}, but with a complete configuration, and without waiting for a cluster. This file and `member.ts`
 * choose the concrete classes for the disk, sockets, clock, and database of a running node. The offline commands choose their own.
 */
export async function openNode(config: Config, outputs: Outputs): Promise<RunningNode> {
  assertNodeVersion();
  assertPossible(config);
  if (config.PreferZone)
    assertHasZone(config, (await readServiceFiles(config.Agent.directory).catch(() => undefined))?.meta);
  const logger = rateLimitedLogger(outputs.logger, clock);
  const closers: (() => unknown)[] = [];
  try {
    const withSecrets = withSecretFiles(config, logger);
    assertStrongSecrets(withSecrets);
    return await compose(withSecrets, { ...outputs, logger }, closers);
  } catch (error) {
    await closeAll(closers);
    throw explainLostAddress(error, config);
  }
}

/** Closes in the reverse order of opening. */
async function closeAll(closers: (() => unknown)[]): Promise<void> {
  const failures: unknown[] = [];
  for (const close of closers.splice(0).reverse()) {
    // Continue after a failure, because the remaining parts, such as the lock, must still be closed.
    await (async () => close())().catch((error: unknown) => failures.push(error));
  }
  if (failures.length > 0) throw failures[0];
}

async function compose(config: Config, outputs: Outputs, closers: (() => unknown)[]): Promise<RunningNode> {
  const { logger, audit, onLeft = () => void closeAll(closers).catch(() => undefined) } = outputs;
  const fileSystem: FileSystem = new NodeFileSystem({ lock: takeFileLock });
  const place = dataDirectories(config.SavePath);
  assertFinished(fileSystem, place);
  const { directory } = place;
  fileSystem.makeDirectory(directory);
  closers.push(fileSystem.lock(join(directory, LOCK_NAME)));

  // The identity is read before anything is written, such as a new certificate, because it reveals the data of another release.
  const stored = fileSystem.exists(join(directory, "identity.json"))
    ? IdentityFile.read(fileSystem, directory)
    : undefined;
  if (config.Role === ROLE.client) assertNotMember(fileSystem, config, stored);
  const name = config.Name || hostname();
  const tokenFile = await DefaultTokenFile.open(config, logger);
  const { tls, renewal } = await openCertificates(config, name, outputs, closers);
  const Peers = [...new Set([...config.Peers, ...(renewal?.servers.peers ?? [])])];
  const { Role: role, Ports: ports } = config;
  const ip = advertisedIp(config);
  if (stored !== undefined) followChangedGroup(stored, { fileSystem, directory, group: config.Group });
  const identity = IdentityFile.open({ fileSystem, rng, directory, group: config.Group });
  const { nodeId, clusterId } = identity.current;
  warnInsecureConfig(config, logger);
  warnOpenPaths(config, logger);
  warnIfNoIpv4(config, machineNetwork, logger);
  const self = new Self({ identity, name, ip, role, version: VERSION, ports, stateVersion: STATE_VERSION, rng });
  const damagedStart = new DamagedStart(clusterId);
  const handshakes = new Handshakes(damagedStart);
  const filesMax = openFilesMax();
  const peers = await TcpPeers.listen({
    host: config.Listen,
    ports: config.Ports,
    ...peerCredentials(config, tls),
    insecure: config.Insecure,
    connectionsMax: peerConnectionsMax(filesMax),
    clientsMax: clientNodesMax(MEMORY, filesMax),
    self: () => self.info(),
    onInfo: (info, address) => handshakes.observe(info, address),
    clock,
    rng,
    logger: partLogger(logger, "peers"),
  });
  closers.push(() => peers.close());
  self.setPorts(peers.ports());
  const host = hostOf(config, peers, tls);
  const runningFile = await RunningFile.open(directory, clock);
  const portsFile = await PortsFile.open(directory, logger);
  const ofMember = role === ROLE.client ? {} : { downMs: runningFile.downMs, ports: portsFile };
  const outageStore = await OutageFile.open(directory, { clock, logger, ...ofMember });
  closers.push(() => Promise.all([outageStore.close(), portsFile.close()]));
  const scheduler = new TurnScheduler(clock);
  const system = { network: machineNetwork, clock, scheduler, rng, logger };
  const parts = { ...system, identity, self, transport: peers, rpc: peers, host, outageStore };
  const credentials = { tls: tls && (() => tls.current.context), defaultToken: () => tokenFile.secret };
  const api = { ...apiOptions(config), ...credentials, openFilesMax: filesMax, audit };
  const reloadCertificates = (): void => void tls?.reload();
  const adapters = { scheduler, clock, rng, logger, config, api, closers, tokenFile, reloadCertificates, onLeft };
  const started = (node: RunningNode["node"], url: string, failed: Promise<never>): RunningNode => {
    const { ports } = self.info();
    renewal?.start(renewedNode(node, async () => tls?.reload()));
    closers.push(() => renewal?.stop());
    const agent = node instanceof ClientNode ? node.agent : node.agents.own;
    // This is the first step of a stop, because it ends the checks, whose results can depend on the ports of the node.
    closers.push(() => agent.announceStop());
    const daemon = daemonOf(agent, adapters);
    return { url, ports, id: nodeId, node, failed, reload: () => daemon.reload(), stop: () => closeAll(closers) };
  };
  if (role === ROLE.client) {
    const node = clientNode({ ...config, Peers }, parts, api);
    handshakes.attach(node);
    handshakes.started();
    closers.push(() => node.stop());
    const url = await node.start();
    await openClientAdapters(node, adapters);
    logger.info("client node started", { node: nodeId, name, group: config.Group, api: url });
    return started(node, url, new Promise<never>(() => {}));
  }

  const { startMember } = await import("./member.ts");
  const options = { ...memberOptions({ ...config, Peers }, api), api };
  const start = { fileSystem, directory, damagedStart, handshakes, adapters, close: () => closeAll(closers) };
  const { node, url, failed } = await startMember(parts, options, start);
  closers.push(() => runningFile.close());
  runningFile.start();
  const fields = { node: nodeId, name, group: config.Group, cluster: clusterId || null };
  logger.info("node started", { ...fields, api: url, ports: peers.ports() });
  return started(node, url, failed);
}

function hostOf(config: Config, peers: TcpPeers, tls: TlsFiles | undefined): HostStats {
  return {
    ...hostStats(dataDirectories(config.SavePath).directory, () => peers.connections()),
    ...(config.Role !== ROLE.client && {
      clientNodes: () => peers.clientNodes(),
      fullestAddress: () => peers.fullestAddress(),
    }),
    blockedPorts: () => peers.blockedPorts(),
    addresses: () => reachableAddresses(config, machineNetwork),
    certificateEndMs: () => tls?.current.validToMs,
    expiringIssuer: () => tls?.current.expiringIssuer,
  };
}

async function openCertificates(config: Config, name: string, outputs: Outputs, closers: (() => unknown)[]) {
  const parts = { name, logger: partLogger(outputs.logger, "tls") };
  const isRenewed = config.Tls.issuers.length > 0;
  const renewal = isRenewed
    ? new CertificateRenewal(config, { ...parts, network: machineNetwork, clock, rng })
    : undefined;
  await renewal?.prepare(outputs.onWaiting);
  const tls = await TlsFiles.open(config, { ...parts, clock });
  closers.push(() => tls?.close());
  return { tls, renewal };
}

function renewedNode(node: RunningNode["node"], reload: () => Promise<void>): RenewedNode {
  if (node instanceof ClientNode) {
    const servers = () => node.usableServers.map(({ ip, ports }) => knownServer({ host: ip, ports }));
    return { isReady: () => node.notReady === undefined, reload, servers, isRefused: () => node.discovery.isRefused };
  }
  const { self, state } = node.components;
  const others = () =>
    node.status?.membership.members.filter(({ id, role }) => id !== self.id && role === ROLE.server) ?? [];
  return {
    isReady: () => node.isWorking,
    reload,
    servers: () => others().map(({ address }) => knownServer(address)),
    member: {
      isRemoved: () => node.isRemoved,
      isLeader: () => node.isWorking && node.status?.role === "leader",
      authority: () => state.access().authority,
      setAuthority: (authority) => node.write({ type: "authoritySet", authority }),
    },
  };
}

function knownServer({ host, ports }: { host: string; ports: Ports }): KnownServer {
  return { host, raft: ports.raft, api: ports.api };
}

function memberOptions(config: Config, api: ApiOptions): Omit<MemberSettings, "api" | "onFatal"> {
  return {
    minNode: config.MinNode || undefined,
    isInvited: config.Tls.issuers.length > 0,
    peers: helloAddresses(config),
    scan: config.Scan,
    raft: { heartbeatMs: config.Election.heartbeatMs, electionTimeoutMs: config.Election.timeoutMs },
    cleanup: config.Cleanup,
    checks: checkOptions(config, api.openFilesMax),
    agent: agentOptions(config),
    secrets: { Secret: secretList(config.Secret), ClientSecret: secretList(config.ClientSecret) },
    formerSecrets: openingSecrets(config),
    gateway: { stateBytesMax: config.State.bytesMax || MEMORY.stateBytes },
  };
}

function clientNode(config: Config, components: ClientComponents, api: ApiOptions): ClientNode {
  const cacheBytes = config.Cache.bytes;
  const peers = helloAddresses(config);
  const isUnencrypted = dialsUnencrypted(config) && !config.Insecure;
  return new ClientNode({
    ...components,
    peers,
    scan: config.Scan,
    api,
    cacheBytes,
    isUnencrypted,
    checks: checkOptions(config, api.openFilesMax),
    agent: agentOptions(config),
  });
}

function agentOptions({ Agent, SavePath, Meta, PreferZone }: Config): AgentOptions {
  const directory = { isSet: Agent.directory !== "", read: () => readServiceFiles(Agent.directory) };
  const place = agentPlace(dataDirectories(SavePath).directory);
  return {
    token: Agent.token || undefined,
    leaseMs: Agent.leaseMs,
    place,
    directory,
    meta: Meta,
    preferZone: PreferZone,
  };
}

function helloAddresses({ Peers }: Config): HelloAddress[] {
  return Peers.map((peer, position) => parsePeerAddress(peer, `Peers.${position}`));
}

function apiOptions({ Api, Ports, Insecure, Tls }: Config): ApiOptions {
  return {
    ...Api,
    insecure: Insecure || Api.insecure,
    // A node with `Tls.issuers` gets its certificates with a token, so its cluster was never meant to run without tokens.
    requiresTokens: Tls.issuers.length > 0,
    port: Ports.api,
    consoleDirectory: consoleDirectory(),
    heapBytes: MEMORY.heapBytes,
  };
}

/** Refuses to start a client node on the data of a member, which would forget its votes and its acknowledged entries. */
function assertNotMember(fileSystem: FileSystem, { SavePath, Tls }: Config, identity: Identity | undefined): void {
  const { directory } = dataDirectories(SavePath);
  const { clusterId = "", accepted = null, logMade = false, nodeId = "NAME" } = identity ?? {};
  const isMember = clusterId !== "" || accepted !== null || logMade || fileSystem.exists(join(directory, "state.db"));
  if (!isMember) return;
  const remedy =
    Tls.issuers.length > 0
      ? "set Role back, start the node, run dister leave, and join with an invitation for a client"
      : `run ${commandLine("node rm", nodeId)} in its cluster, and then dister node reset here`;
  throw new DisterError("DISTER_ERR_IDENTITY", { reason: `it contains the data of a member: ${remedy}` });
}

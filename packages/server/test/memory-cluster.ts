import { TurnScheduler } from "@dister/model/scheduling";
import { openStore, type Store } from "@dister/store";
import { STATE_VERSION } from "@dister/store/internal";
import { MemoryFileSystem, MemoryLogStore, MemoryNetwork, type MemoryPeer, SeededRng } from "@dister/testing";
import { SteadyClock, until } from "@dister/testing/internal";
import {
  type Clock,
  type Logger,
  NO_LOGGER,
  type NodeId,
  type PeerRpc,
  type Rng,
  ROLE,
  type Role,
} from "@dister/types";
import { type ApiError, withMembers } from "@dister/types/internal";
import { systemRng } from "@dister/types/system";
import {
  type AgentOptions,
  type AuditRecord,
  type CleanupPolicy,
  ClientNode,
  type HostNetwork,
  IdentityFile,
  MemberNode,
  type MemberNodeOptions,
  Self,
} from "../src/index.ts";
import { drawSuccessorId, type HostStats } from "../src/internal.ts";
import { isOriginalUrl } from "../src/transport/original/exchange.ts";
import { assertDocumented } from "./api-document.ts";

/** A machine without network interfaces and name resolution. */
const NO_NETWORK: HostNetwork = {
  lookup: (name) => Promise.reject(new Error(`unknown host ${name}`)),
  interfaces: () => [],
};

const DISK = {
  directory: "/dister.db",
  logBytes: 8_192,
  stateBytes: 4_096,
  freeBytes: 1_000_000,
  totalBytes: 2_000_000,
};
const HOST: HostStats = { disk: () => Promise.resolve(DISK), connections: () => 4 };

/** Persistent data of a node. */
interface Disk {
  readonly fileSystem: MemoryFileSystem;
  readonly log: MemoryLogStore;
  readonly state: Store;
}

/** A node with components in memory and a real HTTP API on a free loopback port. */
export interface TestNode {
  readonly number: number;
  readonly id: NodeId;
  readonly node: MemberNode;
  readonly url: string;
  readonly fatal: unknown[];
  /** Local state of this node. */
  readonly state: Store;
  readonly log: MemoryLogStore;
  /** Its data directory. */
  readonly fileSystem: MemoryFileSystem;
  /** Stops without notifying other nodes, and keeps the disk. */
  kill(): Promise<void>;
  stop(): Promise<void>;
}

/** A client node with a real HTTP API on a free loopback port. */
export interface TestClient {
  readonly id: NodeId;
  readonly node: ClientNode;
  readonly url: string;
  /** Its data directory. */
  readonly fileSystem: MemoryFileSystem;
  stop(): Promise<void>;
}

/** Optional components of a cluster in memory. */
export interface MemoryClusterParts {
  readonly clock: Clock;
  readonly loggerOf: (name: string) => Logger;
  /** Address of a node by its number; default 127.0.0.1 for all. */
  readonly ipOf: (number: number) => string;
  /** State version of the servers; default `STATE_VERSION`. */
  readonly stateVersion: number;
  /** What the accounts of each node follow; default: the heap of the process. */
  readonly heapBytes: number;
  readonly secrets: MemberNodeOptions["secrets"];
}

const usualLogger = (name: string): Logger => (process.env["SHOW_LOG"] ? showLog(name) : NO_LOGGER);

/** Nodes that share a network in memory. Time is real by default, like HTTP. */
export class MemoryCluster {
  readonly network: MemoryNetwork;
  readonly #clock: Clock;
  readonly #loggerOf: (name: string) => Logger;
  readonly #ipOf: (number: number) => string;
  readonly #stateVersion: number;
  readonly #heapBytes: number | undefined;
  readonly #secrets: MemberNodeOptions["secrets"];
  readonly #disks = new Map<number, Disk>();
  readonly #stores: Store[] = [];
  #wiped = 0;
  readonly nodes = new Map<number, TestNode>();
  /** The audit trails of all members. */
  readonly audit: AuditRecord[] = [];
  readonly #clients = new Set<TestClient>();

  constructor(parts: Partial<MemoryClusterParts> = {}) {
    this.#heapBytes = parts.heapBytes;
    this.#secrets = parts.secrets;
    const {
      clock = new SteadyClock(),
      loggerOf = usualLogger,
      ipOf = () => "127.0.0.1",
      stateVersion = STATE_VERSION,
    } = parts;
    this.#clock = clock;
    this.#loggerOf = loggerOf;
    this.#ipOf = ipOf;
    this.#stateVersion = stateVersion;
    this.network = new MemoryNetwork({ clock, rng: new SeededRng(7), reconnectMs: 10 });
  }

  async #disk(number: number): Promise<Disk> {
    const known = this.#disks.get(number);
    if (known !== undefined) return known;
    const state = await openStore({ path: ":memory:", logger: NO_LOGGER });
    const disk = { fileSystem: new MemoryFileSystem(), log: new MemoryLogStore(), state };
    this.#stores.push(state);
    this.#disks.set(number, disk);
    return disk;
  }

  /** Generates ids in the order of the numbers, so that node 1 proposes the bootstrap. A wiped node gets a new id. */
  #idsOf(number: number): Rng {
    return { next: () => 0, bytes: () => Uint8Array.of(0, number, 0, 0, 0, 0, 0, this.#wiped) };
  }

  /** Deletes the data of a stopped node. */
  wipe(number: number): void {
    this.#disks.delete(number);
    this.#wiped++;
  }

  /** Starts a stopped server as the only member of a new cluster of its lineage, as after the restore of an empty backup. */
  async restoreEmpty({ number, id, node }: TestNode): Promise<TestNode> {
    const old = node.status!.membership;
    const membership = withMembers(
      old,
      old.members.filter((member) => member.id === id),
    );
    const clusterId = drawSuccessorId(node.components.self.cluster, systemRng);
    const identity = { ...node.components.identity.current, clusterId, accepted: { clusterId, membership } };
    this.wipe(number);
    const { fileSystem } = await this.#disk(number);
    fileSystem.makeDirectory("/dister.db");
    IdentityFile.make({ fileSystem, directory: "/dister.db", identity });
    return this.start(number, {});
  }

  async start(
    number: number,
    options: {
      minNode?: number;
      peers?: readonly number[];
      /** See {@link connectBeforeStart}. */
      connectedTo?: readonly TestNode[];
      /** Default: `node` and its number. */
      name?: string;
      role?: Role;
      group?: string;
      holdMs?: number;
      stateVersion?: number;
      cleanup?: CleanupPolicy;
      checks?: MemberNodeOptions["checks"];
      consoleDirectory?: string | undefined;
      idleMs?: number;
    },
  ): Promise<TestNode> {
    const { fileSystem, log, state } = await this.#disk(number);
    const { group = "test", role = 0, minNode, peers = [], name = `node${number}` } = options;
    const identity = IdentityFile.open({ fileSystem, rng: this.#idsOf(number), directory: "/dister.db", group });
    const ports = { raft: 10_000 + number, repl: 20_000 + number, api: 0 };
    const { stateVersion = this.#stateVersion } = options;
    const address = { name, ip: this.#ipOf(number), ports };
    const self = new Self({ identity, ...address, role, version: "0.0.0", stateVersion, rng: systemRng });
    const peer = this.network.join(() => self.info());
    const rpc = this.#withObservedCaller(peer, self);
    const fatal: unknown[] = [];
    const node = new MemberNode({
      identity,
      self,
      log,
      store: state,
      transport: peer,
      rpc,
      network: NO_NETWORK,
      clock: this.#clock,
      scheduler: new TurnScheduler(this.#clock),
      rng: systemRng,
      logger: this.#loggerOf(name),
      host: { ...HOST },
      minNode,
      peers: peers.map((one) => ({ host: this.#ipOf(one), raftPort: 10_000 + one })),
      secrets: this.#secrets,
      api: {
        host: "127.0.0.1",
        port: 0,
        hosts: ["api.test"],
        origins: ["http://console.test"],
        idleMs: options.idleMs,
        heapBytes: this.#heapBytes,
        audit: (record) => this.audit.push(record),
        ...(options.consoleDirectory === undefined ? {} : { consoleDirectory: options.consoleDirectory }),
      },
      raft: { heartbeatMs: 30, electionTimeoutMs: 220, compareMs: 15 },
      gateway: { holdMs: options.holdMs ?? 2_000 },
      checks: { dampingMs: 0, ...options.checks },
      ...(options.cleanup === undefined ? {} : { cleanup: options.cleanup }),
      ...(options.checks === undefined ? {} : { checks: options.checks }),
      onFatal: (error) => fatal.push(error),
    });
    await connectBeforeStart(node, peer, options.connectedTo);
    const url = await node.start();
    const end = async (): Promise<void> => {
      this.nodes.delete(number);
      await node.stop(0);
    };
    const started: TestNode = {
      number,
      id: self.id,
      node,
      url,
      fatal,
      state,
      log,
      fileSystem,
      kill: async () => {
        peer.vanish();
        await end();
        log.crash();
      },
      stop: async () => {
        this.nodes.delete(number);
        await node.stop();
        await peer.close();
      },
    };
    this.nodes.set(number, started);
    return started;
  }

  /** Starts a client node with the addresses of some servers. */
  async startClient(
    number: number,
    options: {
      peers: readonly number[];
      /** See {@link connectBeforeStart}. */
      connectedTo?: readonly TestNode[];
      name?: string;
      agent?: AgentOptions;
      network?: HostNetwork;
      group?: string;
      cacheBytes?: number;
      holdMs?: number;
      idleMs?: number;
    },
  ): Promise<TestClient> {
    const { fileSystem } = await this.#disk(number);
    const group = options.group ?? "test";
    const identity = IdentityFile.open({ fileSystem, rng: this.#idsOf(number), directory: "/dister.db", group });
    const ports = { raft: 10_000 + number, repl: 20_000 + number, api: 0 };
    const { name = `client${number}`, agent = {} } = options;
    const address = { name, ip: this.#ipOf(number), ports };
    const software = { version: "0.0.0", stateVersion: STATE_VERSION, rng: systemRng };
    const self = new Self({ identity, ...address, ...software, role: ROLE.client });
    const peer = this.network.join(() => self.info());
    const rpc = this.#withObservedCaller(peer, self);
    const logger = this.#loggerOf(name);
    const node = new ClientNode({
      identity,
      self,
      transport: peer,
      rpc,
      network: options.network ?? NO_NETWORK,
      clock: this.#clock,
      scheduler: new TurnScheduler(this.#clock),
      rng: systemRng,
      logger,
      host: HOST,
      peers: options.peers.map((one) => ({ host: this.#ipOf(one), raftPort: 10_000 + one })),
      api: {
        host: "127.0.0.1",
        port: 0,
        hosts: ["api.test"],
        origins: ["http://console.test"],
        idleMs: options.idleMs,
        heapBytes: this.#heapBytes,
      },
      agent,
      cacheBytes: options.cacheBytes ?? 1024 * 1024,
      holdMs: options.holdMs ?? 2_000,
    });
    await connectBeforeStart(node, peer, options.connectedTo);
    const client: TestClient = {
      id: self.id,
      node,
      url: await node.start(),
      fileSystem,
      stop: async () => {
        this.#clients.delete(client);
        await node.stop();
        await peer.close();
      },
    };
    this.#clients.add(client);
    return client;
  }

  /** As over TCP, the receiver of a hello observes its sender. */
  #withObservedCaller(peer: MemoryPeer, self: Self): PeerRpc {
    return {
      serve: (method, handler) => peer.serve(method, handler),
      call: (to, method, body, options) => peer.call(to, method, body, options),
      ports: () => peer.ports(),
      hello: async (address) => {
        const info = await peer.hello(address);
        const called = [...this.nodes.values()].find(({ id }) => id === info.id);
        called?.node.observe(self.info());
        return info;
      },
    };
  }

  /**
   * Bootstraps a cluster of `count` nodes.
   * @param checksOf - check options by node number.
   */
  async bootstrap(
    count: number,
    checksOf: (number: number) => MemberNodeOptions["checks"] = () => ({}),
  ): Promise<TestNode[]> {
    const peers = Array.from({ length: count }, (_, i) => i + 1);
    const nodes = await Promise.all(
      peers.map((number) => this.start(number, { minNode: count, peers, checks: checksOf(number) ?? {} })),
    );
    await ready(...nodes);
    return nodes;
  }

  get leader(): TestNode | undefined {
    return [...this.nodes.values()].find(({ node }) => node.status?.role === "leader");
  }

  /** The state of the leader. A slow machine can cause an election at any time, and then this is the newest state. */
  get state(): TestNode["state"] {
    const [newest] = [...this.nodes.values()].sort((a, b) => b.state.appliedLogId() - a.state.appliedLogId());
    return (this.leader ?? newest!).state;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients].map((client) => client.stop()));
    await Promise.all([...this.nodes.values()].map((node) => node.kill()));
    await Promise.all(this.#stores.map((store) => store.close()));
  }
}

/**
 * Connects a new node to several servers before it starts, so that it finds them in the same instant. Otherwise, one of them can
 * answer first, and the node chooses the cluster of that server.
 */
async function connectBeforeStart(
  node: MemberNode | ClientNode,
  peer: MemoryPeer,
  servers: readonly TestNode[] = [],
): Promise<void> {
  for (const server of servers) node.observe(server.node.components.self.info());
  await until(() => servers.every(({ id }) => peer.isUp(id)));
}

/** Waits until all nodes are ready. */
export async function ready(...nodes: readonly Pick<TestNode | TestClient, "node">[]): Promise<void> {
  await Promise.all(nodes.map(({ node }) => until(() => node.notReady === undefined, "a node that is ready")));
}

export interface Reply<T = unknown> {
  readonly status: number;
  readonly headers: Headers;
  /** JSON is parsed, any other body is text, and that of status 204 is null. An error has problem details. */
  readonly body: T & Partial<ApiError>;
  /** The reply has the header `x-dister-stale`. */
  readonly isStale: boolean;
  /** The reply has the header `x-dister-cached`. */
  readonly isCached: boolean;
}

/** Sends a request to the API of a node. Checks that `/openapi.json` describes a successful call. */
export async function request<T = unknown>(
  node: { readonly url: string },
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<Reply<T>> {
  const init: RequestInit = { method, headers: { ...headers } };
  if (body !== undefined) {
    init.body = typeof body === "string" ? body : JSON.stringify(body);
    init.headers = { "content-type": "application/json", ...headers };
  }
  const response = await fetch(`${node.url}${path}`, init);
  const { status } = response;
  const text = await response.text();
  const type = response.headers.get("content-type")?.split(";")[0];
  const received = status === 204 ? null : type?.endsWith("json") ? JSON.parse(text) : text;
  if (response.ok && !isOriginalUrl(path)) await assertDocumented({ method, path, sent: body, status, type, received });
  return {
    status,
    body: received,
    headers: response.headers,
    isStale: response.headers.has("x-dister-stale"),
    isCached: response.headers.has("x-dister-cached"),
  };
}

function showLog(name: string): Logger {
  const line = (message: string, fields?: object): void => console.log(name, message, fields ?? "");
  return { debug: line, info: line, warn: line, error: line };
}

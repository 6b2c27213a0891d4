import {
  type AgentOptions,
  ClientNode,
  type HelloAddress,
  type HostNetwork,
  IdentityFile,
  MemberNode,
  Self,
} from "@dister/server";
import { CallAccount, type ClientComponents, type HttpApiParts, jsonChunks } from "@dister/server/internal";
import type { Store } from "@dister/store";
import { STATE_VERSION } from "@dister/store/internal";
import { MemoryFileSystem, MemoryLogStore, type MemoryNetwork, type MemoryPeer } from "@dister/testing";
import { NO_LOGGER, type NodeId, type PeerRpc, ROLE } from "@dister/types";
import { DEFAULT_PORTS, ROUTES, type RoleName } from "@dister/types/internal";
import { Host } from "../applications/host.ts";
import { DIRECTORY, GROUP, schedulerOf } from "../applications/server.ts";
import { openReplica } from "../restores/replica.ts";
import { WITHOUT_PROGRAMS } from "../simulation/probe-results.ts";
import type { Random } from "../simulation/random.ts";
import type { Simulation } from "../simulation/simulation.ts";

/** A small network makes a round of the scan short. */
const PREFIX_LENGTH = 27;
/** Fewer heartbeats make a run faster. */
const RAFT = { heartbeatMs: 500, electionTimeoutMs: 2_000 };
const NO_PORT = { listen: async () => ({ url: "", port: DEFAULT_PORTS.api }), close: async () => {} };

/** What an operator writes into the configuration of a node. */
export interface GroupConfig {
  readonly role: RoleName;
  readonly name: string;
  /** Empty if the address is not configured. */
  readonly ip: string;
  readonly minNode: number | undefined;
  readonly scan: boolean;
  readonly peers: readonly HelloAddress[];
  readonly isInvited?: boolean;
  readonly agent?: AgentOptions;
}

export interface GroupParts {
  readonly simulation: Simulation;
  readonly network: MemoryNetwork;
  readonly random: Random;
  /** Called when a node has answered a hello of this machine. */
  readonly onHello: (from: GroupMachine, to: NodeId) => void;
  /** Called when a machine has a new process, before that process sends anything. */
  readonly onStart: () => void;
}

interface Running {
  readonly node: MemberNode | ClientNode;
  readonly self: Self;
  readonly host: Host;
  readonly peer: MemoryPeer;
}

/** The reply to a request. `message` is the text of an error. */
interface Reply {
  readonly status: number;
  readonly data?: unknown;
  readonly detail?: string;
}

/** A machine whose real address can differ from the one in its configuration. It runs a whole real node. */
export class GroupMachine {
  /** A change takes effect at the next start. */
  config: GroupConfig;
  /** Null while the machine waits for DHCP. */
  address: string | null;
  running: Running | undefined;
  /** The id in its data directory. */
  id: NodeId | undefined;
  readonly #parts: GroupParts;
  #fileSystem = new MemoryFileSystem();
  #log = new MemoryLogStore();
  #state: Store | undefined;
  readonly #stores: Store[] = [];
  #api: HttpApiParts | undefined;

  constructor(parts: GroupParts, config: GroupConfig, address: string | null) {
    this.#parts = parts;
    this.config = config;
    this.address = address;
  }

  /** Its running server or monitor. */
  get member(): MemberNode | undefined {
    return this.running?.node instanceof MemberNode ? this.running.node : undefined;
  }

  /** The cluster that its running node belongs to, or follows; empty for none. */
  get cluster(): string {
    const node = this.running?.node;
    return (node instanceof ClientNode ? node.operations.view.cluster : node?.components.self.cluster) ?? "";
  }

  async start(): Promise<void> {
    const { simulation, network, random: rng } = this.#parts;
    const { name, ip, role } = this.config;
    const onFatal = (error: unknown): void => simulation.fail(error as Error);
    const host = new Host(simulation, name, onFatal);
    const identity = IdentityFile.open({ fileSystem: this.#fileSystem, rng, directory: DIRECTORY, group: GROUP });
    const software = { version: "0", stateVersion: STATE_VERSION };
    const self = new Self({ identity, name, ip, role: ROLE[role], ports: DEFAULT_PORTS, rng, ...software });
    const peer = network.join(() => ({ ...self.info(), ip: this.address ?? `no address of ${self.id}` }));
    const components: ClientComponents = {
      identity,
      self,
      rng,
      clock: host.clock,
      defer: host.defer,
      scheduler: schedulerOf(host, rng),
      transport: peer,
      rpc: this.#rpcOver(peer),
      network: this.#hostNetwork(),
      logger: NO_LOGGER,
      createApi: (api) => {
        this.#api = api;
        return NO_PORT;
      },
    };
    const node = await this.#makeNode(components, onFatal);
    this.id = self.id;
    this.running = { node, self, host, peer };
    this.#parts.onStart();
    node.start().catch(onFatal);
  }

  /** Sends a request to the API of the running node, from its own machine. There is no reply if the node is killed meanwhile. */
  call(operation: keyof typeof ROUTES, { query = {}, body }: { query?: object; body?: unknown } = {}): Promise<Reply> {
    const { dispatcher, accounts } = this.#api!;
    return new Promise((resolve) => {
      void dispatcher.dispatch({
        operation,
        route: ROUTES[operation].route,
        query,
        requestId: undefined,
        withoutStreams: {},
        caller: { secret: undefined, address: "127.0.0.1", channel: "loopback" },
        account: new CallAccount(accounts, { key: { name: "the operator" }, close: () => {} }, 0),
        signal: new AbortController().signal,
        body: () => (body === undefined ? undefined : Buffer.from(JSON.stringify(body))),
        send: (reply) => {
          const text = Array.from(jsonChunks(reply.body), (chunk) => Buffer.from(chunk).toString()).join("");
          resolve({ ...JSON.parse(text), status: reply.status });
        },
      });
    });
  }

  /** Tells the node that another machine has connected, as the handshake of a real connection does. */
  observe(from: GroupMachine): void {
    const info = from.running?.self.info();
    if (info === undefined || from.address === null) return;
    this.running?.node.observe({ ...info, ip: info.ip || from.address }, { host: from.address, named: info.ip !== "" });
  }

  kill(): void {
    if (this.running === undefined) return;
    this.running.host.isAlive = false;
    void this.running.peer.close();
    this.running = undefined;
  }

  /** Replaces the disk of a stopped machine. */
  wipe(): void {
    this.#fileSystem = new MemoryFileSystem();
    this.#log = new MemoryLogStore();
    this.#state = undefined;
    this.id = undefined;
  }

  async close(): Promise<void> {
    this.kill();
    await Promise.all(this.#stores.map((store) => store.close()));
  }

  async #makeNode(components: ClientComponents, onFatal: (error: unknown) => void): Promise<Running["node"]> {
    const { role, minNode, scan, peers, isInvited = false } = this.config;
    const agent = { ...this.config.agent, place: { directory: components.self.id, boot: components.self.info().boot } };
    if (role === "client") return new ClientNode({ ...components, scan, peers, agent, checks: WITHOUT_PROGRAMS });
    const state = await openReplica(this.#state?.image());
    this.#state = state;
    this.#stores.push(state);
    const options = { minNode, scan, peers, agent, isInvited, checks: WITHOUT_PROGRAMS, raft: RAFT, onFatal };
    return new MemberNode({ ...components, store: state, log: this.#log, ...options });
  }

  #hostNetwork(): HostNetwork {
    return {
      lookup: () => Promise.reject(new Error("no names")),
      interfaces: () =>
        this.address === null ? [] : [{ address: this.address, prefixLength: PREFIX_LENGTH, internal: false }],
    };
  }

  #rpcOver(peer: MemoryPeer): PeerRpc {
    return {
      serve: (method, handler) => peer.serve(method, handler),
      call: (to, method, body, options) => peer.call(to, method, body, options),
      ports: () => peer.ports(),
      hello: async (address) => {
        const info = await peer.hello(address);
        this.#parts.onHello(this, info.id);
        return info;
      },
    };
  }
}

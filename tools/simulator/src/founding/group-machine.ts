import { type HelloAddress, type HostNetwork, IdentityFile, MemberNode, Self } from "@dister/server";
import type { Store } from "@dister/store";
import { STATE_VERSION } from "@dister/store/internal";
import { MemoryFileSystem, MemoryLogStore, type MemoryNetwork, type MemoryPeer } from "@dister/testing";
import { DEFAULT_PORTS, NO_LOGGER, type NodeId, type PeerRpc, ROLE } from "@dister/types/internal";
import { Host } from "../applications/host.ts";
import { schedulerOf } from "../applications/server.ts";
import { openReplica } from "../restores/replica.ts";
import type { Random } from "../simulation/random.ts";
import type { Simulation } from "../simulation/simulation.ts";

/** A small network makes a round of the scan short. */
const PREFIX_LENGTH = 27;
/** Fewer heartbeats make a run faster. */
const RAFT = { heartbeatMs: 500, electionTimeoutMs: 2_000 };
const NO_API = { listen: async () => ({ url: "", port: DEFAULT_PORTS.api }), close: async () => {} };

/** What an operator writes into the configuration of a server. */
export interface GroupConfig {
  readonly name: string;
  /** Empty if the address is not configured. */
  readonly ip: string;
  readonly minNode: number;
  readonly scan: boolean;
  readonly peers: readonly HelloAddress[];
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

/** A machine whose real address can differ from the one in its configuration. It runs a whole real server. */
export class GroupMachine {
  readonly config: GroupConfig;
  /** Null while the machine waits for DHCP. */
  address: string | null;
  running: { readonly node: MemberNode; readonly host: Host; readonly peer: MemoryPeer } | undefined;
  /** The id in its data folder. */
  id: NodeId | undefined;
  readonly #parts: GroupParts;
  #fileSystem = new MemoryFileSystem();
  #log = new MemoryLogStore();
  #state: Store | undefined;
  readonly #stores: Store[] = [];

  constructor(parts: GroupParts, config: GroupConfig, address: string | null) {
    this.#parts = parts;
    this.config = config;
    this.address = address;
  }

  /** The cluster of its running node; empty for none. */
  get cluster(): string {
    return this.running?.node.components.self.cluster ?? "";
  }

  async start(): Promise<void> {
    const { simulation, network, random: rng } = this.#parts;
    const { name, ip, minNode, scan, peers } = this.config;
    const state = await openReplica(this.#state?.image());
    this.#state = state;
    this.#stores.push(state);
    const onFatal = (error: unknown): void => simulation.fail(error as Error);
    const host = new Host(simulation, name, onFatal);
    const identity = IdentityFile.open({ fileSystem: this.#fileSystem, rng, folder: "/dister.db", group: "sim" });
    const self = new Self({
      identity,
      name,
      ip,
      role: ROLE.server,
      ports: DEFAULT_PORTS,
      rng,
      version: "0",
      stateVersion: STATE_VERSION,
    });
    const peer = network.join(() => ({ ...self.info(), ip: this.address ?? `no address of ${self.id}` }));
    const node = new MemberNode(
      {
        identity,
        self,
        state,
        rng,
        log: this.#log,
        clock: host.clock,
        defer: host.defer,
        scheduler: schedulerOf(host, rng),
        transport: peer,
        rpc: this.#rpcOver(peer),
        network: this.#hostNetwork(),
        logger: NO_LOGGER,
        createApi: () => NO_API,
      },
      { minNode, scan, peers, raft: RAFT, api: { host: "127.0.0.1", port: 0, hosts: [], origins: [] }, onFatal },
    );
    this.id = self.id;
    this.running = { node, host, peer };
    this.#parts.onStart();
    node.start().catch(onFatal);
  }

  /** Tells the node that another machine has connected, as the handshake of a real connection does. */
  observe(from: GroupMachine): void {
    const info = from.running?.node.components.self.info();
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

import { type Client, connect } from "@dister/client";
import { instancesOfDirectory } from "@dister/consul";
import { DnsServer } from "@dister/dns";
import { ClientNode, IdentityFile, Self } from "@dister/server";
import { STATE_VERSION } from "@dister/store/internal";
import { MemoryFileSystem, type MemoryPeer } from "@dister/testing";
import { NO_LOGGER, type PeerRpc, ROLE } from "@dister/types";
import { type Check, DEFAULT_PORTS } from "@dister/types/internal";
import { Route } from "../applications/connection.ts";
import { Host } from "../applications/host.ts";
import { SimulatedPlatform } from "../applications/platform.ts";
import { DIRECTORY, GROUP, type Server, schedulerOf } from "../applications/server.ts";
import { Transport } from "../applications/transport.ts";
import { textOf, type World } from "../applications/world.ts";
import { type ProbeResult, RESULTS } from "../simulation/probe-results.ts";

interface Running {
  readonly node: ClientNode;
  readonly host: Host;
  readonly peer: MemoryPeer;
  readonly dns: DnsServer;
}

/** A process with a client of the agent on its machine. */
export interface Program {
  readonly host: Host;
  readonly client: Client;
}

/** A machine with a real client node as its agent. Its address is only a text: nothing is sent to it. */
export class AgentMachine {
  readonly name: string;
  readonly leaseMs: number;
  /** The ports at which a program answers its checks. */
  readonly listening = new Set<number>();
  /** The service files, by their names. */
  readonly files = new Map<string, unknown>();
  /** Returns the result of a check that the agent runs. */
  probe = ({ port }: Check): ProbeResult | Promise<ProbeResult> =>
    RESULTS[this.listening.has(Number(port)) ? "passed" : "refused"];
  readonly hasPower = true;
  address: string;
  /** Its settings from the next start of its agent. */
  zone: string | undefined;
  preferZone = false;
  /** The machines that its agent is told of, beyond the real ones. */
  furtherCount = 0;
  running: Running | undefined;
  transport: Transport | undefined;
  readonly #world: World;
  readonly #identity: IdentityFile;
  readonly #programs: Host[] = [];
  #boot: string;
  #processCount = 0;
  #cutCount = 0;

  constructor(world: World, { name, address, leaseMs }: Pick<AgentMachine, "name" | "address" | "leaseMs">) {
    this.name = name;
    this.address = address;
    this.leaseMs = leaseMs;
    this.#world = world;
    this.#boot = address;
    const fileSystem = new MemoryFileSystem();
    const rng = world.simulation.random(address);
    fileSystem.makeDirectory(DIRECTORY);
    this.#identity = IdentityFile.open({ fileSystem, rng, directory: DIRECTORY, group: GROUP });
  }

  /** Returns another machine with the name and the key of this agent. It has its own node id, which the simulated network needs. */
  async copy(address: string): Promise<AgentMachine> {
    const copy = new AgentMachine(this.#world, { name: this.name, address, leaseMs: this.leaseMs });
    await copy.#identity.setAgentKey(this.#identity.current.agentKey!);
    return copy;
  }

  async startAgent(): Promise<void> {
    if (this.running !== undefined) return;
    const { simulation, cluster } = this.#world;
    const identity = this.#identity;
    const host = this.#newProcess("agent");
    const rng = simulation.random(host.name);
    const software = { version: "0.0.0", stateVersion: STATE_VERSION };
    const self = new Self({
      identity,
      name: this.name,
      role: ROLE.client,
      ip: "",
      ports: DEFAULT_PORTS,
      rng,
      ...software,
    });
    const peer = cluster.network.join(() => ({ ...self.info(), ip: this.address }));
    const parts = { clock: host.clock, scheduler: schedulerOf(host, rng), rng, logger: NO_LOGGER };
    const interfaces = () => [{ address: this.address, prefixLength: 24, internal: false }];
    this.furtherCount = rng.pick([0, 0, 60, 1_000]);
    const node = new ClientNode({
      ...parts,
      identity,
      self,
      transport: peer,
      rpc: inFleet(inProcess(peer, host), this.furtherCount),
      network: { lookup: () => Promise.reject(new Error("no names")), interfaces },
      createApi: (api) => (this.transport = new Transport(api, host, DEFAULT_PORTS.api)),
      peers: cluster.servers.map(({ member }) => ({ host: member.address.host, raftPort: DEFAULT_PORTS.raft })),
      api: { host: "127.0.0.1", port: 0, hosts: [], origins: [] },
      agent: {
        leaseMs: this.leaseMs,
        ...(this.zone !== undefined && { meta: { zone: this.zone }, preferZone: this.preferZone }),
        place: { directory: "1", boot: this.#boot },
        directory: { isSet: false, read: async () => (own) => instancesOfDirectory(this.files, own) },
      },
      checks: { probe: async (check) => this.probe(check) },
      cacheBytes: 1_000_000,
    });
    const dns = new DnsServer({ ...parts, backend: node.catalog(undefined) }, { port: 0 });
    this.running = { node, host, peer, dns };
    await node.start();
  }

  killAgent(): void {
    if (this.running === undefined) return;
    this.running.host.isAlive = false;
    void this.running.peer.close();
    this.transport!.destroy(true);
    this.running = undefined;
    this.transport = undefined;
  }

  /** Ends all processes. Later ones belong to another boot. */
  powerOff(): void {
    this.running?.peer.vanish();
    this.killAgent();
    for (const host of this.#programs.splice(0)) host.isAlive = false;
    this.listening.clear();
    this.#boot += "+";
  }

  startProgram(name: string): Program {
    const { simulation } = this.#world;
    const host = this.#newProcess(name);
    const routes = [new Route(simulation, `${host.name} route`)];
    const random = simulation.random(host.name);
    const { components } = new SimulatedPlatform({ host, cluster: { servers: [this] }, routes, random });
    const platform = { ...components, localAddress: async () => this.address, ownAddresses: () => [this.address] };
    const onError = (error: Error): void => this.#world.log(`${host.name} reports ${textOf(error)}`);
    this.#programs.push(host);
    return { host, client: connect({ urls: ["http://agent.invalid"], onError, platform }) };
  }

  /** Returns what a server finds at a port of this machine. */
  resultAt(port: number): ProbeResult {
    if (this.#cutCount > 0 || (this.running === undefined && this.#programs.length === 0)) return RESULTS.unreachable;
    return RESULTS[this.listening.has(port) ? "passed" : "refused"];
  }

  /** Drops all packets between this machine and the servers for a time. Cuts can overlap. */
  async cut(durationMs: number, from: readonly Server[] = this.#world.cluster.servers): Promise<void> {
    const { simulation, cluster } = this.#world;
    const { network } = cluster;
    const { nodeId } = this.#identity.current;
    const servers = from.map(({ member }) => member.id);
    this.#cutCount++;
    for (const server of servers) {
      network.cut(nodeId, server);
      network.cut(server, nodeId);
    }
    await simulation.sleep(durationMs, `the cut of ${this.name} heals`);
    for (const server of --this.#cutCount === 0 ? servers : []) {
      network.heal(nodeId, server);
      network.heal(server, nodeId);
      // TCP loses nothing without closing the connection.
      network.reset(nodeId, server);
    }
  }

  #newProcess(name: string): Host {
    const { simulation } = this.#world;
    return new Host(simulation, `${name}${++this.#processCount}@${this.#boot}`, (error) =>
      simulation.fail(error as Error),
    );
  }
}

/** Makes the heartbeats say that the fleet has further machines, so that the node paces itself as it would among them. */
function inFleet(rpc: PeerRpc, furtherCount: number): PeerRpc {
  const call: PeerRpc["call"] = async (to, method, ...rest) => {
    const bytes = await rpc.call(to, method, ...rest);
    if (method !== "client.heartbeat") return bytes;
    const reply = JSON.parse(Buffer.from(bytes).toString()) as { machineCount: number };
    return Buffer.from(JSON.stringify({ ...reply, machineCount: reply.machineCount + furtherCount }));
  };
  return { ...rpc, call };
}

/** Delivers the replies of calls only while a process runs. */
function inProcess(peer: MemoryPeer, host: Host): PeerRpc {
  const delivered = async <T>(reply: Promise<T>): Promise<T> => {
    try {
      return await reply;
    } finally {
      await new Promise<void>((resolve) => host.run(resolve));
    }
  };
  return {
    serve: (method, handler) => peer.serve(method, handler),
    ports: () => peer.ports(),
    hello: (address) => delivered(peer.hello(address)),
    call: (...args) => delivered(peer.call(...args)),
  };
}

import { ConsulApi } from "@dister/consul";
import { IdentityFile, MemberNode, type MemberNodeOptions, Self } from "@dister/server";
import type { OutageStore, SavedOutage } from "@dister/server/internal";
import type { Store } from "@dister/store";
import { STATE_VERSION } from "@dister/store/internal";
import { MemoryFileSystem, type MemoryLogStore, type MemoryNetwork, type MemoryPeer } from "@dister/testing";
import { type ClusterId, type Member, type Membership, NO_LOGGER, type PeerRpc, type Scheduler } from "@dister/types";
import { applicationRules } from "../../../../apps/daemon/src/deploys/application-rules.ts";
import { openReplica } from "../restores/replica.ts";
import { WITHOUT_PROGRAMS } from "../simulation/probe-results.ts";
import type { Random } from "../simulation/random.ts";
import type { Simulation } from "../simulation/simulation.ts";
import type { History } from "./history.ts";
import { Host } from "./host.ts";
import { Transport } from "./transport.ts";

export const DIRECTORY = "/dister.db";
export const GROUP = "sim";
/** Fewer heartbeats make a run faster. */
const RAFT = { heartbeatMs: 250 };
const NO_NETWORK = { lookup: () => Promise.reject(new Error("no names")), interfaces: () => [] };

interface ServerParts {
  readonly simulation: Simulation;
  readonly network: MemoryNetwork;
  readonly history: History;
  readonly random: Random;
}

export interface ServerData {
  readonly member: Member;
  readonly cluster: { readonly clusterId: ClusterId; readonly membership: Membership };
  readonly log: MemoryLogStore;
  readonly state: Store;
}

/** Lets long work pause at random. */
export function schedulerOf({ defer }: Host, rng: Random): Scheduler {
  return {
    get isBusy() {
      return rng.chance(0.02);
    },
    next: () => new Promise<void>(defer),
  };
}

/** Takes and answers the calls of client nodes only while a process runs. */
function whileRunning(peer: MemoryPeer, host: Host): PeerRpc {
  const running = (): Promise<void> => new Promise((resolve) => host.run(resolve));
  const serve: PeerRpc["serve"] = (method, handler) => {
    if (!/^(?:client|agent)\./.test(method)) return peer.serve(method, handler);
    peer.serve(method, (...args) =>
      running()
        .then(() => handler(...args))
        .finally(running),
    );
  };
  return {
    serve,
    ports: () => peer.ports(),
    hello: (address) => peer.hello(address),
    call: (...args) => peer.call(...args),
  };
}

/** A member with its data, across restarts. All but its port, its disk, and its network is the real node. */
export class Server {
  readonly member: Member;
  /** Undefined while it is down. */
  running: { readonly node: MemberNode; readonly host: Host; readonly peer: MemoryPeer } | undefined;
  transport: Transport | undefined;
  hasPower = true;
  /** How it runs health checks from its next start. */
  checks: NonNullable<MemberNodeOptions["checks"]> = WITHOUT_PROGRAMS;
  /** Its zone from its next start. */
  zone: string | undefined;
  readonly #parts: ServerParts;
  readonly #log: MemoryLogStore;
  readonly #fileSystem = new MemoryFileSystem();
  readonly #stores: Store[];
  /** A process that has ended completes nothing. */
  #killed = Promise.withResolvers<void>();
  #isRetired = false;
  #savedOutage: SavedOutage | undefined;
  #savedPorts: readonly string[] = [];
  #endedMs: number | undefined;

  constructor(parts: ServerParts, { member, cluster, log, state }: ServerData) {
    this.member = member;
    this.#parts = parts;
    this.#log = log;
    this.#stores = [state];
    const identity = { nodeId: member.id, group: GROUP, clusterId: cluster.clusterId, accepted: cluster };
    this.#fileSystem.makeDirectory(DIRECTORY);
    IdentityFile.make({ fileSystem: this.#fileSystem, directory: DIRECTORY, identity: { ...identity, logMade: true } });
  }

  async start(): Promise<void> {
    const { simulation, network, history, random: rng } = this.#parts;
    const state = await openReplica(this.#stores.at(-1)!.image());
    this.#stores.push(state);
    if (this.running !== undefined || this.#isRetired) return;
    history.observe(state);
    const { name, role, address } = this.member;
    const fail = (error: unknown): void => simulation.fail(error as Error);
    const host = new Host(simulation, name, fail);
    const { clock, defer } = host;
    const identity = IdentityFile.open({ fileSystem: this.#fileSystem, rng, directory: DIRECTORY, group: GROUP });
    const software = { version: "0.0.0", stateVersion: STATE_VERSION };
    const self = new Self({ identity, name, role, ip: address.host, ports: address.ports, rng, ...software });
    const peer = network.join(() => self.info());
    const scheduler = schedulerOf(host, rng);
    const node = new MemberNode({
      identity,
      self,
      store: state,
      clock,
      scheduler,
      rng,
      defer,
      log: this.#log,
      transport: peer,
      rpc: whileRunning(peer, host),
      network: NO_NETWORK,
      applicationRules,
      outageStore: this.#outageStore(host.clock.wallMs()),
      logger: NO_LOGGER,
      createApi: (parts) => (this.transport = new Transport(parts, host, address.ports.api)),
      minNode: 1,
      peers: [],
      raft: RAFT,
      checks: this.checks,
      ...(this.zone !== undefined && { agent: { meta: { zone: this.zone } } }),
      api: { host: address.host, port: 0, hosts: [], origins: [] },
      onFatal: fail,
    });
    let consul: ConsulApi | undefined;
    node.agents.adapter = async () =>
      (consul ??= new ConsulApi({ backend: node.backend, clock, rng, logger: NO_LOGGER }));
    this.running = { node, host, peer };
    this.hasPower = true;
    this.#killed = Promise.withResolvers();
    await Promise.race([node.start(), this.#killed.promise]);
  }

  /** As after SIGTERM. */
  async stop(): Promise<void> {
    const { running } = this;
    await Promise.race([running?.node.stop(), this.#killed.promise]);
    if (running === this.running) this.kill();
  }

  /** @param hasPower - false: no connection is closed, and new ones get no reply. */
  kill(hasPower = true): void {
    if (this.running === undefined) return;
    const { host, peer } = this.running;
    this.#endedMs = host.clock.wallMs();
    host.isAlive = false;
    this.#killed.resolve();
    if (hasPower) void peer.close();
    else peer.vanish();
    this.transport!.destroy(hasPower);
    this.running = undefined;
    this.transport = undefined;
    this.hasPower = hasPower;
  }

  /** Stops it for ever. */
  retire(): void {
    this.#isRetired = true;
    this.kill();
  }

  async close(): Promise<void> {
    this.retire();
    await Promise.all(this.#stores.map((store) => store.close()));
  }

  #outageStore(wallMs: number): OutageStore {
    const save = (outage: SavedOutage | undefined): void => {
      this.#savedOutage = outage;
    };
    const savePorts = (addresses: readonly string[]): void => {
      this.#savedPorts = addresses;
    };
    const downMs = this.#endedMs === undefined ? undefined : wallMs - this.#endedMs;
    return { saved: this.#savedOutage, downMs, save, ports: { saved: this.#savedPorts, save: savePorts } };
  }
}

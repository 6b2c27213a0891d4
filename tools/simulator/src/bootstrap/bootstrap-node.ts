import { type HostNetwork, IdentityFile, Self } from "@dister/server";
import { Discovery, Formation, OtherClusters, PeerDirectory, Peers } from "@dister/server/internal";
import { type CrashChoice, type ManualClock, MemoryFileSystem, type MemoryNetwork } from "@dister/testing";
import {
  type Clock,
  DisterError,
  isDisterError,
  NO_LOGGER,
  type NodeId,
  type PeerRpc,
  type Ports,
} from "@dister/types";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { processFiles } from "../simulation/process-files.ts";
import type { Random } from "../simulation/random.ts";

/** Without name resolution and network interfaces, nodes only use the configured addresses. */
const NO_NETWORK: HostNetwork = { lookup: () => Promise.reject(new Error("no DNS")), interfaces: () => [] };

/** Shared by all nodes of a run. */
export interface BootstrapEnvironment {
  readonly clock: ManualClock;
  readonly network: MemoryNetwork;
  readonly random: Random;
  /** Notifies a node that another one has sent it a hello request. */
  readonly onHello: (from: BootstrapNode, to: NodeId) => void;
  /** True if the cluster has a majority, and can therefore add members. */
  readonly acceptsMembers: (cluster: string) => boolean;
}

/** A machine with its disk, and at most one process with the real code for bootstrapping and joining. */
export class BootstrapNode {
  readonly number: number;
  readonly files = new MemoryFileSystem();
  readonly #environment: BootstrapEnvironment;
  readonly #options: { readonly minNode: number; readonly peers: readonly number[] };
  #process: BootstrapProcess | null = null;

  constructor(
    number: number,
    environment: BootstrapEnvironment,
    options: { minNode: number; peers: readonly number[] },
  ) {
    this.number = number;
    this.#environment = environment;
    this.#options = options;
  }

  get process(): BootstrapProcess | null {
    return this.#process;
  }

  /** Starts the process. This has no effect if the disk fails, until the next power loss. */
  start(): void {
    try {
      this.#process = new BootstrapProcess(this, this.#environment, this.#options);
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_DISK")) throw error;
    }
  }

  /** Ends the process by a power loss. */
  cutPower(choice: CrashChoice): void {
    this.#process?.end();
    this.#process = null;
    this.files.crash(choice);
  }
}

/** One process of a node, from its start to its end. */
export class BootstrapProcess {
  readonly identity: IdentityFile;
  readonly #self: Self;
  readonly #directory: PeerDirectory;
  readonly #formation: Formation;
  readonly #discovery: Discovery;
  readonly #disconnect: () => void;
  #isAlive = true;

  constructor(
    node: BootstrapNode,
    environment: BootstrapEnvironment,
    { minNode, peers }: { minNode: number; peers: readonly number[] },
  ) {
    const { random: rng, network } = environment;
    const clock = processClock(environment.clock, () => this.#isAlive);
    const fileSystem = processFiles(node.files, () => this.#isAlive);
    this.identity = IdentityFile.open({ fileSystem, rng, directory: "/dister.db", group: "g" });
    const ports = portsOf(node.number);
    this.#self = new Self({
      identity: this.identity,
      name: `n${node.number}`,
      ip: "10.0.0.1",
      role: 0,
      version: "0",
      stateVersion: 1,
      ports,
      rng,
    });
    const peer = network.join(() => this.#self.info());
    this.#disconnect = () => peer.vanish();
    const rpc: PeerRpc = {
      serve: (method, handler) => peer.serve(method, handler),
      call: (to, method, body, options) => peer.call(to, method, body, options),
      ports: () => peer.ports(),
      hello: async (address) => {
        const info = await peer.hello(address);
        environment.onHello(node, info.id);
        return info;
      },
    };
    const others = new OtherClusters({ self: this.#self, clock, logger: NO_LOGGER });
    this.#directory = new PeerDirectory({ self: this.#self.id, transport: peer, others, clock });
    const calls = new Peers({ rpc, self: this.#self.id });
    const shared = { self: this.#self, directory: this.#directory, peers: calls, clock, logger: NO_LOGGER };
    const addresses = peers.map((number) => ({ host: "10.0.0.1", raftPort: portsOf(number).raft }));
    this.#discovery = new Discovery({ ...shared, network: NO_NETWORK }, { peers: addresses, scan: false });
    this.#formation = new Formation(
      { ...shared, identity: this.identity, discovery: this.#discovery, rng },
      { minNode, formed: () => {} },
    );
    calls.serve<"peers" | "bootstrap.state" | "bootstrap.ready" | "bootstrap.accept" | "cluster.join">({
      peers: (_request, from) => this.#discovery.peersFor(from),
      "bootstrap.state": () => this.#formation.state,
      "bootstrap.ready": ({ lowest }) => this.#formation.isReadyFor(lowest),
      "bootstrap.accept": (proposal) => this.#formation.receiveProposal(proposal),
      "cluster.join": () => {
        if (!environment.acceptsMembers(this.identity.current.clusterId)) throw new DisterError("DISTER_ERR_NO_LEADER");
        return NO_MEMBERSHIP;
      },
    });
    this.#discovery.start();
    this.#formation.start();
  }

  get self(): Self {
    return this.#self;
  }

  get waitingFor(): string {
    return this.#formation.waitingFor;
  }

  observe(from: BootstrapProcess): void {
    this.#directory.observe(from.#self.info());
  }

  end(): void {
    this.#isAlive = false;
    this.#formation.stop();
    this.#discovery.stop();
    this.#disconnect();
  }
}

function portsOf(number: number): Ports {
  return { raft: 1_000 + number, repl: 2_000 + number, api: 3_000 + number };
}

/** Clock for one process. Its timers do not fire after the process has ended. */
function processClock(clock: Clock, isAlive: () => boolean): Clock {
  return {
    nowMs: () => clock.nowMs(),
    wallMs: () => clock.wallMs(),
    setTimer: (delayMs, fire) =>
      clock.setTimer(delayMs, () => {
        if (isAlive()) fire();
      }),
  };
}

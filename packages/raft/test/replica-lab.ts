// Whole replicas on a simulated clock, network, and disk. Their state is the list of all commands.
import {
  ManualClock,
  MemoryFileSystem,
  MemoryLogStore,
  MemoryNetwork,
  type MemoryPeer,
  SeededRng,
} from "@dister/testing";
import { NO_LOGGER, type NodeInfo, type ReplicaEndpoint, type ReplicaStorage } from "@dister/types";
import { type Replica, type ReplicaOptions, type StateFunctions, startReplica } from "../src/index.ts";
import { until, watch } from "./memory-node.ts";

type Changes = Partial<Omit<ReplicaOptions<number>, "stateMachine">> & {
  stateMachine?: Partial<StateFunctions<number>>;
};

const INFO = {
  name: "",
  group: "g",
  status: 1,
  role: 0,
  raft: 0,
  logid: 0,
  serviceid: 0,
  version: "",
  stateVersion: 1,
  boot: "",
} as const;

export const addressOf = (number: number): string => `host${number}.invalid:7000`;

export class Disk implements ReplicaStorage {
  readonly fileSystem = new MemoryFileSystem();
  readonly directory = "/data";
  readonly log = new MemoryLogStore();

  readonly openLog: ReplicaStorage["openLog"] = async ({ directory }) => {
    const { fileSystem } = this;
    fileSystem.makeDirectory(directory);
    if (!fileSystem.exists(`${directory}/file`)) fileSystem.open(`${directory}/file`, "create").close();
    for (const path of [directory, this.directory]) fileSystem.syncDirectory(path);
    this.log.crash();
    return this.log;
  };
}

/** One address with its disk, on which replicas start and stop. */
export class Host {
  readonly address: string;
  readonly errors: Error[] = [];
  disk = new Disk();
  commands: string[] = [];
  replica!: Replica<number>;
  peer!: MemoryPeer;
  readonly #lab: Lab;
  #stopped: Replica<number> | undefined;

  constructor(lab: Lab, number: number) {
    this.#lab = lab;
    this.address = addressOf(number);
  }

  options(changes: Changes = {}): ReplicaOptions<number> {
    const { clock, rng } = this.#lab;
    const listen = async (endpoint: ReplicaEndpoint) => {
      this.peer = this.#lab.connect(endpoint);
      return this.peer;
    };
    return {
      address: this.address,
      storage: this.disk,
      network: { listen },
      logger: NO_LOGGER,
      electionTimeoutMs: 300,
      compaction: { checkpointEntries: 8, keepEntries: 2 },
      clock,
      rng,
      ...changes,
      stateMachine: {
        appliedIndex: "in-memory",
        apply: (command) => this.commands.push(command.toString()),
        snapshot: () => JSON.stringify(this.commands),
        restore: (snapshot) => {
          this.commands = JSON.parse(snapshot.toString());
        },
        ...changes.stateMachine,
      },
    };
  }

  /** Starts a replica, after closing the previous one. */
  async start(changes: Changes = {}): Promise<this> {
    await this.stop();
    if (changes.stateMachine?.appliedIndex === undefined) this.commands = [];
    this.replica = await this.#lab.run(startReplica(this.options(changes)));
    this.replica.on("error", (error) => this.errors.push(error));
    return this;
  }

  /** Closes each replica only once, so that a new one can start after `close` has failed. */
  async stop(): Promise<void> {
    if (this.replica === this.#stopped) return;
    this.#stopped = this.replica;
    await this.#lab.run(this.replica.close());
  }
}

export class Lab {
  readonly clock = new ManualClock();
  readonly rng: SeededRng;
  readonly network: MemoryNetwork;
  readonly hosts: Host[] = [];
  readonly #endpoints: ReplicaEndpoint[] = [];

  constructor(seed = 1) {
    this.rng = new SeededRng(seed);
    this.network = new MemoryNetwork({ clock: this.clock, rng: this.rng, delayMsMax: 8 });
  }

  host(): Host {
    this.hosts.push(new Host(this, this.hosts.length + 1));
    return this.hosts.at(-1)!;
  }

  /** Bootstraps a cluster, and returns its hosts with the leader first. */
  async cluster(count: number, changes: Changes = {}): Promise<[Host, Host, Host]> {
    const hosts = Array.from({ length: count }, () => this.host());
    for (const host of hosts) await host.start({ bootstrap: hosts.map(({ address }) => address), ...changes });
    const [leader] = await this.run(Promise.all(hosts.map(({ replica }) => replica.waitForLeader())));
    return hosts.sort((a, b) => Number(b.address === leader) - Number(a.address === leader)) as [Host, Host, Host];
  }

  connect(endpoint: ReplicaEndpoint): MemoryPeer {
    const infoOf = ({ self }: ReplicaEndpoint): NodeInfo => ({ ...INFO, ...self() });
    // The simulated network has no handshakes.
    for (const other of this.#endpoints) {
      other.onInfo(infoOf(endpoint));
      endpoint.onInfo(infoOf(other));
    }
    this.#endpoints.push(endpoint);
    return this.network.join(() => infoOf(endpoint));
  }

  /** Lets time pass until the promise has settled. */
  async run<T>(promise: Promise<T>): Promise<T> {
    const outcome = watch(promise);
    await this.until(() => outcome.settled);
    return promise;
  }

  until(holds: () => boolean): Promise<void> {
    return until(this.clock, holds, 60_000);
  }

  isolate({ peer }: Host): void {
    for (const other of this.hosts) {
      this.network.cut(peer.id, other.peer.id);
      this.network.cut(other.peer.id, peer.id);
    }
  }

  async write({ replica }: Host, count: number): Promise<void> {
    for (let n = 0; n < count; n++) await this.run(replica.propose(`c${n}`));
  }
}

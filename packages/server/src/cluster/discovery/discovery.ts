import { type Clock, type Logger, type Member, type NodeInfo, type Timer, untilTick } from "@dister/types";
import { NodeInfosSchema, parseOrThrow } from "@dister/types/schemas";
import type { Peers } from "../../peers/peers.ts";
import type { Self } from "../identity/self.ts";
import { HelloRound } from "./hello-round.ts";
import type { HostNetwork } from "./host-network.ts";
import { LanScan } from "./lan-scan.ts";
import { addressKey, type HelloAddress } from "./peer-address.ts";
import type { KnownPeer, PeerDirectory } from "./peer-directory.ts";
import { PeerNames } from "./peer-names.ts";

/** Milliseconds between two searches while the node has no cluster. `SEARCH_MS_FORMED` applies once it has one. */
const SEARCH_MS = 100;
const SEARCH_MS_FORMED = 250;

export interface DiscoveryParts {
  readonly self: Self;
  readonly directory: PeerDirectory;
  readonly peers: Peers;
  readonly network: HostNetwork;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The current membership; absent on a client node. */
  readonly members?: () => readonly Member[];
}

/**
 * Finds the other nodes of the group. It introduces this node at the configured addresses, scans the local network if enabled,
 * and asks known nodes for their peers. Once this node is in a cluster, it contacts only configured addresses that are not
 * connected, and the addresses of unreachable members. A member that has lost its data answers at its old address with a new id,
 * and may know no running peer through which it could find the cluster itself.
 */
export class Discovery {
  readonly #parts: DiscoveryParts;
  readonly #names: PeerNames;
  readonly #hellos: HelloRound;
  readonly #scan: LanScan | null;
  readonly #hasCluster: () => boolean;
  #timer: Timer | null = null;
  #stopped = false;

  /**
   * @param options - `peers` are the configured addresses. `scan` enables the scan of the local network. The scan stops when
   * `hasCluster` returns true, which by default means that this node is a member of a cluster.
   */
  constructor(
    parts: DiscoveryParts,
    options: { peers: readonly HelloAddress[]; scan: boolean; hasCluster?: () => boolean },
  ) {
    this.#parts = parts;
    this.#hasCluster = options.hasCluster ?? (() => parts.self.cluster !== "");
    const { directory, clock } = parts;
    this.#names = new PeerNames(parts, options.peers);
    const hello = (address: HelloAddress): Promise<NodeInfo> => this.hello(address);
    this.#hellos = new HelloRound({ clock, hello, isUp: (id) => directory.isUp(id) });
    this.#scan = options.scan ? this.#makeScan() : null;
  }

  start(): void {
    this.#timer = this.#parts.clock.setTimer(0, () => this.#search());
  }

  stop(): void {
    this.#stopped = true;
    this.#scan?.stop();
    this.#timer?.cancel();
  }

  /** True after every source of addresses was tried once. */
  get searchedOnce(): boolean {
    return this.#names.lookedUp && this.#hellos.isTried && (this.#scan?.finishedOnce ?? true);
  }

  /** Returns the address together with the configured names that resolve to it. These aliases outlast a replacement of the node. */
  aliasesOf(address: HelloAddress): string[] {
    return [addressKey(address), ...this.#names.namesOf(address)];
  }

  /** Introduces this node to the node at an address (a "hello"), and adds that node to the list of known nodes. */
  async hello(address: HelloAddress, options?: { timeoutMs: number }): Promise<NodeInfo> {
    const info = await this.#parts.peers.hello(address, options);
    this.#parts.directory.observeIndirectly(info);
    return info;
  }

  /** Refreshes the information about all known nodes and gets their peers. */
  async refresh(): Promise<void> {
    const { directory } = this.#parts;
    const refresh = async ({ info, address }: KnownPeer): Promise<void> => {
      const reply = await this.#parts.peers.call(info.id, "peers", null);
      for (const other of parseOrThrow(NodeInfosSchema, reply, "peers")) {
        if (other.id === info.id) directory.observe(other, { host: address.host, named: other.ip !== "" });
        else directory.observeIndirectly(other);
      }
    };
    await Promise.allSettled(directory.all().map(refresh));
  }

  /** Answers a peer's request for nodes: records the caller, and returns this node and all known nodes. */
  peersFor(from: NodeInfo): NodeInfo[] {
    const { directory, self } = this.#parts;
    directory.observeIndirectly(from); // The caller is a known node, too.
    const known = directory.all().map(({ info, address }) => ({ ...info, ip: address.host }));
    return [self.info(), ...known];
  }

  #search(): void {
    if (this.#stopped) return;
    const isFormed = this.#hasCluster();
    if (isFormed) this.#scan?.stop();
    else this.#scan?.start();
    this.#names.refresh((address) => isFormed && this.#hellos.isSettled(address));
    this.#hellos.setAddresses([...this.#names.addresses(), ...this.#unreachableMembers()]);
    this.#hellos.run();
    this.#parts.directory.refresh();
    const { clock } = this.#parts;
    this.#timer = clock.setTimer(isFormed ? untilTick(clock, SEARCH_MS_FORMED) : SEARCH_MS, () => this.#search());
  }

  #unreachableMembers(): HelloAddress[] {
    const { directory, self, members } = this.#parts;
    return (members?.() ?? [])
      .filter(({ id }) => id !== self.id && !directory.isUp(id))
      .map(({ address }) => ({ host: address.host, raftPort: address.ports.raft }));
  }

  #makeScan(): LanScan {
    const { network, clock, logger, self, directory } = this.#parts;
    const raftPort = self.info().ports.raft;
    return new LanScan({
      network,
      clock,
      logger,
      hello: (host, timeoutMs) => this.hello({ host, raftPort }, { timeoutMs }),
      isConnected: (host) =>
        directory.all().some(({ info, address }) => {
          return address.host === host && address.ports.raft === raftPort && directory.isUp(info.id);
        }),
    });
  }
}

import {
  type Clock,
  type ClusterId,
  type Logger,
  type Member,
  type NodeId,
  type NodeInfo,
  ROLE,
  type Timer,
} from "@dister/types";
import { parseOrThrow } from "@dister/types/internal/schemas";
import { untilTick } from "@dister/types/internal/timers";
import { NodeInfosSchema } from "../../peers/member-messages.ts";
import { type Peers, replies } from "../../peers/peers.ts";
import type { Self } from "../identity/self.ts";
import { HelloRound } from "./hello-round.ts";
import type { HostNetwork } from "./host-network.ts";
import { LanScan } from "./lan-scan.ts";
import { addressKey, type HelloAddress } from "./peer-address.ts";
import type { KnownPeer, PeerDirectory } from "./peer-directory.ts";
import { PeerNames } from "./peer-names.ts";
import { partlyScanned } from "./scan-targets.ts";

/** Milliseconds between two searches while the node has no cluster. `SEARCH_MS_FORMED` applies once it has one. */
const SEARCH_MS = 100;
const SEARCH_MS_FORMED = 250;
/** While a member is unreachable, the connected members are asked for its address this often, in milliseconds. */
const ASK_MS = 2_000;

export interface DiscoveryParts {
  readonly self: Self;
  readonly directory: PeerDirectory;
  readonly peers: Peers;
  readonly network: HostNetwork;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Absent on a client node. */
  readonly member?: {
    /** The members of this node's cluster; empty while it has none, and after its removal. */
    members(): readonly Member[];
    isLeader(): boolean;
  };
  /** Present on a client node, which searches less often in a larger fleet, and the longer it has had no server. */
  readonly pace?: {
    readonly searchMs: () => number;
    /** True while the node dials no further server. */
    readonly isResting: () => boolean;
    readonly routineMs: (smallMs: number) => number;
  };
  /** Further addresses that need a hello, such as the nodes of another cluster. */
  readonly watched?: () => readonly HelloAddress[];
}

/**
 * Finds the other nodes of the group. It introduces this node at the configured addresses, scans the local network if enabled,
 * and asks known nodes for their peers. Once this node is in a cluster, it contacts only configured addresses that are not
 * connected, and the addresses of unreachable members. A member that has lost its data answers at its old address with a new id,
 * and may know no running peer through which it could find the cluster itself.
 *
 * A member goes on scanning while another member is unreachable, because that member may have a new address. The leader always
 * goes on, because servers that could not reach the cluster may have bootstrapped a second one at any time.
 */
export class Discovery {
  /** True if the node has `Scan`, but no `Peers`. */
  readonly onlyScans: boolean;
  /** The cluster of the first member that has answered a hello. That cluster exists, even if no connection follows. */
  answeredCluster: ClusterId | undefined;
  readonly #parts: DiscoveryParts;
  readonly #names: PeerNames;
  readonly #hellos: HelloRound;
  readonly #scan: LanScan | null;
  readonly #hasCluster: () => boolean;
  #timer: Timer | null = null;
  #askedMs = Number.NEGATIVE_INFINITY;
  #stopped = false;

  /**
   * @param options - `peers` are the configured addresses. `scan` enables the scan of the local network. `hasCluster` tells
   * whether the node has found its cluster, which by default means that it is a member of one.
   */
  constructor(
    parts: DiscoveryParts,
    options: { peers: readonly HelloAddress[]; scan: boolean; hasCluster?: () => boolean },
  ) {
    this.#parts = parts;
    this.onlyScans = options.scan && options.peers.length === 0;
    this.#hasCluster = options.hasCluster ?? (() => parts.self.cluster !== "");
    const { directory, clock } = parts;
    this.#names = new PeerNames(parts, options.peers);
    const hello = (address: HelloAddress): Promise<NodeInfo> => this.hello(address);
    this.#hellos = new HelloRound({ clock, hello, isUp: (id) => directory.isUp(id), routineMs: parts.pace?.routineMs });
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

  /** Null once every source of addresses has been tried. Until then, what the search waits for, as text for operators. */
  get searching(): string | null {
    if (this.#scan?.progress === "no network" && (this.onlyScans || this.silentPeers.length > 0)) {
      return "waiting for a private IPv4 address to scan from. If this machine will get none, turn Scan off and list the servers in Peers";
    }
    return this.isBusy ? "searching for other servers" : null;
  }

  /** True until every address that the node knows or can scan has been tried once. */
  get isBusy(): boolean {
    if (this.#scan?.progress === "scanning") return true;
    return !this.#names.lookedUp || !this.#wanted().every((one) => this.#hellos.isTried(one));
  }

  /** Describes the first address in `Peers` at which something answers, but does not accept this node. Null if there is none. */
  get refusal(): string | null {
    for (const address of this.#names.addresses()) {
      const { reason, isFull } = this.#hellos.refusalAt(address) ?? {};
      if (reason === undefined) continue;
      if (isFull) return `the server at ${addressKey(address)} refuses this node, because ${reason}`;
      return `the handshake with ${addressKey(address)} fails (${reason}): give both nodes the same release of dister and the same Group, Secret, and Tls. Check that the port is Ports.raft of the other node. Or remove that address from Peers`;
    }
    return null;
  }

  /** True if a server has refused this client node as removed from the cluster. */
  get isRemoved(): boolean {
    return this.#wanted().some((address) => this.#hellos.refusalAt(address)?.isRemoved);
  }

  /** True if the last handshake with any address that this node tries has failed, for another reason than a full server. */
  get isRefused(): boolean {
    return this.#wanted().some((address) => this.#hellos.refusalAt(address)?.isFull === false);
  }

  /** The networks of which this node scans only a part, unless `Peers` leads to the rest. See {@link partlyScanned}. */
  get partlyScanned(): string[] {
    const { self, member, network } = this.#parts;
    const host = member?.members().find(({ id }) => id === self.id)?.address.host ?? self.info().ip;
    return this.onlyScans ? partlyScanned(network.interfaces(), host) : [];
  }

  /** The entries of `Peers` that do not answer. */
  get silentPeers(): string[] {
    return this.#names.silent((address) => this.#hellos.hasAnswered(address));
  }

  /** Tries all configured addresses again that have not answered, because the network may have been down at the last attempt. */
  searchAgain(): void {
    this.#names.tryAgain();
    this.#hellos.tryAgain();
    this.#sendHellos();
  }

  /** Introduces this node to the node at an address (a "hello"), and adds that node to the list of known nodes. */
  async hello(address: HelloAddress, options?: { timeoutMs: number }): Promise<NodeInfo> {
    const info = await this.#parts.peers.hello(address, options);
    if (info.cluster !== "" && info.role !== ROLE.client) this.answeredCluster ??= info.cluster;
    this.#parts.directory.observeIndirectly(info);
    return info;
  }

  /** Refreshes the information about the known nodes and gets their peers. @param isAsked - selects the nodes; default: all. */
  async refresh(isAsked: (id: NodeId) => boolean = () => true): Promise<void> {
    const { directory } = this.#parts;
    const refresh = async ({ info, address }: KnownPeer): Promise<void> => {
      for (const other of await this.#peersOf(info.id)) {
        if (other.id === info.id) directory.observe(other, { host: address.host, named: other.ip !== "" });
        else directory.observeIndirectly(other);
      }
    };
    const asked = directory.all().filter(({ info }) => isAsked(info.id));
    await Promise.allSettled(asked.map(refresh));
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
    const isScanNeeded = !isFormed || this.#parts.member?.isLeader() || this.#unreachableMembers().length > 0;
    if (isScanNeeded) this.#scan?.start();
    else this.#scan?.stop();
    this.#sendHellos();
    void this.#askForUnreachable();
    this.#parts.directory.refresh();
    const { clock, pace } = this.#parts;
    const periodMs = Math.max(isFormed ? SEARCH_MS_FORMED : SEARCH_MS, pace?.searchMs() ?? 0);
    this.#timer = clock.setTimer(isFormed ? untilTick(clock, periodMs) : periodMs, () => this.#search());
  }

  /** A member that has moved may have reached only some of the others, and not the leader, which records its address. */
  async #askForUnreachable(): Promise<void> {
    const { member, directory, clock } = this.#parts;
    if (clock.nowMs() - this.#askedMs < ASK_MS || this.#unreachableMembers().length === 0) return;
    this.#askedMs = clock.nowMs();
    const ids = member!.members().map(({ id }) => id);
    const known = await replies(ids.filter((id) => directory.isUp(id)).map((id) => this.#peersOf(id)));
    if (this.#stopped) return;
    for (const info of known.flat()) {
      if (ids.includes(info.id) && !directory.isUp(info.id)) directory.observeIndirectly(info);
    }
  }

  async #peersOf(id: NodeId): Promise<NodeInfo[]> {
    return parseOrThrow(NodeInfosSchema, await this.#parts.peers.call(id, "peers", null), "peers");
  }

  #sendHellos(): void {
    this.#names.refresh((address) => this.#hasCluster() && this.#hellos.isSettled(address));
    this.#hellos.setAddresses(this.#wanted());
    const { pace } = this.#parts;
    if (pace !== undefined) this.#hellos.postpone(pace.isResting());
    this.#hellos.run();
  }

  #wanted(): HelloAddress[] {
    return [...this.#names.addresses(), ...this.#unreachableMembers(), ...(this.#parts.watched?.() ?? [])];
  }

  #unreachableMembers(): HelloAddress[] {
    const { directory, self, member } = this.#parts;
    return (member?.members() ?? [])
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
      hasCluster: this.#hasCluster,
      hello: (host, timeoutMs) => this.hello({ host, raftPort }, { timeoutMs }),
      isConnected: (host) =>
        directory.all().some(({ info, address }) => {
          return address.host === host && address.ports.raft === raftPort && directory.isUp(info.id);
        }),
    });
  }
}

import {
  type Clock,
  type Member,
  type NodeId,
  type NodeInfo,
  type ObservedAddress,
  type PeerAddress,
  type Ports,
  ROLE,
  type Transport,
} from "@dister/types";
import type { OtherClusters } from "./other-clusters.ts";
import { addressOf } from "./peer-address.ts";
import { PeerRoute } from "./peer-route.ts";

/** Time after which a disconnected non-member is forgotten, in milliseconds: wiped nodes return with other ids. */
const FORGET_MS = 600_000;

type Connections = Pick<Transport, "isUp" | "setPeer" | "removePeer">;

/** A node whose `NodeInfo` this node has received. */
export interface KnownPeer {
  /** The latest information about the node. `ip` is its configured address or, without one, the address in use. */
  readonly info: NodeInfo;
  /** Address of the current connection or connection attempt. */
  readonly address: PeerAddress;
  /** The configured address (`Ip`) of the node, empty for none. */
  readonly named: string;
}

interface Entry {
  /** Null for a member that is known only from the log so far. */
  info: NodeInfo | null;
  named: string;
  /** The ports that the node last reported. */
  ports: Ports;
  readonly route: PeerRoute;
  isMember: boolean;
  /** When the node was last connected, or reported by another node, in milliseconds. */
  seenMs: number;
  /** Address that the transport uses. */
  address: PeerAddress;
}

/**
 * All known nodes of the group, members or not. A node is identified by its id; it can have several addresses, and they can
 * change. The directory uses the last address that worked, and never moves a working connection, because a node may connect from
 * one address and be reachable only at another.
 */
export class PeerDirectory {
  readonly #self: NodeId;
  readonly #others: Pick<OtherClusters, "take">;
  readonly #transport: Connections;
  readonly #clock: Clock;
  readonly #entries = new Map<NodeId, Entry>();

  constructor(parts: { self: NodeId; transport: Connections; others: Pick<OtherClusters, "take">; clock: Clock }) {
    this.#self = parts.self;
    this.#others = parts.others;
    this.#transport = parts.transport;
    this.#clock = parts.clock;
  }

  /**
   * Records the information that another node has sent about itself. The node's address is stored as the one that it has
   * configured or, if it has configured none, as the remote address of its connection.
   * @param sighting - the remote address of the connection. If it is omitted, `info.ip` counts as a configured address.
   */
  observe(info: NodeInfo, sighting: ObservedAddress = { host: info.ip, named: info.ip !== "" }): void {
    if (info.id === this.#self || isClient(info)) return;
    const named = sighting.named ? info.ip : "";
    const best = named === "" ? sighting.host : named;
    if (this.#others.take({ ...info, ip: best })) return this.forget(info.id);
    if (best === "") return;
    const entry = this.#entry(info.id, { host: best, ports: info.ports });
    entry.info = { ...info, ip: best };
    entry.named = named;
    // The node itself reports its current ports.
    entry.ports = info.ports;
    entry.route.prefer(best, { isUp: this.#transport.isUp(info.id), nowMs: this.#clock.nowMs() });
    if (sighting.host !== "") entry.route.offer(sighting.host);
    this.#connect(info.id, entry);
  }

  /**
   * Records information from another node. It can be outdated, so it only adds an address to try and replaces no
   * information from the node itself.
   */
  observeIndirectly(info: NodeInfo): void {
    if (this.#others.take(info)) return this.forget(info.id);
    if (info.id === this.#self || info.ip === "" || isClient(info)) return;
    const entry = this.#entry(info.id, addressOf(info));
    entry.info ??= info;
    entry.route.offer(info.ip);
    this.#connect(info.id, entry);
  }

  /** Records the address that the log contains for a member. Information from the node itself takes precedence. */
  addMember({ id, address }: Member): void {
    if (id === this.#self) return;
    const entry = this.#entry(id, address);
    if (entry.info === null) entry.ports = address.ports;
    entry.isMember = true;
    entry.route.offer(address.host);
    this.#connect(id, entry);
  }

  /**
   * Tries the next address of each disconnected node when its time has come, and forgets nodes that have been gone for
   * too long.
   */
  refresh(): void {
    const nowMs = this.#clock.nowMs();
    for (const [id, entry] of this.#entries) {
      const isUp = this.#transport.isUp(id);
      if (isUp) entry.seenMs = nowMs;
      if (!entry.isMember && nowMs - entry.seenMs > FORGET_MS) {
        this.forget(id);
        continue;
      }
      entry.route.update({ isUp, nowMs });
      this.#connect(id, entry);
    }
  }

  isUp(id: NodeId): boolean {
    return this.#transport.isUp(id);
  }

  /** Remote host of the connection to a node; empty if it is not connected. */
  connectedHost(id: NodeId): string {
    return this.isUp(id) ? (this.get(id)?.address.host ?? "") : "";
  }

  get(id: NodeId): KnownPeer | undefined {
    const entry = this.#entries.get(id);
    return entry === undefined ? undefined : known(entry);
  }

  all(): KnownPeer[] {
    return [...this.#entries.values()].flatMap((entry) => known(entry) ?? []);
  }

  forget(id: NodeId): void {
    this.#entries.delete(id);
    this.#transport.removePeer(id);
  }

  /** Returns the connected servers that do not belong to any cluster yet. */
  freeServers(): KnownPeer[] {
    return this.all().filter(
      ({ info }) => info.cluster === "" && info.role === ROLE.server && this.#transport.isUp(info.id),
    );
  }

  /** Connected nodes that belong to a cluster. */
  formed(): KnownPeer[] {
    return this.all().filter(({ info }) => info.cluster !== "" && this.#transport.isUp(info.id));
  }

  #entry(id: NodeId, address: PeerAddress): Entry {
    const { host, ports } = address;
    const nowMs = this.#clock.nowMs();
    const entry = this.#entries.get(id);
    if (entry !== undefined) {
      entry.seenMs = nowMs;
      return entry;
    }
    const route = new PeerRoute(host, nowMs);
    const made = { info: null, named: "", ports, route, isMember: false, seenMs: nowMs, address };
    this.#entries.set(id, made);
    return made;
  }

  /**
   * Connects to a known node, even if that node is not a member. Nodes must call each other before they can create or join a
   * cluster.
   */
  #connect(id: NodeId, entry: Entry): void {
    if (this.#transport.isUp(id)) return;
    entry.address = { host: entry.route.current, ports: entry.ports };
    this.#transport.setPeer(id, entry.address);
  }
}

function known({ info, address, named }: Entry): KnownPeer | undefined {
  if (info === null) return undefined;
  const ip = named === "" ? address.host : named;
  return { info: ip === info.ip ? info : { ...info, ip }, address, named };
}

/** True for a client node. Client nodes only make calls, so other nodes neither connect to them nor report them. */
function isClient({ role }: NodeInfo): boolean {
  return role === ROLE.client;
}

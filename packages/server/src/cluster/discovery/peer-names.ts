import { isIP } from "node:net";
import { type Clock, LIMITS, type Logger } from "@dister/types";
import type { HostNetwork } from "./host-network.ts";
import { addressKey, type HelloAddress } from "./peer-address.ts";

/** Shortest and longest time between two lookups of a name, in milliseconds. The shortest applies at first and after a change. */
const LOOKUP_MS_MIN = 1_000;
const LOOKUP_MS_MAX = 30_000;

interface Peer {
  readonly configured: HelloAddress;
  /** The addresses from the last successful lookup. If the peer is configured as an IP address, only that address. */
  hosts: readonly string[];
  isName: boolean;
  nextMs: number;
  waitMs: number;
  underWay: boolean;
  /** True once the first lookup has succeeded or failed. */
  lookedUp: boolean;
  /** True if the current series of failures has been logged. */
  isFailureLogged: boolean;
}

/**
 * The addresses of the configured peers. Names are resolved repeatedly, less often while nothing changes, to follow DNS
 * changes. If a lookup fails, the last addresses remain.
 */
export class PeerNames {
  readonly #peers: Peer[];
  readonly #network: Pick<HostNetwork, "lookup">;
  readonly #clock: Clock;
  readonly #logger: Logger;

  constructor(
    parts: { network: Pick<HostNetwork, "lookup">; clock: Clock; logger: Logger },
    configured: readonly HelloAddress[],
  ) {
    this.#network = parts.network;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
    this.#peers = configured.map((peer) => {
      const isName = isIP(peer.host) === 0;
      const hosts = isName ? [] : [peer.host];
      const times = { nextMs: 0, waitMs: LOOKUP_MS_MIN, underWay: false };
      return { configured: peer, hosts, isName, ...times, lookedUp: !isName, isFailureLogged: false };
    });
  }

  /** True after the first lookup of every name. */
  get lookedUp(): boolean {
    return this.#peers.every((peer) => peer.lookedUp);
  }

  /** Makes the names without addresses count as never looked up, so that they are looked up again at once. */
  tryAgain(): void {
    for (const peer of this.#peers) {
      if (peer.hosts.length > 0) continue;
      peer.lookedUp = false;
      peer.nextMs = 0;
    }
  }

  addresses(): HelloAddress[] {
    const all = new Map<string, HelloAddress>();
    for (const { hosts, configured } of this.#peers) {
      const { raftPort } = configured;
      for (const host of hosts) all.set(addressKey({ host, raftPort }), { host, raftPort });
    }
    return [...all.values()];
  }

  /**
   * Returns the configured peers that do not answer. A name must answer at all its IPv4 addresses or at all its IPv6 addresses,
   * because it can stand for several servers, which may listen on only one kind.
   */
  silent(hasAnswered: (address: HelloAddress) => boolean): string[] {
    const answers = ({ hosts, configured }: Peer): boolean =>
      [...Map.groupBy(hosts, (host) => isIP(host)).values()].some((family) =>
        family.every((host) => hasAnswered({ ...configured, host })),
      );
    return this.#peers.filter((peer) => !answers(peer)).map(({ configured }) => addressKey(configured));
  }

  /** Starts the lookups that are due. A name is skipped if `isSettled` is true for all its addresses. */
  refresh(isSettled: (address: HelloAddress) => boolean): void {
    const nowMs = this.#clock.nowMs();
    for (const peer of this.#peers) {
      if (!peer.isName || peer.underWay || peer.nextMs > nowMs) continue;
      const { raftPort } = peer.configured;
      if (peer.hosts.length > 0 && peer.hosts.every((host) => isSettled({ host, raftPort }))) continue;
      void this.#lookup(peer);
    }
  }

  async #lookup(peer: Peer): Promise<void> {
    peer.underWay = true;
    const { host } = peer.configured;
    try {
      const found = [...new Set(await this.#network.lookup(host))].slice(0, LIMITS.membersMax).sort();
      if (found.length === 0) throw new Error("no address");
      const isChanged = found.join(" ") !== peer.hosts.join(" ");
      peer.waitMs = isChanged ? LOOKUP_MS_MIN : Math.min(2 * peer.waitMs, LOOKUP_MS_MAX);
      peer.hosts = found;
      peer.isFailureLogged = false;
    } catch (error) {
      peer.waitMs = Math.min(2 * peer.waitMs, LOOKUP_MS_MAX);
      const fields = { name: host, reason: (error as Error).message };
      if (!peer.isFailureLogged) this.#logger.warn("cannot resolve a name in Peers, retrying", fields);
      peer.isFailureLogged = true;
    } finally {
      peer.underWay = false;
      peer.lookedUp = true;
      peer.nextMs = this.#clock.nowMs() + peer.waitMs;
    }
  }
}

import type { Clock, Logger, Timer } from "@dister/types";
import type { HostNetwork } from "./host-network.ts";
import { type ScanNetwork, scanNetworks, scanTargets } from "./scan-targets.ts";

/** Milliseconds between two addresses in a fast round: a /24 takes five seconds. */
const FAST_EVERY_MS = 20;
const SLOW_EVERY_MS = 200;
/** The shortest and the longest rest between two rounds, in milliseconds. */
const REST_MS_MIN = 1_000;
const REST_MS_MAX = 60_000;
/** Milliseconds between two looks for a new network of this machine, while the scan rests. */
const LOOK_MS = 1_000;
/** Time limit for an answer; in the local network, it takes less than a millisecond. */
const ANSWER_MS = 1_000;
/** Maximum number of concurrent attempts. */
const UNDER_WAY_MAX = 64;
/** Maximum number of networks that are scanned. If a machine has more, they usually belong to containers. */
const NETWORKS_MAX = 16;

export interface LanScanParts {
  readonly network: Pick<HostNetwork, "interfaces">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Introduces this node to the node at `host`. Rejects if no node with the same group (the configured cluster name) answers. */
  readonly hello: (host: string, timeoutMs: number) => Promise<unknown>;
  readonly hasCluster: () => boolean;
  /** True if the node at the address is connected. */
  readonly isConnected: (host: string) => boolean;
}

interface Round {
  readonly networks: readonly ScanNetwork[];
  readonly targets: Iterator<string>;
  /** True if its networks have never been scanned. */
  readonly isFirst: boolean;
}

/**
 * Scans the local networks for nodes of the group. Each address gets one connection attempt per round. A network gets one fast
 * round as soon as this machine has an address in it. While the node has no cluster, all rounds are fast, and the rest between them
 * doubles from a second to a minute. Otherwise, they are slow, and a minute apart.
 *
 * The scan is *stopped*, *in a round* (`#round` is set), or *resting*. A stop and a new start continue the round or the rest, so
 * they never make the scan faster.
 */
export class LanScan {
  readonly #parts: LanScanParts;
  #timer: Timer | null = null;
  #stopped = true;
  #underWay = 0;
  /** The list of networks that was last logged, so that it is logged again only when it changes. */
  #loggedNetworks: string | undefined;
  /** The names of the networks whose first round has ended. */
  readonly #scanned = new Set<string>();
  #round: Round | null = null;
  #restUntilMs = 0;
  #restMs = REST_MS_MIN;

  constructor(parts: LanScanParts) {
    this.#parts = parts;
  }

  /** Starts or resumes the scan. */
  start(): void {
    if (!this.#stopped) return;
    this.#stopped = false;
    this.#timer = this.#parts.clock.setTimer(0, () => this.#next());
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** `done` once every address has been tried in each network that the machine has right now. */
  get progress(): "no network" | "scanning" | "done" {
    const networks = this.#networks();
    if (networks.length === 0) return "no network";
    return networks.every(({ name }) => this.#scanned.has(name)) ? "done" : "scanning";
  }

  #next(): void {
    if (this.#stopped) return;
    this.#round ??= this.#dueRound();
    const round = this.#round;
    if (round !== null && this.#underWay < UNDER_WAY_MAX) {
      const host = this.#nextHost(round.targets);
      if (host !== undefined) this.#ask(host);
      else if (this.#underWay === 0) this.#endRound(round);
    }
    const everyMs = round?.isFirst || !this.#parts.hasCluster() ? FAST_EVERY_MS : SLOW_EVERY_MS;
    this.#timer = this.#parts.clock.setTimer(round === null ? LOOK_MS : everyMs, () => this.#next());
  }

  #dueRound(): Round | null {
    const { network, clock } = this.#parts;
    const all = this.#networks();
    const unscanned = all.filter(({ name }) => !this.#scanned.has(name));
    const isFirst = unscanned.length > 0;
    if (!isFirst && (all.length === 0 || clock.nowMs() < this.#restUntilMs)) return null;
    const networks = isFirst ? unscanned : all;
    return { networks, targets: scanTargets(networks, network.interfaces()), isFirst };
  }

  #endRound({ networks }: Round): void {
    for (const { name } of networks) this.#scanned.add(name);
    this.#round = null;
    const { clock, hasCluster } = this.#parts;
    this.#restUntilMs = clock.nowMs() + (hasCluster() ? REST_MS_MAX : this.#restMs);
    this.#restMs = Math.min(2 * this.#restMs, REST_MS_MAX);
  }

  #networks(): ScanNetwork[] {
    const networks = scanNetworks(this.#parts.network.interfaces());
    this.#logNetworks(networks);
    return networks.slice(0, NETWORKS_MAX);
  }

  #logNetworks(networks: readonly ScanNetwork[]): void {
    const names = networks.map(({ name }) => name);
    const list = names.join(", ");
    if (list === this.#loggedNetworks) return;
    this.#loggedNetworks = list;
    const { logger } = this.#parts;
    const fields = { networks: names.slice(0, NETWORKS_MAX).join(", ") };
    if (list === "") logger.warn("no private IPv4 network to scan: list other nodes in Peers");
    else logger.info("scanning the local network", fields);
    if (names.length > NETWORKS_MAX) {
      const count = { found: names.length, allowed: NETWORKS_MAX };
      logger.warn("too many networks to scan, skipping some: list nodes there in Peers", count);
    }
  }

  #nextHost(targets: Iterator<string>): string | undefined {
    for (;;) {
      const { value, done } = targets.next();
      if (done === true) return undefined;
      if (!this.#parts.isConnected(value)) return value;
    }
  }

  #ask(host: string): void {
    this.#underWay++;
    this.#parts
      .hello(host, ANSWER_MS)
      // Usually there is no node of the group at the address.
      .catch(() => undefined)
      .finally(() => {
        this.#underWay--;
      });
  }
}

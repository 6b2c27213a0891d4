import type { Clock, Logger, Timer } from "@dister/types";
import type { HostNetwork } from "./host-network.ts";
import { type ScanNetwork, scanNetworks, scanTargets } from "./scan-targets.ts";

/** Milliseconds between two addresses in the first round: a /24 takes five seconds. */
const FIRST_EVERY_MS = 20;
/** Milliseconds between two addresses in later rounds. */
const LATER_EVERY_MS = 200;
const ROUND_REST_MS = 60_000;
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
  /** True if the node at the address is connected. */
  readonly isConnected: (host: string) => boolean;
}

/**
 * Scans the local networks for nodes of the group: the first round fast, later ones slowly, until it is stopped. Each
 * address gets one connection attempt per round.
 */
export class LanScan {
  readonly #parts: LanScanParts;
  #timer: Timer | null = null;
  #stopped = true;
  #finishedOnce = false;
  #underWay = 0;
  /** The list of networks that was last logged, so that it is logged again only when it changes. */
  #loggedNetworks: string | undefined;
  #targets: Iterator<string> | null = null;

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

  /** True once the scan has tried every address of the local networks at least once. */
  get finishedOnce(): boolean {
    return this.#finishedOnce;
  }

  #next(): void {
    if (this.#stopped) return;
    this.#targets ??= this.#round();
    let restMs = this.#finishedOnce ? LATER_EVERY_MS : FIRST_EVERY_MS;
    if (this.#underWay < UNDER_WAY_MAX) {
      const host = this.#nextHost(this.#targets);
      if (host !== undefined) this.#ask(host);
      else if (this.#underWay === 0) {
        this.#finishedOnce = true;
        this.#targets = null;
        restMs = ROUND_REST_MS;
      }
    }
    this.#timer = this.#parts.clock.setTimer(restMs, () => this.#next());
  }

  #round(): Iterator<string> {
    const interfaces = this.#parts.network.interfaces();
    const networks = scanNetworks(interfaces);
    this.#logNetworks(networks);
    return scanTargets(networks.slice(0, NETWORKS_MAX), interfaces);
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

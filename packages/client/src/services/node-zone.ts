import { ANY_ZONE } from "@dister/types/internal";
import type { ConnectionState } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";

/** Time limit for one question to the node, in milliseconds. The first requests to a service with zones wait for its reply. */
const ASK_MS = 2_000;
/** Milliseconds after which the node is asked again. It can get another zone without a restart, from its service files. */
const REFRESH_MS = 30_000;

/**
 * Follows the zone that the node of this machine prefers. The node is asked after each new connection, because it may have been
 * restarted, and at intervals. Nothing is asked until an instance with a zone is seen.
 *
 * A node on another machine names no zone, and neither does a node of 0.6.0. Only the node that has named the zone can withdraw
 * it, so the zone remains while that node is down.
 */
export class NodeZone {
  /** Functions that are called after each change of the zone. */
  readonly observers = new Set<() => void>();
  readonly #core: Core;
  #known: { readonly zone: string; readonly url: string } | undefined;
  #isFollowing = false;
  #askedMs: number | undefined;
  #firstReply: Promise<void> | undefined;

  constructor(core: Core) {
    this.#core = core;
  }

  /** Present while the first question is open. Never rejects. */
  get firstReply(): Promise<void> | undefined {
    return this.#firstReply;
  }

  /** Returns the zone to prefer. @param named - the option `zone` of a call. */
  resolve(named: string | undefined): string | undefined {
    return named === ANY_ZONE ? undefined : (named ?? this.#known?.zone);
  }

  /** Starts to follow the node. Further calls do nothing. */
  follow(): void {
    if (this.#isFollowing) return;
    const { caller } = this.#core;
    this.#isFollowing = true;
    caller.stateListeners.add((state) => this.#askIfConnected(state));
    // A process that starts in an outage has its instances from a node to which it does not count as connected.
    this.#askOwnNode();
  }

  /** Asks the node again, if the last question is old. */
  refresh(): void {
    const { platform, caller } = this.#core;
    if (this.#askedMs !== undefined && platform.clock.nowMs() - this.#askedMs >= REFRESH_MS)
      this.#askIfConnected(caller.state);
  }

  #askIfConnected({ status }: ConnectionState): void {
    if (status === "connected") this.#askOwnNode();
  }

  #askOwnNode(): void {
    if (this.#core.caller.isFallingBack) return;
    const isFirst = this.#askedMs === undefined;
    this.#askedMs = this.#core.platform.clock.nowMs();
    const asking = this.#ask();
    if (!isFirst) return;
    this.#firstReply = asking.then(() => {
      this.#firstReply = undefined;
    });
  }

  async #ask(): Promise<void> {
    const { caller } = this.#core;
    const { url, status } = caller.state;
    const input = { retries: 0, isBackground: true, isAside: status !== "connected" };
    // A node that fails to answer counts as disconnected, so the next connection asks again.
    const reply = await caller.call("node.live", input, { timeoutMs: ASK_MS }).catch(() => undefined);
    if (reply === undefined) return;
    const zone = reply.preferredZone;
    if (zone === undefined && url !== this.#known?.url) return;
    const isChanged = zone !== this.#known?.zone;
    this.#known = zone === undefined ? undefined : { zone, url };
    if (isChanged) for (const observer of this.observers) observer();
  }
}

import { sleep } from "@dister/model";
import type { Clock, Logger, LogId, NodeId } from "@dister/types";
import { HEARTBEAT_SILENT_MS_MAX, type HeartbeatReply } from "../peers/client-messages.ts";
import type { Servers } from "./servers.ts";

const RETRY_MS = 50;

export interface HeartbeatParts {
  readonly servers: Pick<Servers, "stopped" | "ranked" | "call" | "avoid">;
  /** Spreads the client nodes over the servers. */
  readonly self: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when a server is followed, when it no longer is, and after a late heartbeat. */
  readonly onFollowing: () => void;
  /** Called when tokens or roles have changed. */
  readonly onRules: () => void;
  /** True if the cluster counts as having tokens, also before a server has answered. */
  readonly requiresTokens?: boolean | undefined;
}

/**
 * Follows one server with a call that it answers once a second, while its state is current. The cache has its watches at the same
 * server, so a watch without events is as recent as the last heartbeat.
 */
export class Heartbeat {
  readonly #parts: HeartbeatParts;
  #following: NodeId | null = null;
  #last: HeartbeatReply | undefined;
  #firstLogId: LogId = 0;
  /** Start of the last successful call: its answer may have been delayed for any time. */
  #sentMs = Number.NEGATIVE_INFINITY;

  constructor(parts: HeartbeatParts) {
    this.#parts = parts;
  }

  /** Runs until the servers are stopped. */
  start(): void {
    void this.#run();
  }

  /** For a change to another cluster. */
  reset(): void {
    this.#lose("the cluster was replaced");
    this.#last = undefined;
  }

  /** Id of the followed server, null for none. */
  get following(): NodeId | null {
    return this.#following;
  }

  /** Leader according to the followed server, null for none. */
  get leader(): NodeId | null {
    return this.#following === null ? null : this.#last!.leader;
  }

  /** False for a node that the last heartbeat did not list. A removed server can still accept connections. */
  isMember(id: NodeId): boolean {
    return this.#last?.memberIds?.includes(id) ?? true;
  }

  /** Changes with the tokens and roles; undefined while no server is followed. */
  get rulesLogId(): LogId | undefined {
    return this.#following === null ? undefined : this.#last!.rulesLogId;
  }

  get hasTokens(): boolean {
    return this.#parts.requiresTokens || (this.#last?.hasTokens ?? false);
  }

  /** What the followed server had applied at the last heartbeat. */
  get logId(): LogId {
    return this.#last?.logId ?? 0;
  }

  /** A watch before this log id can lack changes from a time without a server, or can have lost its rights. */
  get minLogId(): LogId {
    return Math.max(this.#firstLogId, this.#last?.rulesLogId ?? 0);
  }

  /** When the state of the followed server was last confirmed, by the clock of this node. */
  get confirmedMs(): number {
    return this.#last === undefined ? Number.NEGATIVE_INFINITY : this.#sentMs + this.#last.confirmedMs;
  }

  /** Milliseconds since then; null before the first heartbeat. */
  get ageMs(): number | null {
    return this.#last === undefined ? null : Math.max(0, Math.round(this.#parts.clock.nowMs() - this.confirmedMs));
  }

  /** False after a pause of this process, too: drains may have stopped waiting for it. */
  get isFresh(): boolean {
    return this.#following !== null && this.#parts.clock.nowMs() - this.#sentMs <= HEARTBEAT_SILENT_MS_MAX;
  }

  async #run(): Promise<void> {
    const { servers, clock } = this.#parts;
    while (!servers.stopped) {
      const server = this.#following ?? servers.ranked(this.#parts.self)[0];
      try {
        if (server !== undefined) await this.#beat(server);
      } catch (error) {
        servers.avoid(server!);
        if (!servers.stopped) this.#lose((error as Error).message);
      }
      if (this.#following === null) await sleep(clock, RETRY_MS);
    }
  }

  async #beat(server: NodeId): Promise<void> {
    const { servers, clock, logger, onFollowing, onRules } = this.#parts;
    const sentMs = clock.nowMs();
    const reply = await servers.call(server, "client.heartbeat", { waits: this.isFresh });
    const [wasFresh, rulesLogId] = [this.isFresh, this.#last?.rulesLogId];
    if (this.#following === null) logger.info("following a server", { server, logId: reply.logId });
    this.#following = server;
    this.#last = reply;
    this.#sentMs = sentMs;
    if (!wasFresh) {
      this.#firstLogId = reply.logId;
      onFollowing();
    }
    if (reply.rulesLogId !== rulesLogId) onRules();
  }

  #lose(reason: string): void {
    if (this.#following === null) return;
    this.#parts.logger.warn("following no server", { reason });
    this.#following = null;
    this.#parts.onFollowing();
  }
}

import { redactNode } from "@dister/model";
import {
  type Clock,
  LIMITS,
  type LogId,
  type NodeId,
  type NodeInfo,
  type ServiceChange,
  type StateReader,
} from "@dister/types";
import {
  FOLLOW_SILENT_MS_MAX,
  FOLLOW_WAIT_MS,
  type FollowReply,
  type ServiceUpdate,
} from "../../peers/client-messages.ts";

/** Approximate maximum of changes in one reply: an entry is never split. */
const CHANGES_MAX = 1_000;
/** Size of the changes of services after which a reply ends. */
const SERVICE_BYTES = 1024 * 1024;

/** A client node that follows the changes of this server. */
export interface ConnectedClient {
  readonly id: NodeId;
  readonly name: string;
  readonly ip: string;
  readonly version: string;
  /** It has received all changes up to this log id: a poll for later changes confirms that. */
  readonly logId: LogId;
}

/** Sends changes to client nodes by long polling. */
export class ChangeStream {
  readonly #state: Pick<StateReader, "changesSince">;
  readonly #clock: Clock;
  /** By connection, because a client node can claim the id of another one. */
  readonly #followers = new Map<AbortSignal, { readonly client: ConnectedClient; readonly seenMs: number }>();
  /** Callbacks that end the waits of followers for a change. */
  readonly #changeWaits = new Set<() => void>();

  constructor(parts: { state: Pick<StateReader, "changesSince" | "onChange" | "onReset">; clock: Clock }) {
    this.#state = parts.state;
    this.#clock = parts.clock;
    parts.state.onChange(() => this.wake());
    parts.state.onReset(() => this.wake());
  }

  /** Current followers, sorted by id. */
  get following(): ConnectedClient[] {
    this.#removeGone();
    return [...this.#followers.values()].map(({ client }) => client).sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** @param leader - throws if the state of this server is stale, because it may then have missed changes. */
  async follow(
    from: NodeInfo & { readonly closed: AbortSignal },
    after: LogId,
    leader: () => NodeId,
  ): Promise<FollowReply> {
    leader();
    const { id, name, ip, version, closed } = from;
    if (!this.#followers.has(closed)) this.#removeGone(from);
    this.#followers.set(closed, { client: { id, name, ip, version, logId: after }, seenMs: this.#clock.nowMs() });
    if (!this.#hasChanges(after)) await this.#nextChange();
    const by = leader();
    return this.#changesAfter(after, by);
  }

  /** Answers all waiting polls with the current changes. */
  wake(): void {
    for (const end of this.#changeWaits) end();
  }

  /** Removes silent followers, and the closed connection of one that has a new connection. */
  #removeGone(reconnected?: NodeInfo): void {
    const nowMs = this.#clock.nowMs();
    for (const [closed, { client, seenMs }] of this.#followers) {
      const isReplaced = closed.aborted && client.id === reconnected?.id && client.ip === reconnected.ip;
      if (isReplaced || nowMs - seenMs > FOLLOW_SILENT_MS_MAX) this.#followers.delete(closed);
    }
  }

  #hasChanges(after: LogId): boolean {
    const changes = this.#state.changesSince(after, 1);
    return changes.compacted || changes.throughLogId > after;
  }

  /** Resolves at the next change, or after the longest wait of a poll. */
  #nextChange(): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.#changeWaits.delete(end);
        resolve();
      };
      const timer = this.#clock.setTimer(FOLLOW_WAIT_MS, end);
      this.#changeWaits.add(end);
    });
  }

  #changesAfter(after: LogId, leader: NodeId): FollowReply {
    const changes = this.#state.changesSince(after, CHANGES_MAX);
    if (changes.compacted) return { compacted: true };
    const keys = new Map<string, LogId>();
    const services: ServiceUpdate[] = [];
    let [throughLogId, bytes] = [after, 0];
    for (const event of changes.events) {
      const isNextEntry = event.logId > throughLogId;
      if (isNextEntry && bytes >= SERVICE_BYTES)
        return { compacted: false, keys: [...keys], services, throughLogId, leader };
      throughLogId = event.logId;
      if (event.type === "kv") keys.set(event.key, event.logId);
      if (event.type !== "service") continue;
      services.push(updateOf(event));
      bytes += Buffer.byteLength(JSON.stringify(services.at(-1)));
      // An entry cannot be split, but the client can load the services in parts.
      if (bytes > LIMITS.frameBytesMax / 2) return { compacted: true };
    }
    return { compacted: false, keys: [...keys], services, throughLogId: changes.throughLogId, leader };
  }
}

function updateOf({ logId, name, service, instances }: ServiceChange): ServiceUpdate {
  const changed = instances.map(({ id, instance }) => ({ id, instance: instance && redactNode(instance) }));
  return { logId, name, service, instances: changed };
}

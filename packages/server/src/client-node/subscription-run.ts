import type { Clock, LogId, NodeId } from "@dister/types";
import { parseNodeJson } from "../peers/node-json.ts";
import {
  type Item,
  type ItemName,
  SUBSCRIPTION_REPLY_MS,
  SUBSCRIPTION_WAIT_MS,
  type SubscriptionCall,
  type SubscriptionReply,
  type Target,
  targetsOf,
} from "../peers/subscription-messages.ts";
import type { Servers } from "./servers.ts";

/** All that a server has sent up to a log id. */
export interface Update {
  readonly logId: LogId;
  /** For each item, what the replies have said about it, oldest first. */
  readonly items: ReadonlyMap<ItemName, readonly Item[]>;
  /** The targets that are complete from this update on. */
  readonly loaded: ReadonlySet<Target>;
}

export interface RunOptions {
  readonly servers: Pick<Servers, "call">;
  readonly clock: Pick<Clock, "nowMs">;
  readonly server: NodeId;
  readonly id: number;
  /** The log id at which the node has the targets in `open.held`. */
  readonly logId: LogId;
  readonly open: NonNullable<SubscriptionCall["open"]>;
  /** True if the copy has a target completely. */
  readonly isLoaded: (target: Target) => boolean;
  readonly onUpdate: (update: Update) => void;
  readonly onRefused: (target: Target, reason: string) => void;
  readonly onFailed: (error: unknown) => void;
}

/** A reply, with what its call has asked. */
interface Received extends SubscriptionReply {
  readonly isAsked: boolean;
  readonly added: readonly Target[];
  /** When the server made the reply, as far as the node knows: when it asked, or when its wait ended. */
  readonly madeMs: number;
}

/**
 * The calls of one subscription at one server. One call waits for changes. Beside it, at most one *asks*: it changes the set, or
 * catches up, and is answered at once. The first call is of that kind.
 *
 * Replies are collected until one has a log id, and are then passed on together. So the copy is always the state at one log id, from
 * which another run can continue. After an update that needs several replies, the run only asks, until one fits into a single reply.
 * The first failure of any call ends the run.
 *
 * Only the items of targets that the server has confirmed are collected. Any other item stems from a removed target, so the server
 * may send neither its rest nor its deletion.
 */
export class SubscriptionRun {
  readonly server: NodeId;
  /** True from the first update. */
  isLive = false;
  /** While updates need several replies: the time since which changes may be missing. */
  behindSinceMs: number | undefined;
  readonly #options: RunOptions;
  /** The changes of the set that the server has not been told. */
  readonly #added = new Set<Target>();
  readonly #removed = new Set<Target>();
  /** The replies that have overtaken an earlier one, by their numbers. */
  readonly #early = new Map<number, Received>();
  #collected = { items: new Map<ItemName, Item[]>(), loaded: new Set<Target>() };
  /** Present between the replies of one update: when it began, and the targets that were added too late for it. */
  #unfinished: { readonly sinceMs: number; readonly added: Set<Target> } | undefined;
  #replyCount = 0;
  #logId: LogId;
  #wantedLogId: LogId = 0;
  #isAsking = false;
  #isWaiting = false;
  #isEnded = false;

  constructor(options: RunOptions) {
    this.#options = options;
    this.server = options.server;
    this.#logId = options.logId;
  }

  /** Adds targets, and makes the run reach a log id. */
  ask(targets: readonly Target[], minLogId: LogId): void {
    for (const target of targets) this.#added.add(target);
    this.#wantedLogId = Math.max(this.#wantedLogId, minLogId);
    this.#continue();
  }

  remove(target: Target): void {
    this.#added.delete(target);
    this.#removed.add(target);
    const { items, loaded } = this.#collected;
    loaded.delete(target);
    this.#unfinished?.added.delete(target);
    for (const item of items.keys()) if (!this.#isFollowed(item)) items.delete(item);
    this.#continue();
  }

  /** Ignores all further replies. The server keeps the subscription, so that drains still wait for the copy. */
  end(): void {
    this.#isEnded = true;
  }

  /** Ends the run. Resolves when the server knows that drains need not wait for it, or telling it has failed. */
  async close(): Promise<void> {
    const { servers, server, id } = this.#options;
    this.end();
    await servers.call(server, "client.unsubscribe", { id }).catch(() => undefined);
  }

  #continue(): void {
    if (this.#isEnded) return;
    const isOpen = this.#replyCount > 0;
    const hasBacklog = this.behindSinceMs !== undefined;
    const isBehind = hasBacklog || this.#logId < this.#wantedLogId;
    if (!this.#isAsking && (!isOpen || isBehind || this.#added.size + this.#removed.size > 0)) this.#ask(isOpen);
    if (!this.#isWaiting && isOpen && !hasBacklog) this.#wait();
  }

  #ask(isOpen: boolean): void {
    const ask = { remove: [...this.#removed], add: [...this.#added], minLogId: this.#wantedLogId };
    this.#removed.clear();
    this.#added.clear();
    this.#isAsking = true;
    void this.#call({ ask, ...(!isOpen && { open: this.#options.open }) });
  }

  #wait(): void {
    this.#isWaiting = true;
    void this.#call({});
  }

  async #call(call: Pick<SubscriptionCall, "ask" | "open">): Promise<void> {
    const { servers, clock, server, id, onFailed } = this.#options;
    const waitMs = call.ask === undefined ? SUBSCRIPTION_WAIT_MS : 0;
    const sentMs = clock.nowMs();
    let reply: SubscriptionReply;
    try {
      const body = Buffer.from(JSON.stringify({ id, logId: this.#logId, ...call } satisfies SubscriptionCall));
      const timing = { waitMs, timeoutMs: waitMs + SUBSCRIPTION_REPLY_MS };
      reply = parseNodeJson(await servers.call(server, "client.subscribe", body, timing)) as SubscriptionReply;
    } catch (error) {
      if (this.#isEnded) return;
      this.end();
      return onFailed(error);
    }
    const isAsked = call.ask !== undefined;
    if (!isAsked) this.#isWaiting = false;
    const madeMs = isAsked ? sentMs : clock.nowMs();
    this.#early.set(reply.number, { ...reply, added: call.ask?.add ?? [], isAsked, madeMs });
    while (!this.#isEnded && this.#early.has(this.#replyCount + 1)) this.#take(this.#early.get(++this.#replyCount)!);
    this.#continue();
  }

  #take({ number, logId, items, refused, added, isAsked, madeMs }: Received): void {
    const { onUpdate, onRefused } = this.#options;
    const collected = this.#collected;
    const unfinished = this.#unfinished;
    this.#early.delete(number);
    // A target that was removed meanwhile, and perhaps added again, waits for the next call.
    for (const target of added) if (!this.#removed.has(target)) (unfinished?.added ?? collected.loaded).add(target);
    for (const item of items) this.#collect(item);
    for (const [target, reason] of refused) onRefused(target, reason);
    if (logId === null) {
      this.#unfinished ??= { sinceMs: madeMs, added: new Set() };
      this.behindSinceMs ??= this.#unfinished.sinceMs;
    } else if (!this.#isEnded) {
      this.#logId = logId;
      this.#collected = { items: new Map(), loaded: unfinished?.added ?? new Set() };
      this.#unfinished = undefined;
      this.behindSinceMs = unfinished?.sinceMs;
      this.isLive = true;
      onUpdate({ logId, ...collected });
    }
    if (isAsked) this.#isAsking = false;
  }

  #collect(item: Item): void {
    const name: ItemName = `${item.type} ${item.name}`;
    const { items } = this.#collected;
    if (!this.#isFollowed(name)) return;
    if (item.type !== "service" || item.isWhole) items.set(name, [item]);
    else items.getOrInsertComputed(name, () => []).push(item);
  }

  #isFollowed(item: ItemName): boolean {
    return targetsOf(item).some((target) => this.#collected.loaded.has(target) || this.#options.isLoaded(target));
  }
}

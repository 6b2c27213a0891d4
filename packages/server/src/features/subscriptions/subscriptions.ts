import {
  type ChangeEvent,
  type Clock,
  DisterError,
  isDisterError,
  type NodeInfo,
  type Scheduler,
  type StateReader,
  type Timer,
} from "@dister/types";
import { ROUTES } from "@dister/types/internal";
import { parseOrThrow } from "@dister/types/internal/schemas";
import { sleep } from "@dister/types/internal/timers";
import type { Accounts } from "../../dispatch/accounts.ts";
import { compiled } from "../../dispatch/compiled.ts";
import { type AccessControl, RequestAuth } from "../../dispatch/request-auth.ts";
import type { Reads } from "../../gateway/reads.ts";
import { NODE_JSON, parseNodeJson } from "../../peers/node-json.ts";
import {
  type SubscriptionCall,
  SubscriptionCallSchema,
  type Target,
  targetsOf,
} from "../../peers/subscription-messages.ts";
import type { ListedTarget } from "../watches/subscribers.ts";
import { RecordTexts } from "./outgoing-update.ts";
import { ReplyBudget } from "./reply-budget.ts";
import { ended, ServedSubscription, type SubscriptionParts } from "./served-subscription.ts";
import { itemOf } from "./target-items.ts";

/** The interval at which waits end and forgotten subscriptions are removed, in milliseconds. */
const TICK_MS = 1_000;
/** How much is sent in one turn of the event loop. The writes to the sockets follow in that turn, and cost more than the replies. */
const TURN_REPLIES = 64;
const TURN_BYTES = 512 * 1024;
/** The pause after the budget of replies has run out, in milliseconds. */
const BUDGET_PAUSE_MS = 20;

interface SubscriptionsParts {
  readonly state: SubscriptionParts["state"] & Pick<StateReader, "onChange" | "onReset">;
  readonly reads: Pick<Reads, "ready" | "applied">;
  readonly control: AccessControl;
  readonly accounts: Accounts;
  readonly scheduler: Scheduler;
  readonly clock: Clock;
}

/** The connection of a client node. Its id is no safe key, because a client node can claim the id of another one. */
interface Connection {
  /** The name of its account in a cluster without tokens. */
  readonly name: string;
  readonly byId: Map<number, ServedSubscription>;
}

/** Serves the subscriptions of the client nodes that follow this server. A change takes time only for those that it concerns. */
export class Subscriptions {
  readonly #parts: SubscriptionsParts;
  readonly #shared: SubscriptionParts;
  readonly #connections = new WeakMap<AbortSignal, Connection>();
  /** Each subscription, with the function that takes it from its connection. */
  readonly #all = new Map<ServedSubscription, () => void>();
  /** The subscriptions whose waiting calls are to be answered. */
  readonly #due = new Set<ServedSubscription>();
  readonly #budget = new ReplyBudget();
  #isAnswering = false;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(parts: SubscriptionsParts) {
    this.#parts = parts;
    this.#shared = { ...parts, texts: new RecordTexts(), index: new Map(), onDue: (one) => this.#plan(one) };
    parts.state.onChange((event) => this.#changed(event));
    parts.state.onReset(() => this.#endAll(ended("the server has received a snapshot")));
  }

  /** Returns the subscriptions that have a key or a service, and for which drains still wait. */
  *of({ type, name }: ListedTarget): Generator<ServedSubscription> {
    const nowMs = this.#parts.clock.nowMs();
    for (const one of this.#having(targetsOf(`${type} ${name}`))) {
      if (one.openCount > 0 || nowMs < one.expiresAtMs) yield one;
    }
  }

  /**
   * Handles `client.subscribe`.
   * @throws DisterError `DISTER_ERR_BEHIND` if the subscription has ended, `DISTER_ERR_TOKEN`, `DISTER_ERR_ACCOUNT`, and as {@link Reads.ready}.
   */
  handle(bytes: Uint8Array, from: Pick<NodeInfo, "ip">, closed: AbortSignal): Promise<Uint8Array> {
    const call = parseOrThrow(compiled(SubscriptionCallSchema), parseNodeJson(bytes, NODE_JSON), "subscription");
    const { id, logId, ask } = call;
    return ask === undefined ? this.#find(id, closed).wait(logId) : this.#ask({ ...call, ask }, from, closed);
  }

  /** Handles `client.unsubscribe`. */
  close(id: number, closed: AbortSignal): void {
    const subscription = this.#connections.get(closed)?.byId.get(id);
    if (subscription !== undefined) this.#remove(subscription);
  }

  /** Fails all calls. The subscriptions stay listed, because their nodes have not reached another server yet. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#endAll(stopped());
  }

  async #ask(
    { id, open, logId, ask }: SubscriptionCall & Required<Pick<SubscriptionCall, "ask">>,
    from: Pick<NodeInfo, "ip">,
    closed: AbortSignal,
  ): Promise<Uint8Array> {
    const { reads, scheduler } = this.#parts;
    const auth = open && (await this.#identify(open.secret, from));
    // The first read of a name includes what any node has acknowledged.
    if (ask!.add.length > 0) await reads.ready("linearizable");
    await reads.applied(Math.max(logId, ask!.minLogId));
    // After the loss of a server, its client nodes all come here. Raft and the heartbeats must not wait for them.
    if (scheduler.isBusy) await scheduler.next(closed);
    if (auth !== undefined) this.#open({ id, open: open!, auth }, closed).resume(logId, open!);
    return this.#find(id, closed).ask(logId, ask!);
  }

  async #identify(secret: string | undefined, { ip: address }: Pick<NodeInfo, "ip">): Promise<RequestAuth> {
    const caller = { secret, address, channel: "peer" } as const;
    const auth = new RequestAuth(this.#parts.control, caller, ROUTES["watch.follow"].route);
    try {
      await auth.require([]);
      return auth;
    } catch (error) {
      if (isDisterError(error)) auth.end(error.code);
      throw error;
    }
  }

  #open(
    { id, open, auth }: { id: number; open: NonNullable<SubscriptionCall["open"]>; auth: RequestAuth },
    closed: AbortSignal,
  ): ServedSubscription {
    if (this.#isStopped || closed.aborted) throw stopped();
    const { address, secret } = auth.caller;
    const connection = this.#connections.getOrInsertComputed(closed, () => this.#connect(address, closed));
    const token = (this.#parts.control.authorizer.accountOf(secret) as string | undefined) ?? null;
    const key = JSON.stringify(["subscription", token, open.subscriber]);
    const owner = { key, name: open.name, token, address, auth, account: token ?? connection };
    this.close(id, closed);
    const subscription = new ServedSubscription(this.#shared, owner);
    connection.byId.set(id, subscription);
    this.#all.set(subscription, () => connection.byId.delete(id));
    this.#timer ??= this.#parts.clock.setTimer(TICK_MS, () => this.#tick());
    return subscription;
  }

  #connect(address: string, closed: AbortSignal): Connection {
    const connection: Connection = { name: `client node at ${address}`, byId: new Map() };
    closed.addEventListener("abort", () => {
      for (const one of connection.byId.values()) one.end(ended("its connection has closed"));
    });
    return connection;
  }

  #find(id: number, closed: AbortSignal): ServedSubscription {
    const subscription = this.#connections.get(closed)?.byId.get(id);
    if (subscription === undefined) throw ended("it had no calls");
    return subscription;
  }

  #changed(event: ChangeEvent): void {
    const item = this.#all.size === 0 ? undefined : itemOf(event);
    if (item === undefined) return;
    for (const subscription of this.#having(targetsOf(item))) subscription.changed(item, event);
  }

  /** Returns each subscription that has any of the targets, once. */
  #having(targets: readonly Target[]): Iterable<ServedSubscription> {
    const sets = targets.flatMap((target) => this.#shared.index.get(target) ?? []);
    return sets.length === 0 ? [] : sets.reduce((all, set) => all.union(set));
  }

  #plan(subscription: ServedSubscription): void {
    this.#due.add(subscription);
    if (!this.#isAnswering) void this.#answerDue();
  }

  async #answerDue(): Promise<void> {
    const { scheduler, clock } = this.#parts;
    this.#isAnswering = true;
    while (this.#due.size > 0 && !this.#isStopped) {
      await scheduler.next(this);
      const count = Math.min(TURN_REPLIES, this.#budget.available(clock.nowMs(), this.#all.size));
      if (count === 0) await sleep(clock, BUDGET_PAUSE_MS);
      let bytes = 0;
      for (const subscription of this.#due.values().take(count)) {
        this.#due.delete(subscription);
        this.#budget.spend();
        bytes += subscription.answer();
        if (bytes >= TURN_BYTES) break;
      }
    }
    this.#isAnswering = false;
  }

  #tick(): void {
    const { clock } = this.#parts;
    const nowMs = clock.nowMs();
    for (const subscription of this.#all.keys()) if (!subscription.tick(nowMs)) this.#remove(subscription);
    this.#timer = this.#all.size === 0 ? undefined : clock.setTimer(TICK_MS, () => this.#tick());
  }

  #remove(subscription: ServedSubscription): void {
    this.#all.get(subscription)!();
    this.#all.delete(subscription);
    subscription.remove();
  }

  #endAll(error: DisterError): void {
    for (const subscription of this.#all.keys()) subscription.end(error);
  }
}

function stopped(): DisterError {
  return new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
}

import { type ChangeEvent, type Clock, DisterError, isDisterError, LIMITS, type LogId } from "@dister/types";
import { type AccountKey, type Accounts, Holding } from "../../dispatch/accounts.ts";
import { STALLED_MS } from "../../dispatch/call-account.ts";
import type { LeaseOwners, Policy } from "../../dispatch/policy.ts";
import type { RequestAuth } from "../../dispatch/request-auth.ts";
import {
  type ItemName,
  parseName,
  SUBSCRIPTION_REPLY_MS,
  SUBSCRIPTION_WAIT_MS,
  type SubscriptionCall,
  type Target,
  targetsOf,
} from "../../peers/subscription-messages.ts";
import type { Subscriber } from "../watches/subscribers.ts";
import { type ItemState, OutgoingUpdate, type RecordTexts } from "./outgoing-update.ts";
import { addChangedSince, instancesOf, itemsOf, needOf, type TargetState } from "./target-items.ts";
import { UnsentItems } from "./unsent-items.ts";

/** Estimated memory of a subscription with its open call, and of one target without its text. */
export const SUBSCRIPTION_BYTES = 3 * 1024;
export const TARGET_BYTES = 128;
/** Estimated memory of an item that waits to be sent. */
const UNSENT_BYTES = 128;
/** A reply ends once its items have about this many characters. A heartbeat can then pass even on a slow network. */
const REPLY_CHARS = 64 * 1024;

export interface SubscriptionParts {
  readonly state: TargetState & ItemState & LeaseOwners;
  readonly accounts: Accounts;
  readonly clock: Pick<Clock, "nowMs">;
  readonly texts: RecordTexts;
  /** The subscriptions of each target. */
  readonly index: Map<Target, Set<ServedSubscription>>;
  /** Asks for a call of {@link ServedSubscription.answer} in a later turn of the event loop. */
  readonly onDue: (subscription: ServedSubscription) => void;
}

export interface SubscriptionOwner extends Pick<Subscriber, "key" | "name" | "token" | "address"> {
  readonly auth: RequestAuth;
  readonly account: AccountKey;
}

/**
 * One subscription of a client node, at its server. `#unsent` has every item of its targets that differs from what the updates so far
 * say. The rights of the token are checked before each reply.
 *
 * A subscription is *waiting* while a call waits for changes, *between calls* otherwise, and in the end *ended*. Drains wait for it
 * until it has had no waiting call for `LIMITS.subscriberAbsenceMsMax`, also after its end, because the node may be moving to
 * another server with its copy.
 */
export class ServedSubscription implements Subscriber {
  readonly key: string;
  readonly name: string;
  readonly token: string | null;
  readonly address: string;
  sentLogId: LogId = 0;
  acknowledged = { logId: 0, busy: "" };
  readonly #parts: SubscriptionParts;
  readonly #owner: SubscriptionOwner;
  readonly #holding: Holding;
  /** The memory of the items that the last reply has left unsent. Between the replies of an update, each change adds to it. */
  readonly #rest: Holding;
  readonly #targets = new Set<Target>();
  readonly #unsent: UnsentItems;
  /** Present between the replies of one update. */
  #update: OutgoingUpdate | undefined;
  #refused: [Target, string][] = [];
  /** The rights with which all targets were last checked. */
  #policy: Policy | undefined;
  #waiting: (PromiseWithResolvers<Uint8Array> & { readonly endMs: number }) | undefined;
  #ended: DisterError | undefined;
  #replyCount = 0;
  #repliedMs: number;

  /** @throws DisterError `DISTER_ERR_ACCOUNT`. */
  constructor(parts: SubscriptionParts, owner: SubscriptionOwner) {
    this.#parts = parts;
    this.#owner = owner;
    this.#unsent = new UnsentItems(parts.state);
    ({ key: this.key, name: this.name, token: this.token, address: this.address } = owner);
    this.#repliedMs = parts.clock.nowMs();
    this.#holding = new Holding(parts.accounts, () => this.end(ended("its account is full")));
    this.#rest = new Holding(parts.accounts, this.#holding.end);
    this.#holding.set("waitBytes", owner.account, SUBSCRIPTION_BYTES);
  }

  get openCount(): number {
    return this.#waiting === undefined ? 0 : 1;
  }

  get expiresAtMs(): number {
    return this.#repliedMs + LIMITS.subscriberAbsenceMsMax;
  }

  get wake(): (() => void) | undefined {
    return this.#waiting && (() => this.#parts.onDue(this));
  }

  /** Continues from the copy that the node has brought from another server. */
  resume(logId: LogId, { held, items }: NonNullable<SubscriptionCall["open"]>): void {
    const { state } = this.#parts;
    const present = [...new Set(held)].flatMap((target) => (this.#addTarget(target) ? itemsOf(target, state) : []));
    const copied = new Set([
      ...present.filter((item) => this.#targets.has(item as Target)),
      ...items.filter((item) => this.#has(item)),
    ]);
    // An item can join a target without a change of its own: a machine, when the machine above it is removed.
    for (const item of present) if (!copied.has(item)) this.#unsent.add(item);
    addChangedSince(logId, copied, state, this.#unsent);
  }

  /** Changes the set, and returns a reply at once. @throws DisterError if the subscription has ended. */
  ask(logId: LogId, { remove, add }: NonNullable<SubscriptionCall["ask"]>): Uint8Array {
    this.#acknowledge(logId);
    this.#removeTargets(remove);
    for (const target of new Set(add)) if (this.#addTarget(target)) this.#addItemsOf(target);
    return this.#reply();
  }

  /** Resolves with a reply when there is a change, when a drain needs a newer position, or after `SUBSCRIPTION_WAIT_MS`. */
  wait(logId: LogId): Promise<Uint8Array> {
    const { clock, onDue } = this.#parts;
    this.#acknowledge(logId);
    if (this.#waiting !== undefined) throw new DisterError("DISTER_ERR_BUSY", { what: "waiting calls", limit: 1 });
    // No change tells the node that its token has expired.
    const endMs = clock.nowMs() + Math.min(SUBSCRIPTION_WAIT_MS, this.#owner.auth.validMs());
    this.#waiting = { ...Promise.withResolvers<Uint8Array>(), endMs };
    if (this.#unsent.size > 0 || this.#update !== undefined) onDue(this);
    return this.#waiting.promise;
  }

  changed(item: ItemName, event: ChangeEvent): void {
    if (this.#ended !== undefined) return;
    this.#unsent.add(item, instancesOf(event));
    if (event.type === "machine" && event.machine === null) {
      // The machines below the name matter from now on.
      const target: Target = `node ${parseName(item).name}`;
      if (this.#targets.has(target)) this.#addItemsOf(target);
    }
    if (this.#update !== undefined) {
      this.#update.changed(item, event, this.#parts.texts);
      this.#accountForRest();
    }
    if (this.#waiting !== undefined) this.#parts.onDue(this);
  }

  /** Answers the waiting call, if there is one. @returns the size of the reply, in bytes. */
  answer(): number {
    const waiting = this.#waiting;
    if (waiting === undefined) return 0;
    try {
      const reply = this.#reply();
      this.#waiting = undefined;
      waiting.resolve(reply);
      return reply.length;
    } catch (error) {
      if (!isDisterError(error)) throw error;
      this.end(error);
      return 0;
    }
  }

  /** Ends a wait that is over. @returns false if the server no longer needs the subscription. */
  tick(nowMs: number): boolean {
    if (this.#waiting === undefined)
      return nowMs < (this.#ended === undefined ? this.#repliedMs + SUBSCRIPTION_REPLY_MS : this.expiresAtMs);
    if (nowMs >= this.#waiting.endMs) this.#parts.onDue(this);
    return true;
  }

  /** Fails the waiting call, and all later ones. */
  end(error: DisterError): void {
    this.#ended ??= error;
    this.#holding.release();
    this.#rest.release();
    this.#unsent.takeAll();
    this.#update = undefined;
    if (this.#waiting === undefined) return;
    this.#waiting.reject(error);
    this.#waiting = undefined;
    this.#repliedMs = this.#parts.clock.nowMs();
  }

  /** Ends the subscription, and takes it out of the index, so that no drain waits for it. */
  remove(): void {
    this.end(ended("it was closed"));
    this.#removeTargets([...this.#targets]);
  }

  #acknowledge(logId: LogId): void {
    if (this.#ended !== undefined) throw this.#ended;
    this.acknowledged.logId = Math.max(this.acknowledged.logId, logId);
  }

  #reply(): Uint8Array {
    const { state, texts, clock } = this.#parts;
    this.#checkRights();
    const update = this.#update ?? new OutgoingUpdate(this.#unsent, state);
    const items = update.take(texts, REPLY_CHARS).join();
    const logId = update.size === 0 ? update.logId : null;
    this.#update = logId === null ? update : undefined;
    this.#repliedMs = clock.nowMs();
    this.#accountForRest();
    if (this.#ended !== undefined) throw this.#ended;
    const refused = JSON.stringify(this.#refused);
    this.#refused = [];
    this.sentLogId = logId ?? this.sentLogId;
    return Buffer.from(`{"number":${++this.#replyCount},"logId":${logId},"refused":${refused},"items":[${items}]}`);
  }

  /** Ends the subscription if its account has no room for what is left to send. Only a reply counts as progress. */
  #accountForRest(): void {
    const { size = 0, replacedChars = 0 } = this.#update ?? {};
    const bytes = (size + this.#unsent.size) * UNSENT_BYTES + replacedChars;
    const yieldsInMs = this.#repliedMs + STALLED_MS - this.#parts.clock.nowMs();
    this.#rest.setOrEnd("replyBytes", this.#owner.account, bytes, yieldsInMs);
  }

  #addItemsOf(target: Target): void {
    for (const item of itemsOf(target, this.#parts.state)) this.#unsent.add(item);
  }

  /** Drops the targets that the token may no longer read. @throws DisterError if the token is no longer valid. */
  #checkRights(): Policy {
    const policy = this.#owner.auth.confirm();
    if (policy === this.#policy) return policy;
    this.#policy = policy;
    this.#removeTargets([...this.#targets].filter((target) => !this.#isAllowed(target, policy)));
    return policy;
  }

  #isAllowed(target: Target, policy: Policy): boolean {
    const need = needOf(target);
    const isAllowed = policy.allows(need, this.#parts.state);
    if (!isAllowed) this.#refused.push([target, `the token lacks the right ${need.right}`]);
    return isAllowed;
  }

  /** @returns false if the target is refused. */
  #addTarget(target: Target): boolean {
    if (!this.#isAllowed(target, this.#checkRights())) return false;
    if (this.#targets.has(target)) return true;
    try {
      this.#holding.grow(bytesOf(target));
    } catch (error) {
      this.#refused.push([target, (error as Error).message]);
      return false;
    }
    this.#targets.add(target);
    this.#parts.index.getOrInsertComputed(target, () => new Set()).add(this);
    return true;
  }

  #removeTargets(targets: readonly Target[]): void {
    const { index } = this.#parts;
    const removed = targets.filter((target) => this.#targets.delete(target));
    if (removed.length === 0) return;
    for (const target of removed) {
      index.get(target)!.delete(this);
      if (index.get(target)!.size === 0) index.delete(target);
    }
    for (const items of [this.#unsent, this.#update]) items?.keepOnly((item) => this.#has(item));
    this.#holding.shrink(removed.reduce((sum, target) => sum + bytesOf(target), 0));
  }

  #has(item: ItemName): boolean {
    return targetsOf(item).some((target) => this.#targets.has(target));
  }
}

function bytesOf(target: Target): number {
  return TARGET_BYTES + target.length;
}

/** The node opens its subscription again after this error. */
export function ended(reason: string): DisterError {
  return new DisterError("DISTER_ERR_BEHIND", { reason: `a subscription has ended, because ${reason}` });
}

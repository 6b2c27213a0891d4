import { prefixIncludes } from "@dister/model/keys";
import { type Clock, DisterError, LIMITS, type LogId, logIdIndex, logIdOf, type Timer } from "@dister/types";
import { type SubscriberView, serviceTarget, type WatchTarget } from "@dister/types/internal";
import { type Accounts, Holding } from "../../dispatch/accounts.ts";
import type { ApiRequest } from "../../dispatch/request.ts";
import type { Acknowledgments, PendingSubscriber } from "../../peers/member-messages.ts";
import { DelayAllowances } from "./delay-allowances.ts";

/** Estimated memory of one subscriber, without the name of its target. */
const SUBSCRIBER_BYTES = 2 * 1024;

export type ListedTarget = Extract<WatchTarget, { type: "key" | "service" }>;

interface WaitingCall {
  readonly request: Pick<ApiRequest, "caller"> & { readonly account: Pick<ApiRequest["account"], "caller"> };
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

/** How a call identifies its subscriber. */
export interface SubscriberQuery {
  readonly target: WatchTarget;
  readonly name: string;
  /** The id of the subscriber. Without an id, all calls with the same name from the same address count as one subscriber. */
  readonly subscriber?: string | undefined;
}

/**
 * What a subscriber of a service reports: the log id that it has applied, and (`busy`) the drained instances to which it still
 * has open requests.
 */
interface Acknowledgment {
  readonly logId: LogId;
  readonly busy: string;
}

/** A named watch, or the subscription of a client node. */
export interface Subscriber extends Pick<SubscriberView, "name" | "token" | "address"> {
  /**
   * Identifies the subscriber, and has the same value at every member. It includes the name of the subscriber's token, so that a
   * caller with another token cannot act for the subscriber.
   */
  readonly key: string;
  readonly openCount: number;
  /** The subscriber has been sent all changes up to this log id. */
  readonly sentLogId: LogId;
  readonly acknowledged?: Acknowledgment | undefined;
  /**
   * When the subscriber's last report of the changes it has received expires, even if its watch stays open. After that, draining
   * an instance no longer waits for this subscriber.
   */
  readonly expiresAtMs: number;
  /** Set while an acknowledgment request is waiting. Answers that request with the log id that the subscriber must reach. */
  readonly wake?: ((logId: LogId) => void) | undefined;
}

type NamedWatch = { -readonly [Field in keyof Subscriber]: Subscriber[Field] } & {
  readonly holding: Holding;
  /** Removes the subscriber after a while. It runs only while the subscriber has no open call. */
  timer?: Timer;
};

/** An open watch request of a subscriber. */
export interface SubscriberCall {
  sent(logId: LogId): void;
  end(): void;
}

interface SubscribersParts {
  readonly state: Record<"service" | "kv", (name: string) => { readonly modifyIndex: number } | undefined> & {
    serviceLogId(): LogId;
  };
  readonly subscriptions: { of(target: ListedTarget): Iterable<Subscriber> };
  readonly accounts: Accounts;
  readonly clock: Clock;
}

/**
 * The subscribers at one member: the named watches, which this class keeps, and the subscriptions of client nodes.
 *
 * A subscriber is *connected* while it has an open call. After its last call, it stays listed as *absent* for
 * `LIMITS.subscriberAbsenceMsMax`, so that it can reconnect or move to another member. Drains wait only for subscribers that have a
 * valid acknowledgment: one whose request is still waiting, or that has not expired yet.
 */
export class Subscribers {
  readonly #parts: SubscribersParts;
  /** The subscribers by target, then by key. */
  readonly #byTarget = new Map<string, Map<string, NamedWatch>>();
  readonly #allowances: DelayAllowances;
  #isStopped = false;

  constructor(parts: SubscribersParts) {
    this.#parts = parts;
    this.#allowances = new DelayAllowances(parts.clock);
  }

  /** Registers the subscriber of a watch request. @throws DisterError `DISTER_ERR_ACCOUNT`, `DISTER_ERR_STOPPED`. */
  open(query: SubscriberQuery, call: WaitingCall): SubscriberCall {
    const subscriber = this.#open(query, call);
    return {
      sent: (logId) => {
        subscriber.sentLogId = logId;
      },
      end: () => this.#close(subscriber, call),
    };
  }

  /**
   * Records the log id up to which a subscriber has received the changes of a service. The call then waits until the drain of an
   * instance needs the subscriber to acknowledge a later log id. Other changes need no acknowledgment.
   * @param acknowledged - the subscriber's progress, or undefined if drains no longer have to wait for the subscriber.
   * @returns the log id that the subscriber must reach to have every change of the service.
   * @throws DisterError as {@link open}.
   */
  async acknowledge(
    query: SubscriberQuery,
    acknowledged: Acknowledgment | undefined,
    call: WaitingCall,
  ): Promise<LogId> {
    const subscriber = this.#open(query, call);
    // End the request that is already waiting. If that request is in fact the newer one, the subscriber then sends its position
    // again.
    subscriber.wake?.(0);
    subscriber.acknowledged = acknowledged;
    const needed = await this.#wait(subscriber, call);
    this.#close(subscriber, call);
    if (this.#isStopped) throw stopped();
    return Math.max(needed, this.#changedAt(query.target) ?? 0);
  }

  /**
   * Reports which subscribers of the services have acknowledged the change at `logId`, and asks the others to acknowledge it.
   * @param absent - the identifying keys of subscribers that have disconnected from some member, and may have moved to this one.
   * @param waitedMs - how long the caller that made the change has been waiting for acknowledgments.
   */
  request(services: readonly string[], logId: LogId, absent: ReadonlySet<string>, waitedMs: number): Acknowledgments {
    const pending: PendingSubscriber[] = [];
    const moved: string[] = [];
    const overdue = new Map<Subscriber["token"], string>();
    let acknowledged = 0;
    let omitted = 0;
    for (const [subscriber, { service, needed }] of this.#needs(services, logId)) {
      const position = this.#acknowledgment(subscriber);
      if (position === undefined) continue;
      const { key, wake } = subscriber;
      const isBehind = position.logId < needed;
      if (isBehind) wake?.(needed);
      if (wake !== undefined && !isBehind && absent.has(key)) moved.push(key);
      const isOverdue = (isBehind || position.busy.split(",").includes("*")) && this.#isOverdue(subscriber, waitedMs);
      if (!isBehind && position.busy === "") acknowledged++;
      else if (isOverdue) overdue.set(subscriber.token, `${describe(subscriber)} (no longer awaited)`);
      else if (pending.length === LIMITS.subscribersListedMax) omitted++;
      else {
        const reason = isBehind ? {} : { requests: { service, busy: position.busy } };
        pending.push({ name: describe(subscriber), ...reason, ...(wake === undefined && { absent: key }) });
      }
    }
    return { acknowledged, pending, omitted, moved, overdue: [...overdue.values()] };
  }

  /** Lists the subscribers whose watches cover a key or a service, each with its identifying key. */
  *list(target: ListedTarget): Generator<[key: string, view: Omit<SubscriberView, "node">]> {
    const changedIndex = logIdIndex(this.#changedAt(target) ?? 0);
    const watches = targetsWith(target).flatMap((watched) => this.#of(watched));
    for (const subscriber of [...watches, ...this.#parts.subscriptions.of(target)]) {
      const { key, name, token, address, openCount, sentLogId, wake } = subscriber;
      const position = this.#acknowledgment(subscriber);
      // A subscriber that owes an acknowledgment may be stalled, so count only what it has acknowledged, not what it was sent.
      const isDue = position !== undefined && wake === undefined;
      const logId = Math.max(isDue ? 0 : sentLogId, position?.logId ?? 0);
      const behind = Math.max(0, changedIndex - logIdIndex(logId));
      const acknowledges = position !== undefined && target.type === "service";
      yield [key, { name, token, address, connected: openCount > 0, acknowledges, behind }];
    }
  }

  /**
   * Answers all waiting acknowledgment requests, because this member is stopping. Their subscribers stay in this member's list,
   * because they have not reconnected to another member yet.
   */
  stop(): void {
    this.#isStopped = true;
    for (const subscribers of this.#byTarget.values()) {
      for (const { timer, wake } of subscribers.values()) {
        timer?.cancel();
        wake?.(0);
      }
    }
  }

  /**
   * True if the drain of an instance should stop waiting for a subscriber's acknowledgment. A drain always waits long enough for
   * the subscriber to reconnect to another member. Any further wait counts against an hourly limit for the subscriber's token.
   */
  #isOverdue({ token }: Subscriber, waitedMs: number): boolean {
    return token !== null && waitedMs > LIMITS.subscriberAbsenceMsMax && !this.#allowances.use(token);
  }

  /** Returns the subscribers of some services, each with the log id that it must reach to have their changes up to `logId`. */
  #needs(services: readonly string[], logId: LogId): Map<Subscriber, { service: string; needed: LogId }> {
    const needs = new Map<Subscriber, { service: string; needed: LogId }>();
    let last = 0;
    for (const service of services) {
      const target = { type: "service", name: service } as const;
      const need = { service, needed: Math.min(logId, this.#changedAt(target) ?? logId) };
      last = Math.max(last, need.needed);
      for (const one of [
        ...this.#of(target),
        ...this.#of(namedTarget(service)),
        ...this.#parts.subscriptions.of(target),
      ]) {
        if (need.needed >= (needs.get(one)?.needed ?? 0)) needs.set(one, need);
      }
    }
    for (const one of this.#of(serviceTarget("*"))) needs.set(one, { service: "*", needed: last });
    return needs;
  }

  #of(target: WatchTarget): Iterable<Subscriber> {
    return this.#byTarget.get(targetText(target))?.values() ?? [];
  }

  #acknowledgment({ acknowledged, wake, expiresAtMs }: Subscriber): Acknowledgment | undefined {
    return wake !== undefined || this.#parts.clock.nowMs() < expiresAtMs ? acknowledged : undefined;
  }

  /**
   * Returns a lower bound for the log id of the last change of a watched key or service, or undefined if that key or service does
   * not exist. Records store only their log index, which does not determine the exact log id.
   */
  #changedAt(target: WatchTarget): LogId | undefined {
    const { state } = this.#parts;
    if (!("name" in target)) return state.serviceLogId();
    const record = target.type === "key" ? state.kv(target.name) : state.service(target.name);
    return record && logIdOf(record.modifyIndex, 0);
  }

  #open({ target, name, subscriber: id }: SubscriberQuery, { request }: WaitingCall): NamedWatch {
    if (this.#isStopped) throw stopped();
    const { caller } = request.account;
    const { address } = request.caller;
    const token = typeof caller === "string" ? caller : null;
    const text = targetText(target);
    const key = JSON.stringify([text, token, id ?? [name, address]]);
    let subscriber = this.#byTarget.get(text)?.get(key);
    if (subscriber === undefined) {
      const holding = new Holding(this.#parts.accounts, () => this.#remove(text, key, holding));
      holding.set("waitBytes", caller, SUBSCRIBER_BYTES + 4 * text.length);
      subscriber = { key, name, token, address, holding, openCount: 0, sentLogId: 0, expiresAtMs: 0 };
      this.#byTarget.getOrInsertComputed(text, () => new Map()).set(key, subscriber);
    }
    subscriber.timer?.cancel();
    subscriber.openCount++;
    return subscriber;
  }

  #close(subscriber: NamedWatch, call: WaitingCall): void {
    if (--subscriber.openCount > 0 || this.#isStopped) return;
    // After a disconnect, keep the subscriber only if it sends acknowledgments, because only drains need an absent subscriber.
    if (subscriber.acknowledged === undefined && call.signal.aborted) subscriber.holding.end();
    else subscriber.timer = this.#parts.clock.setTimer(LIMITS.subscriberAbsenceMsMax, subscriber.holding.end);
  }

  #remove(text: string, key: string, holding: Holding): void {
    const subscribers = this.#byTarget.get(text);
    const subscriber = subscribers?.get(key);
    // Compare the holding: a displaced subscriber may have been registered again while one of its old calls was still open.
    if (subscribers === undefined || subscriber?.holding !== holding) return;
    holding.release();
    subscriber.timer?.cancel();
    subscribers.delete(key);
    if (subscribers.size === 0) this.#byTarget.delete(text);
    subscriber.wake?.(0);
  }

  #wait(subscriber: NamedWatch, { waitMs, signal }: WaitingCall): Promise<LogId> {
    return new Promise((resolve) => {
      const end = (): void => wake(0);
      const wake = (logId: LogId): void => {
        timer.cancel();
        signal.removeEventListener("abort", end);
        subscriber.wake = undefined;
        subscriber.expiresAtMs = this.#parts.clock.nowMs() + LIMITS.propagationWaitMsMax;
        resolve(logId);
      };
      const timer = this.#parts.clock.setTimer(waitMs, end);
      signal.addEventListener("abort", end);
      subscriber.wake = wake;
      if (waitMs === 0 || signal.aborted) end();
    });
  }
}

/** Describes a subscriber for messages. The address and the token are included because, unlike the name, it cannot choose them. */
function describe({ name, address, token }: Subscriber): string {
  return token === null ? `${name} at ${address}` : `${name} at ${address} with the token ${token}`;
}

function targetText(target: WatchTarget): string {
  return "name" in target ? `${target.type} ${target.name}` : target.type;
}

function namedTarget(service: string): WatchTarget {
  return { type: "named", name: service.toLowerCase() };
}

function* targetsWith(target: ListedTarget): Generator<WatchTarget> {
  yield target;
  if (target.type === "service") return yield* [namedTarget(target.name), { type: "services" } as const];
  for (let length = 0; length <= target.name.length; length++) {
    const prefix = target.name.slice(0, length);
    if (prefixIncludes(prefix, target.name)) yield { type: "prefix", name: prefix };
  }
}

function stopped(): DisterError {
  return new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
}

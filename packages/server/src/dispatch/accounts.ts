import { getHeapStatistics } from "node:v8";
import { type Clock, DisterError, LIMITS } from "@dister/types";
import { type AccountUse, type NodeResource, QUOTA_WARNING_PART } from "@dister/types/internal";
import { Chain, Link } from "./chain.ts";

/** The limits of the process from which a node derives the total of each resource. */
export interface Capacity {
  /** The heap size of the process, in bytes. Default: the heap limit of Node.js. */
  readonly heapBytes?: number | undefined;
  /** File descriptor limit of the process, if known. */
  readonly openFilesMax?: number | undefined;
  /** Overrides the upper limit for the memory of waiting calls, in bytes. */
  readonly waitBytesMax?: number;
}

/** Identifies an account: the name of a token or, in a cluster without tokens, an object that stands for one connection. */
export type AccountKey = string | { readonly name: string };

/** The one account of all callers that have not shown a valid token. No token can have this name. */
export const UNKNOWN_CALLER = "(unknown)";
export const ALL_CALLERS = "(all)";

/** Memory of a connection with its headers and buffers. */
const CONNECTION_BYTES = 64 * 1024;
/**
 * What each client node adds to the total of `waitBytes` at its server. One token can use half of it, which is twice
 * what a machine needs that asks for 100 names.
 */
const CLIENT_NODE_WAIT_BYTES = 96 * 1024;
/** The maximum number of callers that a report lists for each resource. */
const REPORTED_MAX = 10;

/** Computes the total of each resource. Half of the file descriptors are left for peers, checks, and the disk. */
function totalsOf(capacity: Capacity): Record<NodeResource, number> {
  const { heapBytes = getHeapStatistics().heap_size_limit, openFilesMax = Number.POSITIVE_INFINITY } = capacity;
  const sockets = Math.min(LIMITS.connectionsMax, heapBytes / CONNECTION_BYTES, openFilesMax / 2);
  return {
    connections: sockets / 3,
    lastingConnections: (2 * sockets) / 3,
    waitBytes: Math.min(capacity.waitBytesMax ?? LIMITS.waitBytesMax, heapBytes / 8),
    callBytes: Math.min(LIMITS.callBytesMax, heapBytes / 8),
    renewalBytes: Math.min(LIMITS.renewalBytesMax, heapBytes / 16),
    replyBytes: Math.min(LIMITS.replyBytesMax, heapBytes / 8),
    queueBytes: Math.min(LIMITS.watchQueueBytesMax, heapBytes / 8),
  };
}

/**
 * Tracks how much of a node's connections and memory each caller uses, on all transports.
 *
 * One caller can reserve up to half of a resource. When a resource is used up and a caller needs more, the oldest reservation of
 * the caller that uses the most is evicted, provided that the new caller uses less. A modest caller therefore gets what it needs,
 * however many greedy callers there are.
 */
export class Accounts {
  readonly clock: Pick<Clock, "nowMs">;
  readonly budgets: Readonly<Record<NodeResource, Budget>>;
  readonly #ownWaitBytes: number;

  constructor(clock: Pick<Clock, "nowMs">, capacity: Capacity = {}) {
    const totals = Object.entries(totalsOf(capacity)) as [NodeResource, number][];
    const budgets = totals.map(([resource, total]) => [resource, new Budget(resource, Math.ceil(total), clock)]);
    this.clock = clock;
    this.budgets = Object.fromEntries(budgets);
    this.#ownWaitBytes = this.budgets.waitBytes.total;
  }

  /** Makes room for the watches of the client nodes that follow this server. The limit of client nodes has reserved that memory. */
  setClientNodeCount(count: number): void {
    this.budgets.waitBytes.total = this.#ownWaitBytes + count * CLIENT_NODE_WAIT_BYTES;
  }

  /** Returns the total use of each resource, and the callers that use the most of it. */
  report(): AccountUse[] {
    return Object.values(this.budgets).flatMap((budget) => budget.report());
  }

  /** Returns the totals and the accounts that are nearly used up. Callers without a valid token are left out: anyone can be one. */
  nearlyFull(): AccountUse[] {
    const isNear = ({ used, allowed }: AccountUse): boolean => used >= QUOTA_WARNING_PART * allowed;
    // An account has at most half of a total, so most budgets need no report.
    const busy = Object.values(this.budgets).filter(({ used, total }) => used >= (QUOTA_WARNING_PART * total) / 2);
    return busy.flatMap((budget) => budget.report()).filter((use) => use.caller !== UNKNOWN_CALLER && isNear(use));
  }
}

/**
 * An amount of one resource that is reserved in one caller's account, for example for a connection or a call. A holding is either
 * empty (`resource` is undefined), as it is at first, or counted in exactly one account.
 */
export class Holding {
  /**
   * Ends the connection or call for which the resource is reserved. Called if there is no room for the reservation, or if it is
   * evicted to make room for another.
   */
  readonly end: () => void;
  caller: AccountKey = UNKNOWN_CALLER;
  amount = 0;
  /**
   * From this time on, the connection or call counts as stalled. Its reservation can then be evicted to make room for any caller,
   * even for one that already uses more of the resource.
   */
  yieldsAtMs = Number.POSITIVE_INFINITY;
  /** Its place among the reservations of its caller. */
  readonly link: Link<Holding> = new Link(this);
  readonly #accounts: Accounts;
  #budget: Budget | undefined;

  constructor(accounts: Accounts, end: () => void) {
    this.#accounts = accounts;
    this.end = end;
  }

  get resource(): NodeResource | undefined {
    return this.#budget?.resource;
  }

  /**
   * Sets the amount of a resource that this object reserves for a caller. It becomes that caller's newest reservation, and so the
   * last to be evicted.
   * @param yieldsInMs - time after which the reservation counts as stalled, unless it is set again; default: never.
   * @throws DisterError `DISTER_ERR_ACCOUNT` if there is no room. The previous reservation then stays in place.
   */
  set(resource: NodeResource, caller: AccountKey, amount: number, yieldsInMs?: number): void {
    const { budgets, clock } = this.#accounts;
    const before = this.#budget;
    this.release();
    try {
      budgets[resource].makeRoom(caller, amount);
    } catch (error) {
      this.#enter(before);
      throw error;
    }
    this.caller = caller;
    this.amount = amount;
    this.yieldsAtMs = yieldsInMs === undefined ? Number.POSITIVE_INFINITY : clock.nowMs() + yieldsInMs;
    this.#enter(budgets[resource]);
  }

  /**
   * Reserves an amount of a resource, like {@link set}. If there is no room, this ends the connection or call (with `end`)
   * instead of throwing. An amount of 0 releases the reservation.
   */
  setOrEnd(resource: NodeResource, caller: AccountKey, amount: number, yieldsInMs?: number): void {
    try {
      if (amount > 0) this.set(resource, caller, amount, yieldsInMs);
      else this.release();
    } catch {
      this.release();
      this.end();
    }
  }

  /**
   * Adds to the amount. Unlike with {@link set}, what is already reserved counts toward the caller's limit.
   * @throws DisterError as {@link set}.
   */
  grow(amount: number): void {
    const budget = this.#budget!;
    if (budget.usedBy(this.caller) >= budget.allowedTo(this.caller)) throw budget.refusal(this.caller, true);
    this.set(budget.resource, this.caller, this.amount + amount);
  }

  /** Gives back a part of the amount. Unlike {@link set}, this cannot fail, and evicts nothing. */
  shrink(amount: number): void {
    const budget = this.#budget;
    this.release();
    this.amount -= amount;
    this.#enter(budget);
  }

  /** Records that the connection or call has made progress, so that it does not count as stalled for the next `yieldsInMs`. */
  refresh(yieldsInMs: number): void {
    const budget = this.#budget;
    this.release();
    this.yieldsAtMs = this.#accounts.clock.nowMs() + yieldsInMs;
    this.#enter(budget);
  }

  release(): void {
    this.#budget?.remove(this);
    this.#budget = undefined;
  }

  #enter(budget: Budget | undefined): void {
    this.#budget = budget;
    budget?.add(this);
  }
}

class Account {
  readonly caller: AccountKey;
  used = 0;
  /** The caller's reservations of this resource, oldest first. */
  readonly holdings = new Chain<Holding>();
  readonly link: Link<Account> = new Link(this);

  constructor(caller: AccountKey) {
    this.caller = caller;
  }
}

/**
 * Tracks how much of one resource, such as connections, each caller has reserved. `#active` lists the accounts that have a
 * reservation. The account of a token is removed with its last reservation, and that of a connection with the connection.
 * `used` is the sum of all accounts.
 */
class Budget {
  readonly resource: NodeResource;
  total: number;
  used = 0;
  /** How many reservations were refused, and how many were evicted to make room for others, since this node started. */
  readonly counts = { refused: 0, displaced: 0 };
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #active = new Chain<Account>();
  readonly #ofTokens = new Map<string, Account>();
  readonly #ofConnections = new WeakMap<object, Account>();

  constructor(resource: NodeResource, total: number, clock: Pick<Clock, "nowMs">) {
    this.resource = resource;
    this.total = total;
    this.#clock = clock;
  }

  usedBy(caller: AccountKey): number {
    return this.#accountOf(caller)?.used ?? 0;
  }

  /**
   * Returns how much of the resource one caller can reserve. The limit is soft: a caller below it can make one more reservation
   * of any size. New connections have no limit per caller, because their callers are not identified yet, and so all count as one
   * caller.
   */
  allowedTo(caller: AccountKey): number {
    if (this.resource === "connections") return this.total;
    return Math.ceil(this.total / (caller === UNKNOWN_CALLER ? 16 : 2));
  }

  /**
   * Evicts other reservations of this resource until the caller can reserve `amount`.
   * @throws DisterError `DISTER_ERR_ACCOUNT` if there is no room and no reservation can be evicted.
   */
  makeRoom(caller: AccountKey, amount: number): void {
    for (;;) {
      const used = this.usedBy(caller);
      const isAtLimit = used >= this.allowedTo(caller);
      // If nothing else uses the resource, a request of any size is accepted.
      if (!isAtLimit && (this.used + amount <= this.total || this.used === 0)) return;
      const largest = isAtLimit ? this.#accountOf(caller)! : this.#largest();
      const oldest = largest.holdings.first;
      if (largest.used <= used + amount && oldest!.yieldsAtMs > this.#clock.nowMs()) {
        throw this.refusal(caller, isAtLimit);
      }
      this.counts.displaced++;
      oldest!.release();
      oldest!.end();
    }
  }

  add(holding: Holding): void {
    const account = this.#accountOf(holding.caller) ?? this.#open(holding.caller);
    if (account.holdings.first === undefined) this.#active.append(account.link);
    account.holdings.append(holding.link);
    account.used += holding.amount;
    this.used += holding.amount;
  }

  remove(holding: Holding): void {
    const account = this.#accountOf(holding.caller)!;
    account.holdings.remove(holding.link);
    account.used -= holding.amount;
    this.used -= holding.amount;
    if (account.holdings.first !== undefined) return;
    this.#active.remove(account.link);
    if (typeof account.caller === "string") this.#ofTokens.delete(account.caller);
  }

  /**
   * Returns the total use of the resource, and the callers that use the most. In a cluster without tokens, each connection counts
   * as a separate caller with its own name. To keep the number of names small, such a connection is listed only if it uses over
   * 1% of what one caller is allowed.
   */
  report(): AccountUse[] {
    const { resource } = this;
    const callers = [...this.#active]
      .filter(({ caller, used }) => typeof caller === "string" || used * 100 > this.allowedTo(caller))
      .sort((one, other) => other.used - one.used)
      .slice(0, REPORTED_MAX)
      .map(({ caller, used }) => ({ caller: nameOf(caller), resource, used, allowed: this.allowedTo(caller) }));
    return [{ caller: ALL_CALLERS, resource, used: this.used, allowed: this.total }, ...callers];
  }

  #accountOf(caller: AccountKey): Account | undefined {
    return typeof caller === "string" ? this.#ofTokens.get(caller) : this.#ofConnections.get(caller);
  }

  #open(caller: AccountKey): Account {
    const account = new Account(caller);
    if (typeof caller === "string") this.#ofTokens.set(caller, account);
    else this.#ofConnections.set(caller, account);
    return account;
  }

  /** Returns the account that uses the most. In a tie, the oldest account wins. */
  #largest(): Account {
    let largest: Account | undefined;
    for (const account of this.#active) if (account.used > (largest?.used ?? 0)) largest = account;
    return largest!;
  }

  refusal(caller: AccountKey, isAtLimit: boolean): DisterError {
    this.counts.refused++;
    const use: AccountUse = isAtLimit
      ? { caller: nameOf(caller), resource: this.resource, used: this.usedBy(caller), allowed: this.allowedTo(caller) }
      : { caller: ALL_CALLERS, resource: this.resource, used: this.used, allowed: this.total };
    return new DisterError("DISTER_ERR_ACCOUNT", use);
  }
}

function nameOf(caller: AccountKey): string {
  return typeof caller === "string" ? caller : caller.name;
}

import { getHeapStatistics } from "node:v8";
import { type AccountUse, type Clock, DisterError, LIMITS, type NodeResource } from "@dister/types";

/** What the totals of a node follow. */
export interface Capacity {
  /** Default: the heap limit of the process. */
  readonly heapBytes?: number | undefined;
  /** File descriptor limit of the process, if known. */
  readonly openFilesMax?: number | undefined;
  /** A lower total for waits. */
  readonly waitBytesMax?: number;
}

/** The name of a token, or in a cluster without tokens a connection. */
export type AccountKey = string | { readonly name: string };

/** The one account of all callers that have not shown a valid token. No token can have this name. */
export const UNKNOWN_CALLER = "(unknown)";
const ALL_CALLERS = "(all)";

/** Memory of a connection with its headers and buffers. */
const CONNECTION_BYTES = 64 * 1024;
/** Callers in a report, for each resource. */
const REPORTED_MAX = 10;

/** The total of each resource. Half of the file descriptors remain for peers, checks, and the disk. */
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
 * What each caller holds of a node, on all transports.
 *
 * A caller can have half of the total of a resource. When the total is used up, the caller with the most loses its oldest
 * holding to one that has less. So any number of greedy callers leave a modest one what it needs.
 */
export class Accounts {
  readonly clock: Pick<Clock, "nowMs">;
  readonly budgets: Readonly<Record<NodeResource, Budget>>;

  constructor(clock: Pick<Clock, "nowMs">, capacity: Capacity = {}) {
    const totals = Object.entries(totalsOf(capacity)) as [NodeResource, number][];
    const budgets = totals.map(([resource, total]) => [resource, new Budget(resource, Math.ceil(total), clock)]);
    this.clock = clock;
    this.budgets = Object.fromEntries(budgets);
  }

  /** For each resource, its total and its largest callers. */
  report(): AccountUse[] {
    return Object.values(this.budgets).flatMap((budget) => budget.report());
  }
}

/** An amount of a resource in an account. It starts empty. */
export class Holding {
  /** Ends what this stands for, after another holding has displaced it. */
  readonly end: () => void;
  caller: AccountKey = UNKNOWN_CALLER;
  amount = 0;
  /** From this time, it gives way to any other holding that finds no room. */
  yieldsAtMs = Number.POSITIVE_INFINITY;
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
   * Replaces what this holds, and makes it the newest holding of the caller.
   * @param yieldsInMs - time after which it counts as stalled, unless it is set again; default: never.
   * @throws DisterError `DISTER_ERR_ACCOUNT`; it then holds what it held before.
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

  /** As {@link set}, for what exists already: it ends if there is no room. An amount of 0 releases it. */
  setOrEnd(resource: NodeResource, caller: AccountKey, amount: number, yieldsInMs?: number): void {
    try {
      if (amount > 0) this.set(resource, caller, amount, yieldsInMs);
      else this.release();
    } catch {
      this.release();
      this.end();
    }
  }

  /** Records progress, so that it does not count as stalled for this long. */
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

interface Account {
  used: number;
  /** Oldest first. */
  readonly holdings: Set<Holding>;
}

/** The accounts of one resource. Only callers that hold something have one. */
class Budget {
  readonly resource: NodeResource;
  readonly total: number;
  used = 0;
  /** Counted since the start of the node. */
  readonly counts = { refused: 0, displaced: 0 };
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #accounts = new Map<AccountKey, Account>();

  constructor(resource: NodeResource, total: number, clock: Pick<Clock, "nowMs">) {
    this.resource = resource;
    this.total = total;
    this.#clock = clock;
  }

  usedBy(caller: AccountKey): number {
    return this.#accounts.get(caller)?.used ?? 0;
  }

  /** A caller with less can take more. Every connection starts as that of an unknown caller, so these have no part. */
  allowedTo(caller: AccountKey): number {
    if (this.resource === "connections") return this.total;
    return Math.ceil(this.total / (caller === UNKNOWN_CALLER ? 16 : 2));
  }

  /** @throws DisterError `DISTER_ERR_ACCOUNT`. */
  makeRoom(caller: AccountKey, amount: number): void {
    for (;;) {
      const used = this.usedBy(caller);
      const isAtLimit = used >= this.allowedTo(caller);
      // Whatever its size, one request fits into a node that has no other.
      if (!isAtLimit && (this.used + amount <= this.total || this.used === 0)) return;
      const largest = isAtLimit ? this.#accounts.get(caller)! : this.#largest();
      const [oldest] = largest.holdings;
      if (largest.used <= used + amount && oldest!.yieldsAtMs > this.#clock.nowMs()) {
        throw this.#refusal(caller, isAtLimit);
      }
      this.counts.displaced++;
      oldest!.release();
      oldest!.end();
    }
  }

  add(holding: Holding): void {
    let account = this.#accounts.get(holding.caller);
    if (account === undefined) {
      account = { used: 0, holdings: new Set() };
      this.#accounts.set(holding.caller, account);
    }
    account.holdings.add(holding);
    account.used += holding.amount;
    this.used += holding.amount;
  }

  remove(holding: Holding): void {
    const account = this.#accounts.get(holding.caller)!;
    account.holdings.delete(holding);
    account.used -= holding.amount;
    this.used -= holding.amount;
    if (account.holdings.size === 0) this.#accounts.delete(holding.caller);
  }

  /** Omits connections with less than a hundredth of their limit, because their names are new every time. */
  report(): AccountUse[] {
    const { resource } = this;
    const callers = [...this.#accounts]
      .filter(([caller, { used }]) => typeof caller === "string" || used * 100 > this.allowedTo(caller))
      .sort(([, one], [, other]) => other.used - one.used)
      .slice(0, REPORTED_MAX)
      .map(([caller, { used }]) => ({ caller: nameOf(caller), resource, used, allowed: this.allowedTo(caller) }));
    return [{ caller: ALL_CALLERS, resource, used: this.used, allowed: this.total }, ...callers];
  }

  /** Of equal accounts, the one that has been open for the longest time. */
  #largest(): Account {
    let largest: Account | undefined;
    for (const account of this.#accounts.values()) if (account.used > (largest?.used ?? 0)) largest = account;
    return largest!;
  }

  #refusal(caller: AccountKey, isAtLimit: boolean): DisterError {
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

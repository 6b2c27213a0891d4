import { isDisterError, type KvRecord, LIMITS, type OperationReply } from "@dister/types";
import type { Caller, MetadataOptions, WriteOptions } from "./caller.ts";
import { checkedName, invalid } from "./settings.ts";

export interface ReadOptions extends MetadataOptions {
  /**
   * `linearizable` (default): includes every write acknowledged before the call. `local`: the state that the node has
   * applied; faster and available without a leader, but possibly stale.
   */
  readonly consistency?: "linearizable" | "local";
}

export interface PageOptions extends ReadOptions {
  /** Only keys with this prefix; default: all. */
  readonly prefix?: string;
  /** Number of keys, 1 to `LIMITS.pageKeysMax` (default). */
  readonly limit?: number;
  /** Only keys after this one: `next` of the previous page. */
  readonly after?: string;
  /** Groups the keys that have this text after the prefix into `folders`. */
  readonly separator?: string;
}

/** A page of keys, sorted by their UTF-8 bytes. */
export interface Page<Item> {
  readonly items: readonly Item[];
  /** With `separator`: prefixes that end with it. Each counts as one key for `limit`. */
  readonly folders?: readonly string[];
  /** Value of `after` for the next page; null at the end. */
  readonly next: string | null;
}

export interface KvPair {
  readonly key: string;
  readonly value: string;
}

/**
 * `current`: null for a deleted key. `versions`: the earlier ones, newest first, each with `until`, the time at which it was
 * replaced or deleted.
 */
export type KeyHistory = OperationReply<"kv.history">;

/**
 * Result of a write. `logid`: the entry that was applied. `changed`: the number of changed keys, services, or instances.
 * `lease`: with `ttlMs`, the id of the new lease.
 */
export type WriteResult = OperationReply<"kv.set">;

/** Conditions for all keys of a write. If one is false, nothing is written: `DISTER_ERR_CONFLICT`. */
export interface Conditions extends WriteOptions {
  /** The keys have this `version`, the number of writes since they were created. */
  readonly ifVersion?: number;
  /** The keys were last written by this log entry: the `modifyIndex` that was read. */
  readonly ifModifyIndex?: number;
  /** A lock is held with this token: `fence` of the lock. */
  readonly fence?: string;
}

export interface SetOptions extends Conditions {
  /** The keys do not exist. */
  readonly ifAbsent?: boolean;
  /** Id of a lease that deletes the keys when it ends. Without one, the keys are permanent. */
  readonly lease?: number;
  /** Creates a lease of this many milliseconds, which must be renewed: `lease` of the result. */
  readonly ttlMs?: number;
  /** The values are bytes in base64. */
  readonly encoding?: "base64";
  /** A number from 0 to 2^64 - 1 in decimal, which is stored with the values. */
  readonly flags?: string;
}

/** Pairs in any form; for an object, its own enumerable fields. */
export type Pairs = Readonly<Record<string, string>> | Iterable<readonly [key: string, value: string]>;

/** Keys and values. All keys are ordinary data, including `__proto__`. */
export interface KvClient {
  /** Returns the value, or undefined for a missing key. */
  get(key: string, options?: ReadOptions): Promise<string | undefined>;
  /** Returns the value with its indexes, version, and lease, or undefined for a missing key. */
  record(key: string, options?: ReadOptions): Promise<KvRecord | undefined>;
  /**
   * Returns the newest versions of a key, also of a deleted one.
   * @param limit - 1 to `LIMITS.keyVersionsMax` (default).
   */
  history(key: string, options?: ReadOptions & { readonly limit?: number }): Promise<KeyHistory>;
  /**
   * Returns a page of keys: `{items: [{key, value}], next}`; with `meta` also `createIndex`, `modifyIndex`, and
   * `version`.
   */
  getMany(options: PageOptions & { readonly meta: true }): Promise<Page<KvRecord>>;
  getMany(options?: PageOptions & { readonly meta?: boolean }): Promise<Page<KvPair>>;
  /**
   * Returns all pairs in undefined order.
   * @throws DisterError `DISTER_ERR_TOO_MANY_KEYS` above `LIMITS.keysListedMax`: use {@link getMany}.
   */
  all(options?: ReadOptions): Promise<Map<string, string>>;
  /**
   * Sets pairs atomically. They are durable on a majority when the promise resolves.
   * @throws DisterError `DISTER_ERR_UNKNOWN_OUTCOME` if the write may have been applied; repeat it with
   *   `details.requestId`.
   */
  set(key: string, value: string, options?: SetOptions): Promise<WriteResult>;
  set(pairs: Pairs, options?: SetOptions): Promise<WriteResult>;
  /**
   * Adds an integer (default: 1, also negative) to a key atomically, and exactly once. A missing key counts as 0.
   * @throws DisterError `DISTER_ERR_CONFLICT` if the key has no integer, or the sum is not a safe one; and as {@link set}.
   */
  increment(key: string, by?: number, options?: WriteOptions): Promise<OperationReply<"counter.add">>;
  /** Deletes keys atomically; missing keys are ignored. Otherwise like {@link set}. */
  delete(...keys: string[]): Promise<WriteResult>;
  delete(keys: readonly string[], options?: Conditions): Promise<WriteResult>;
}

export class Kv implements KvClient {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  async get(key: string, options: ReadOptions = {}): Promise<string | undefined> {
    const query = { k: checkedName(key, "key"), consistency: options.consistency };
    return await this.#caller.call("kv.get", { query }, options).catch(ignoreMissingKey);
  }

  async record(key: string, options: ReadOptions = {}): Promise<KvRecord | undefined> {
    const query = { k: checkedName(key, "key"), consistency: options.consistency, meta: "1" } as const;
    return await this.#caller.call("kv.record", { query }, options).catch(ignoreMissingKey);
  }

  async history(
    key: string,
    { limit = LIMITS.keyVersionsMax, ...options }: ReadOptions & { readonly limit?: number } = {},
  ): Promise<KeyHistory> {
    const query = { k: checkedName(key, "key"), history: limit, consistency: options.consistency };
    return this.#caller.call("kv.history", { query }, options);
  }

  getMany(options: PageOptions & { readonly meta: true }): Promise<Page<KvRecord>>;
  getMany(options?: PageOptions & { readonly meta?: boolean }): Promise<Page<KvPair>>;
  async getMany(options: PageOptions & { readonly meta?: boolean } = {}): Promise<Page<KvPair>> {
    const { prefix, after, consistency, meta, limit = LIMITS.pageKeysMax } = options;
    // Always send the limit: without any parameter the API would return all pairs.
    const query = {
      prefix: optional(prefix, "prefix"),
      limit,
      after: optional(after, "after"),
      separator: optional(options.separator, "separator"),
      meta: flag(meta),
      consistency,
    };
    return this.#caller.call("kv.list", { query }, options);
  }

  async all(options: ReadOptions = {}): Promise<Map<string, string>> {
    const query = { consistency: options.consistency };
    return new Map(Object.entries(await this.#caller.call("kv.all", { query }, options)));
  }

  set(key: string, value: string, options?: SetOptions): Promise<WriteResult>;
  set(pairs: Pairs, options?: SetOptions): Promise<WriteResult>;
  async set(first: string | Pairs, second?: string | SetOptions, third: SetOptions = {}): Promise<WriteResult> {
    const [pairs, options] =
      typeof first === "string"
        ? ([[[first, second as string]], third] as const)
        : ([entries(first), (second as SetOptions | undefined) ?? {}] as const);
    const { ifVersion, ifModifyIndex, fence, ifAbsent, lease, ttlMs: ttl, encoding, flags } = options;
    const query = { ifVersion, ifModifyIndex, fence, ifAbsent: flag(ifAbsent), lease, ttl, encoding, flags };
    return await this.#caller.call("kv.set", { query, body: checkedPairs(pairs) }, options);
  }

  async increment(key: string, by = 1, options: WriteOptions = {}): Promise<OperationReply<"counter.add">> {
    return await this.#caller.call("counter.add", { body: { key: checkedName(key, "key"), by } }, options);
  }

  delete(...keys: string[]): Promise<WriteResult>;
  delete(keys: readonly string[], options?: Conditions): Promise<WriteResult>;
  async delete(...args: readonly (string | readonly string[] | Conditions | undefined)[]): Promise<WriteResult> {
    const listed = Array.isArray(args[0]);
    const keys = (listed ? args[0] : args) as readonly string[];
    const options = listed ? ((args[1] as Conditions | undefined) ?? {}) : {};
    for (const [position, key] of keys.entries()) checkedName(key, `keys.${position}`);
    const { ifVersion, ifModifyIndex, fence } = options;
    return this.#caller.call("kv.delete", { query: { ifVersion, ifModifyIndex, fence }, body: keys }, options);
  }
}

function ignoreMissingKey(error: unknown): undefined {
  if (!isDisterError(error, "DISTER_ERR_KEY_NOT_FOUND")) throw error;
}

function flag(isSet: boolean | undefined): "1" | undefined {
  return isSet === true ? "1" : undefined;
}

/** Converts an empty prefix or start to undefined. */
function optional(text: string | undefined, field: string): string | undefined {
  return text === undefined || text === "" ? undefined : checkedName(text, field);
}

function entries(pairs: Pairs): Iterable<readonly [string, string]> {
  return Symbol.iterator in pairs ? (pairs as Iterable<readonly [string, string]>) : Object.entries(pairs);
}

function checkedPairs(pairs: Iterable<readonly [string, string]>): Record<string, string> {
  // Without a prototype, `__proto__` is an ordinary key.
  const body: Record<string, string> = Object.create(null);
  for (const [key, value] of pairs) {
    checkedName(key, "key");
    if (typeof value !== "string") throw invalid(`value of ${key.slice(0, 80)}`, typeof value, "a string");
    body[key] = value;
  }
  return body;
}

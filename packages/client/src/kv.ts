import { isDisterError, type KvRecord, LIMITS } from "@dister/types";
import type { Call, Caller, MetadataOptions, WriteOptions } from "./caller.ts";
import { checkedName, invalid } from "./settings.ts";
import { objectOf, textOf } from "./shape.ts";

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

export interface KeyHistory {
  /** Null for a deleted key. */
  readonly current: KvRecord | null;
  /** Earlier versions, newest first; `until`: when each was replaced or deleted, ISO 8601 in UTC. */
  readonly versions: readonly (KvRecord & { readonly untilIndex: number; readonly until: string })[];
}

/** Result of a write. */
export interface WriteResult {
  /** Log id of the entry that was applied. */
  readonly logid: number;
  /** Number of changed keys, services, or instances. */
  readonly changed: number;
  /** Id of the new lease, with `ttlMs`. */
  readonly lease?: number;
}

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
  /** Deletes keys atomically; missing keys are ignored. Otherwise like {@link set}. */
  delete(...keys: string[]): Promise<WriteResult>;
  delete(keys: readonly string[], options?: Conditions): Promise<WriteResult>;
}

export class HttpKv implements KvClient {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  async get(key: string, options: ReadOptions = {}): Promise<string | undefined> {
    const query = { k: checkedName(key, "key"), consistency: options.consistency };
    const data = await this.#find(query, options);
    return data === undefined ? undefined : textOf(data, "GET /kv");
  }

  async record(key: string, options: ReadOptions = {}): Promise<KvRecord | undefined> {
    const query = { k: checkedName(key, "key"), consistency: options.consistency, meta: 1 };
    const data = await this.#find(query, options);
    return data === undefined ? undefined : objectOf<KvRecord>(data, "GET /kv?meta=1");
  }

  async history(
    key: string,
    { limit = LIMITS.keyVersionsMax, ...options }: ReadOptions & { readonly limit?: number } = {},
  ): Promise<KeyHistory> {
    const query = { k: checkedName(key, "key"), history: limit, consistency: options.consistency };
    return objectOf(await this.#caller.read({ method: "GET", path: "/kv", query }, options), "GET /kv?history=");
  }

  /** Returns undefined for a missing key. */
  async #find(query: Call["query"] & {}, options: ReadOptions): Promise<unknown> {
    try {
      return await this.#caller.read({ method: "GET", path: "/kv", query }, options);
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_KEY_NOT_FOUND")) return undefined;
      throw error;
    }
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
      meta: meta === true ? 1 : undefined,
      consistency,
    };
    return objectOf<Page<KvPair>>(
      await this.#caller.read({ method: "GET", path: "/kv", query }, options),
      "GET /kv?prefix=",
    );
  }

  async all(options: ReadOptions = {}): Promise<Map<string, string>> {
    const query = { consistency: options.consistency };
    const data = await this.#caller.read({ method: "GET", path: "/kv", query }, options);
    return new Map(Object.entries(objectOf<Record<string, string>>(data, "GET /kv")));
  }

  set(key: string, value: string, options?: SetOptions): Promise<WriteResult>;
  set(pairs: Pairs, options?: SetOptions): Promise<WriteResult>;
  async set(first: string | Pairs, second?: string | SetOptions, third: SetOptions = {}): Promise<WriteResult> {
    const [pairs, options] =
      typeof first === "string"
        ? ([[[first, second as string]], third] as const)
        : ([pairsOf(first), (second as SetOptions | undefined) ?? {}] as const);
    const { ifAbsent, lease, ttlMs: ttl, encoding, flags } = options;
    const query = {
      ...conditionsOf(options),
      ifAbsent: ifAbsent === true ? 1 : undefined,
      lease,
      ttl,
      encoding,
      flags,
    };
    return this.#write({ method: "POST", body: bodyOf(pairs), query }, options);
  }

  delete(...keys: string[]): Promise<WriteResult>;
  delete(keys: readonly string[], options?: Conditions): Promise<WriteResult>;
  async delete(...args: readonly (string | readonly string[] | Conditions | undefined)[]): Promise<WriteResult> {
    const listed = Array.isArray(args[0]);
    const keys = (listed ? args[0] : args) as readonly string[];
    const options = listed ? ((args[1] as Conditions | undefined) ?? {}) : {};
    for (const [position, key] of keys.entries()) checkedName(key, `keys.${position}`);
    return this.#write({ method: "DELETE", body: JSON.stringify(keys), query: conditionsOf(options) }, options);
  }

  async #write(call: Omit<Call, "path">, options: WriteOptions): Promise<WriteResult> {
    const data = await this.#caller.write({ ...call, path: "/kv" }, options);
    return objectOf<WriteResult>(data, `${call.method} /kv`);
  }
}

function conditionsOf({ ifVersion, ifModifyIndex, fence }: Conditions): Call["query"] & {} {
  return { ifVersion, ifModifyIndex, fence };
}

/** Converts an empty prefix or start to undefined. */
function optional(text: string | undefined, field: string): string | undefined {
  return text === undefined || text === "" ? undefined : checkedName(text, field);
}

function pairsOf(pairs: Pairs): readonly (readonly [string, string])[] {
  return Symbol.iterator in pairs
    ? [...(pairs as Iterable<readonly [string, string]>)]
    : Object.entries(pairs as Readonly<Record<string, string>>);
}

/** Encodes pairs separately: in an intermediate object, the key `__proto__` would not set a field. */
function bodyOf(pairs: readonly (readonly [string, string])[]): string {
  const written = pairs.map(([key, value]) => {
    checkedName(key, "key");
    if (typeof value !== "string") throw invalid(`value of ${key.slice(0, 80)}`, typeof value, "text");
    return `${JSON.stringify(key)}:${JSON.stringify(value)}`;
  });
  return `{${written.join(",")}}`;
}

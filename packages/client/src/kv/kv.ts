import { isDisterError } from "@dister/types";
import type { OperationReply } from "@dister/types/internal";
import {
  type Caller,
  METADATA_OPTIONS,
  type MetadataOptions,
  WRITE_OPTIONS,
  type WriteOptions,
} from "../connection/caller.ts";
import { assertConditions, assertOptions, checkedName, invalid } from "../connection/settings.ts";
import { decodeJson, decodeRecord, encodeJson, encodeValue, type KvRecord, type Value } from "../connection/values.ts";

/** Options of reads whose consistency can be chosen. */
export interface ReadOptions extends MetadataOptions {
  /**
   * `linearizable` (default): includes every write acknowledged before the call. `local`: the state that the node has
   * applied; faster and available without a leader, but possibly stale.
   */
  readonly consistency?: "linearizable" | "local";
}

/** Options of `kv.page`. */
export interface PageOptions extends ReadOptions {
  /** Number of keys, 1 to `LIMITS.pageKeysMax` (default). */
  readonly limit?: number;
  /** Only keys after this one: `next` of the previous page. */
  readonly after?: string;
  /** Groups keys into `folders` if they contain this text after the prefix. */
  readonly separator?: string;
  /**
   * Only keys whose full name contains this text, ignoring case. A page may be empty and still have a `next`. Cannot be combined
   * with `separator`.
   */
  readonly contains?: string;
}

/** A page of keys, sorted by their UTF-8 bytes. */
export interface Page {
  readonly items: readonly KvRecord[];
  /** With `separator`: the distinct prefixes that end with the separator. Each counts as one key for `limit`. */
  readonly folders?: readonly string[];
  /** Value of `after` for the next page; null at the end. */
  readonly next: string | null;
}

/** The current and the earlier versions of a key. */
export interface KeyHistory {
  /** Null for a deleted key. */
  readonly current: KvRecord | null;
  /** The earlier versions, newest first, with the log entry and the time (ISO 8601) that replaced or deleted each, and the token that deleted it. */
  readonly versions: readonly (KvRecord & {
    readonly untilIndex: number;
    readonly until: string;
    readonly deletedBy?: string;
  })[];
}

/**
 * Result of a write. `logId`: the entry that was applied. `changed`: the number of changed keys, services, or instances.
 * `lease`: with `ttlMs`, the id of the new lease.
 */
export type WriteResult = OperationReply<"kv.deleteMany">;

/** Result of a write that sets keys. It adds their new `modifyIndex`, which `ifModifyIndex` takes. */
export type SetResult = OperationReply<"kv.setMany">;

/**
 * Conditions for all keys of a write. If one is false, nothing is written: `DISTER_ERR_CONFLICT`, with the name of the option as
 * `details.condition`. The fence is checked first. A condition that is given as undefined is `DISTER_ERR_INVALID`.
 */
export interface Conditions extends WriteOptions {
  /** Write only if the keys still have this `modifyIndex`, from `kv.record` or a write, so that nobody has written them since. */
  readonly ifModifyIndex?: number;
  /** Write only while a lock is still held. Pass the `fence` of that lock. */
  readonly fence?: string;
}

/** Options of `kv.set` and `kv.setJson`. Like the conditions, `ifAbsent`, `lease`, `ttlMs`, and `keep` cannot be given as undefined. */
export interface SetOptions extends Conditions {
  /** Write only if the keys do not exist. */
  readonly ifAbsent?: boolean;
  /** Id of a lease that deletes the keys when it ends. Without one or `keep`, the keys are permanent. */
  readonly lease?: number;
  /**
   * Attaches the keys to a new lease of this many milliseconds. The result contains its id as `lease`, and the caller must renew
   * it.
   */
  readonly ttlMs?: number;
  /** A number from 0 to 2^64 - 1 in decimal, which is stored with the values. */
  readonly flags?: string | undefined;
  /** Each key keeps its lease and its flags, unless this write names new ones. It has no effect before `dister upgrade finish` from 0.6.0. */
  readonly keep?: boolean;
  /** Why the values are written, at most `LIMITS.keyMessageBytesMax` bytes. It is stored with this version only. */
  readonly message?: string | undefined;
}

/** Keys with their values: an iterable of pairs, or an object, whose own enumerable fields are used. */
export type Pairs<Kind extends Value> = Readonly<Record<string, Kind>> | Iterable<readonly [key: string, value: Kind]>;

/** Keys and values. All keys are ordinary data, including `__proto__`. */
export interface KvClient {
  /**
   * Returns the text of a key, or undefined for a missing key.
   * @throws DisterError `DISTER_ERR_INVALID` if the key holds bytes.
   */
  get(key: string, options?: ReadOptions): Promise<string | undefined>;
  /** Returns the bytes of a key, text in UTF-8, or undefined for a missing key. */
  getBytes(key: string, options?: ReadOptions): Promise<Uint8Array | undefined>;
  /**
   * Returns the parsed JSON of a key, or undefined for a missing key.
   * @throws DisterError `DISTER_ERR_INVALID` if the key holds anything else.
   */
  getJson(key: string, options?: ReadOptions): Promise<unknown>;
  /** Returns the value with its indexes, version, and lease, or undefined for a missing key. */
  record(key: string, options?: ReadOptions): Promise<KvRecord | undefined>;
  /** Returns the newest versions of a key, also of a deleted one. `limit` is 1 to `LIMITS.keyVersionsMax` (default). */
  history(key: string, options?: ReadOptions & { readonly limit?: number }): Promise<KeyHistory>;
  /**
   * Yields all keys with a prefix (default: all keys), sorted by their UTF-8 bytes. Each page is a read of its own, so later
   * keys can include later writes; `timeoutMs` applies to each page.
   */
  list(prefix?: string, options?: ReadOptions): AsyncGenerator<KvRecord, void>;
  /** Returns one page of the keys with a prefix. All keys of a page are read at the same moment. */
  page(prefix?: string, options?: PageOptions): Promise<Page>;
  /**
   * Sets pairs atomically. They are durable on a majority when the promise resolves.
   * @throws DisterError `DISTER_ERR_UNKNOWN_OUTCOME` if the write may have been applied; repeat it with
   *   `details.requestId`.
   */
  set(key: string, value: Value, options?: SetOptions): Promise<SetResult>;
  /** Sets several keys atomically. The values must be all text or all bytes; use a transaction to mix them. */
  set(pairs: Pairs<string> | Pairs<Uint8Array>, options?: SetOptions): Promise<SetResult>;
  /** Sets a key to the text of `JSON.stringify`. Otherwise like {@link set}. */
  setJson(key: string, value: unknown, options?: SetOptions): Promise<SetResult>;
  /**
   * Adds an integer (default: 1, may be negative) to a key atomically, and exactly once. A missing key counts as 0.
   * @throws DisterError `DISTER_ERR_CONFLICT` if the key does not contain an integer, or the sum is not a safe integer; and as
   * {@link set}.
   */
  increment(key: string, by?: number, options?: WriteOptions): Promise<OperationReply<"counter.add">>;
  /** Deletes keys atomically; missing keys are ignored. Otherwise like {@link set}. */
  delete(keys: string | readonly string[], options?: Conditions): Promise<WriteResult>;
  /**
   * Erases the earlier versions of keys, also of deleted keys, from their history and from the changes that watches replay. The
   * current values and their version numbers stay. `changed` is the number of erased versions.
   */
  purge(keys: string | readonly string[], options?: WriteOptions): Promise<WriteResult>;
}

export const READ_OPTIONS = ["consistency", ...METADATA_OPTIONS] as const;
const HISTORY_OPTIONS = ["limit", ...READ_OPTIONS] as const;
const PAGE_OPTIONS = ["limit", "after", "separator", "contains", ...READ_OPTIONS] as const;
const CONDITIONS = ["ifModifyIndex", "fence"] as const;
const DELETE_OPTIONS = [...CONDITIONS, ...WRITE_OPTIONS] as const;
const SET_OPTIONS = ["ifAbsent", "lease", "ttlMs", "flags", "keep", "message", ...DELETE_OPTIONS] as const;

export class Kv implements KvClient {
  readonly #caller: Caller;
  readonly #namespace: string;

  /** @param namespace - prefix that is added to every key on its way to the cluster, and removed on its way back. */
  constructor(caller: Caller, namespace: string) {
    this.#caller = caller;
    this.#namespace = namespace;
  }

  async get(key: string, options: ReadOptions = {}): Promise<string | undefined> {
    const query = { key: this.#absolute(key), consistency: options.consistency };
    return await this.#caller.call("kv.value", { query }, options, READ_OPTIONS).catch(ignoreMissingKey);
  }

  async getBytes(key: string, options?: ReadOptions): Promise<Uint8Array | undefined> {
    const value = (await this.record(key, options))?.value;
    return typeof value === "string" ? new TextEncoder().encode(value) : value;
  }

  async getJson(key: string, options?: ReadOptions): Promise<unknown> {
    const record = await this.record(key, options);
    return record && decodeJson(record.value, this.#absolute(key));
  }

  async record(key: string, options: ReadOptions = {}): Promise<KvRecord | undefined> {
    const query = { key: this.#absolute(key), consistency: options.consistency } as const;
    const record = await this.#caller.call("kv.get", { query }, options, READ_OPTIONS).catch(ignoreMissingKey);
    return record && decodeRecord(record, this.#namespace);
  }

  async history(key: string, options: ReadOptions & { readonly limit?: number } = {}): Promise<KeyHistory> {
    const { limit, consistency } = options;
    const query = { key: this.#absolute(key), limit, consistency };
    const { current, versions } = await this.#caller.call("kv.history", { query }, options, HISTORY_OPTIONS);
    return {
      current: current && decodeRecord(current, this.#namespace),
      versions: versions.map((version) => decodeRecord(version, this.#namespace)),
    };
  }

  async *list(prefix = "", options: ReadOptions = {}): AsyncGenerator<KvRecord, void> {
    assertOptions(options, READ_OPTIONS);
    for (let after: string | null = ""; after !== null;) {
      const page: Page = await this.page(prefix, { ...options, after });
      yield* page.items;
      after = page.next;
    }
  }

  async page(prefix = "", options: PageOptions = {}): Promise<Page> {
    const namespace = this.#namespace;
    const query = {
      prefix: absolutePrefix(prefix, namespace) || undefined,
      limit: options.limit,
      after: options.after ? this.#absolute(options.after, "after") : undefined,
      separator: options.separator ? checkedName(options.separator, "separator") : undefined,
      contains: options.contains ? checkedName(options.contains, "contains") : undefined,
      consistency: options.consistency,
    } as const;
    const { items, folders, next } = await this.#caller.call("kv.list", { query }, options, PAGE_OPTIONS);
    return {
      items: items.map((item) => decodeRecord(item, namespace)),
      ...(folders && { folders: folders.map((folder) => folder.slice(namespace.length)) }),
      next: next?.slice(namespace.length) ?? null,
    };
  }

  set(key: string, value: Value, options?: SetOptions): Promise<SetResult>;
  set(pairs: Pairs<string> | Pairs<Uint8Array>, options?: SetOptions): Promise<SetResult>;
  async set(first: string | Pairs<Value>, second?: Value | SetOptions, third?: SetOptions): Promise<SetResult> {
    const isOne = typeof first === "string";
    const options = (isOne ? third : (second as SetOptions | undefined)) ?? {};
    const { body, encoding } = this.#encodePairs(isOne ? [[first, second as Value]] : entries(first));
    if (!isOne && third !== undefined)
      throw invalid("options", "a third argument", "the options right after the pairs");
    assertConditions(options, [...CONDITIONS, "ifAbsent", "lease", "ttlMs", "keep"]);
    const { ifModifyIndex, fence, ifAbsent, lease, ttlMs, flags, keep, message } = options;
    const query = {
      ifModifyIndex,
      fence,
      ifAbsent: ifAbsent || undefined,
      lease,
      ttlMs,
      encoding,
      flags,
      keep: keep || undefined,
      message,
    };
    return await this.#caller.call("kv.setMany", { query, body }, options, SET_OPTIONS);
  }

  async setJson(key: string, value: unknown, options?: SetOptions): Promise<SetResult> {
    return await this.set(key, encodeJson(value, this.#absolute(key)), options);
  }

  async increment(key: string, by = 1, options: WriteOptions = {}): Promise<OperationReply<"counter.add">> {
    return await this.#caller.call("counter.add", { query: { key: this.#absolute(key) }, body: { by } }, options);
  }

  async delete(keys: string | readonly string[], options: Conditions = {}): Promise<WriteResult> {
    const body = [keys].flat().map((key) => this.#absolute(key));
    assertConditions(options, CONDITIONS);
    const { ifModifyIndex, fence } = options;
    return await this.#caller.call("kv.deleteMany", { query: { ifModifyIndex, fence }, body }, options, DELETE_OPTIONS);
  }

  async purge(keys: string | readonly string[], options: WriteOptions = {}): Promise<WriteResult> {
    return await this.#caller.call("kv.purge", { body: [keys].flat().map((key) => this.#absolute(key)) }, options);
  }

  #absolute(key: string, field = "key"): string {
    return this.#namespace + checkedName(key, field);
  }

  #encodePairs(pairs: Iterable<readonly [string, Value]>) {
    // Without a prototype, `__proto__` is an ordinary key.
    const body: Record<string, string> = Object.create(null);
    let isText: boolean | undefined;
    for (const [name, value] of pairs) {
      const key = this.#absolute(name);
      body[key] = typeof value === "string" ? value : encodeValue(value, key).value;
      isText ??= typeof value === "string";
      if (isText !== (typeof value === "string"))
        throw invalid(
          "pairs",
          "text and bytes",
          "one kind; txn takes both",
          "one call cannot set both text and bytes. Use txn() to write them together",
        );
    }
    return { body, encoding: isText === false ? ("base64" as const) : undefined };
  }
}

/** Prepends the namespace to a prefix. Unlike a key, a prefix may be empty. */
export function absolutePrefix(prefix: string, namespace: string): string {
  return prefix === "" ? namespace : namespace + checkedName(prefix, "prefix");
}

export function ignoreMissingKey(error: unknown): undefined {
  if (!isDisterError(error, "DISTER_ERR_KEY_NOT_FOUND")) throw error;
}

function entries(pairs: Pairs<Value>): Iterable<readonly [string, Value]> {
  return Symbol.iterator in pairs ? (pairs as Iterable<readonly [string, Value]>) : Object.entries(pairs);
}

/** For a record that is read in order to be changed and written back. */
export interface RevisionsOption {
  /** Adds the `revision` of each record. A write of that record then fails with `DISTER_ERR_CONFLICT` if another has changed it. */
  readonly revisions?: boolean | undefined;
}

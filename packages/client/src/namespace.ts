import type { LockView } from "@dister/types/internal";
import { type Config, type ConfigOptions, openConfig } from "./config/config.ts";
import type { StandardSchema } from "./config/config-schema.ts";
import { CALL_OPTIONS, type CallOptions, type WriteOptions } from "./connection/caller.ts";
import type { Core } from "./connection/core.ts";
import { checkedName } from "./connection/settings.ts";
import {
  type Campaign,
  type CampaignOptions,
  campaign,
  type LockedWork,
  type OnceOptions,
  type OnceResult,
  once,
  withLock,
} from "./coordination/coordination.ts";
import { type Lock, type LockOptions, lock, type ReleaseLockOptions, releaseLock } from "./coordination/lock.ts";
import { absolutePrefix, Kv, type KvClient } from "./kv/kv.ts";
import { runTransaction, type Transaction, type TransactionResult } from "./kv/txn.ts";
import { refusingSurplus } from "./last-argument.ts";
import { type WatchOptions, watch } from "./watches/watch.ts";
import type { WatchEvent, WatchedName } from "./watches/watch-events.ts";

/**
 * A view of the keys and locks under a prefix. Names in arguments and results are relative to the prefix; errors show the full
 * names. A `fence` and the id of a lease are valid in every namespace.
 */
export interface Namespace {
  readonly kv: KvClient;
  /**
   * Compares keys, and then runs one of two lists of operations atomically.
   * @example
   * ```js
   * const { succeeded } = await client.txn({
   *   compare: [{ key: "stock/tea", value: "1" }],
   *   then: [{ op: "put", key: "stock/tea", value: "0" }],
   * });
   * ```
   */
  txn(transaction: Transaction, options?: WriteOptions): Promise<TransactionResult>;
  /**
   * Acquires a lock with a lease of its own; requests are served in order. It waits through outages.
   * @throws DisterError `DISTER_ERR_LOCK_HELD` after `waitMs`; `DISTER_ERR_LOCK_NESTED` if the call comes from a function that
   *   this client runs under the same lock, with `withLock`, `once`, or `campaign`. Browsers cannot detect that, so the call waits.
   */
  lock(name: string, options?: LockOptions): Promise<Lock>;
  /**
   * Runs a function under a lock, and releases it when the function has ended.
   * @throws DisterError as {@link lock}; `DISTER_ERR_LEASE_NOT_FOUND` if the lock was lost while the function ran.
   * @example
   * ```js
   * await client.withLock("report", ({ fence }) => client.kv.set("report/state", "sent", { fence }));
   * ```
   */
  withLock<T>(name: string, work: LockedWork<T>, options?: LockOptions): Promise<T>;
  /**
   * Takes part in an election, which is a lock, and calls `lead` each time this process wins. The process leads until the signal
   * passed to `lead` aborts, even if `lead` has returned. It then campaigns again, and also does so after `lead` throws.
   */
  campaign(name: string, lead: LockedWork<unknown>, options?: CampaignOptions): Campaign;
  /**
   * Runs a job unless a call with the same name has already done it, in any process. Concurrent callers wait, and one of them
   * takes over if the job throws or its process dies. When the job returns, the key `<name>.done` marks it as done, unless the
   * job has read its `signal` and the signal has aborted.
   * @throws the error of the job, and as {@link lock}.
   */
  once<T>(name: string, job: LockedWork<T>, options?: OnceOptions): Promise<OnceResult<T>>;
  /** Returns the holder of a lock, which is the leader of an election; null for none. */
  holder(name: string, options?: CallOptions): Promise<LockView["holder"]>;
  /**
   * Takes a stuck lock away from its holder, whose signal aborts. A holder that is cut off notices that only when its TTL has
   * passed. So the next waiter gets the lock after that TTL, but at most a minute, and then the holder's `delayMs`.
   * Needs the rights to read and write the name, and either `admin` or a token with the same name as the holder's token.
   * @returns the former holder; null for a free lock.
   * @throws DisterError `DISTER_ERR_CONFLICT` if the lock is not held with `token`, or has changed its holder during the call.
   */
  releaseLock(name: string, options?: ReleaseLockOptions): Promise<LockView["holder"]>;
  /** Returns the locks that are in use: all, or those with a prefix. */
  locks(options?: CallOptions & { readonly prefix?: string }): Promise<LockView[]>;
  /**
   * Opens typed configuration: a key with JSON that is validated by a schema and followed until `close`. A bad value is reported to
   * `onError` and skipped. Without the cluster, it starts within about two seconds from a node's local state, from the file in
   * `cacheDir`, or from `guess`. It uses `initial` only if the key is known to be missing.
   * @throws DisterError if there is no valid value at all, or the token cannot read the key.
   * @example
   * ```js
   * using limits = await client.config("limits", z.object({ perMinute: z.number() }), { initial: { perMinute: 60 } });
   * console.log(limits.value.perMinute);
   * ```
   */
  config<Output, Input = Output>(
    key: string,
    schema: StandardSchema<Output, Input>,
    options?: ConfigOptions<NoInfer<Input>>,
  ): Promise<Config<Output, Input>>;
  /** Follows keys or a lock. */
  watch<Target extends WatchedName>(watched: Target, options?: WatchOptions): AsyncGenerator<WatchEvent<Target>, void>;
  /** Returns a nested namespace with a prefix such as `shop/`. It uses the same connection, and ends with the client. */
  namespace(prefix: string): Namespace;
}

/** The number of parameters of each method with options. */
const PARAMETERS = {
  kv: {
    get: 2,
    getBytes: 2,
    getJson: 2,
    record: 2,
    history: 2,
    list: 2,
    page: 2,
    set: 3,
    setJson: 3,
    increment: 3,
    delete: 2,
    purge: 2,
  },
  namespace: {
    txn: 2,
    lock: 2,
    withLock: 3,
    campaign: 3,
    once: 3,
    holder: 2,
    releaseLock: 2,
    locks: 1,
    watch: 2,
  },
  config: { config: 3 },
} as const;

/** The methods that bring the code of `config` into a bundle. */
export type ConfigMethod = "config" | "namespace";

export function configMethods(core: Core, namespace: string): Pick<Namespace, ConfigMethod> {
  const methods: Pick<Namespace, ConfigMethod> = {
    config: async (key, schema, options) => openConfig(core, namespace + checkedName(key, "key"), schema, options),
    namespace(prefix) {
      const inner = absolutePrefix(prefix, namespace);
      return { ...namespaceMethods(core, inner), ...configMethods(core, inner) };
    },
  };
  return refusingSurplus(methods, PARAMETERS.config);
}

/** Creates the other methods of a namespace. The client itself is the namespace with an empty prefix. */
export function namespaceMethods(core: Core, namespace: string): Omit<Namespace, ConfigMethod> {
  const { caller } = core;
  const absolute = (name: string): string => namespace + checkedName(name);
  const methods: Omit<Namespace, ConfigMethod> = {
    kv: refusingSurplus(new Kv(caller, namespace), PARAMETERS.kv),
    txn: (transaction, options) => runTransaction({ caller, namespace }, transaction, options),
    lock: async (name, options) => Object.assign(await lock(core, absolute(name), options), { name }),
    withLock: async (name, work, options) => withLock(core, absolute(name), work, options),
    campaign: (name, lead, options) => campaign(core, absolute(name), lead, options),
    once: async (name, job, options) => once(core, absolute(name), job, options),
    async holder(name, options) {
      const { holder } = await caller.call("lock.get", { query: { name: absolute(name) } }, options);
      return holder;
    },
    releaseLock: async (name, options) => releaseLock(core, absolute(name), options),
    async locks(options = {}) {
      const query = { prefix: absolutePrefix(options.prefix ?? "", namespace) || undefined, limit: 0 };
      const locks = await caller.call("lock.list", { query }, options, ["prefix", ...CALL_OPTIONS]);
      return locks.items.map((view) => ({ ...view, name: view.name.slice(namespace.length) }));
    },
    watch: (watched, options) => watch(core, watched, options, namespace),
  };
  return refusingSurplus(methods, PARAMETERS.namespace);
}

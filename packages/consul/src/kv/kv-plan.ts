import { isUtf8 } from "node:buffer";
import { compareText } from "@dister/model/collections";
import { prefixIncludes } from "@dister/model/keys";
import { type KvRecord, LIMITS } from "@dister/types";
import type { BackendState, Comparison, TxnOperation } from "@dister/types/internal";
import { ConsulError } from "../base/errors.ts";
import { leaseIdOf } from "../base/session-id.ts";

/** The verbs of Consul's transactions, with the rights that each needs. A condition counts as a read. */
export const VERBS = {
  set: ["kv:write"],
  cas: ["kv:write", "kv:read"],
  lock: ["kv:write"],
  unlock: ["kv:write"],
  delete: ["kv:write"],
  "delete-cas": ["kv:write", "kv:read"],
  "delete-tree": ["kv:write"],
  get: ["kv:read"],
  "get-or-empty": ["kv:read"],
  "get-tree": ["kv:read"],
  "check-index": ["kv:read"],
  "check-session": ["kv:read"],
  "check-not-exists": ["kv:read"],
} as const;

/** An operation of a transaction, or a single write. */
export interface KvOperation {
  readonly verb: keyof typeof VERBS;
  readonly key: string;
  readonly value: Buffer;
  /** The 64-bit flags of the key, as a decimal string. */
  readonly flags: string;
  readonly index: number;
  readonly session: string;
}

export interface KvError {
  readonly OpIndex: number;
  readonly What: string;
  /** True if the operation names a session that does not exist. Consul does not have this field. */
  readonly isInvalidSession?: boolean;
}

type PlanState = Pick<BackendState, "kv" | "kvPage" | "lease">;

/** A placeholder in results for the log index of the transaction, which is not known until it is written. */
export const PENDING = -1;

/**
 * Translates a Consul transaction into a dister transaction by simulating it on a state, without changing that state. This is
 * needed because each Consul operation sees the effect of earlier ones, whereas dister evaluates all comparisons first. The plan
 * consists of the writes, and of comparisons for everything on which the writes and the results depend.
 */
export class KvPlan {
  readonly compare: Comparison[] = [];
  readonly writes: TxnOperation[] = [];
  readonly results: KvRecord[] = [];
  readonly errors: KvError[] = [];
  readonly #state: PlanState;
  readonly #written = new Map<string, KvRecord | undefined>();
  readonly #deletedTrees: string[] = [];
  #treeKeys = 0;

  constructor(state: PlanState, operations: readonly KvOperation[]) {
    this.#state = state;
    for (const [OpIndex, operation] of operations.entries()) {
      const What = this.#run(operation);
      if (What === undefined) continue;
      const isInvalidSession = operation.verb === "lock" && this.#leaseOf(operation) === undefined;
      this.errors.push({ OpIndex, What, isInvalidSession });
    }
  }

  /** Simulates one operation. @returns the reason if it fails, as do the methods for the verbs. */
  #run(operation: KvOperation): string | undefined {
    const { verb, key, index } = operation;
    switch (verb) {
      case "set":
        return this.#put(operation, this.#holder(key));
      case "cas": {
        const old = this.#read(key);
        return (old?.modifyIndex ?? 0) === index
          ? this.#put(operation, old)
          : `failed to set key "${key}", index is stale`;
      }
      case "lock":
        return this.#lock(operation);
      case "unlock":
        return this.#unlock(operation);
      case "delete":
        return this.#delete(key);
      case "delete-cas":
        return (this.#read(key)?.modifyIndex ?? index) === index
          ? this.#delete(key)
          : `failed to delete key "${key}", index is stale`;
      case "delete-tree":
        return this.#deleteTree(key);
      case "get-tree":
        return this.#getTree(key);
      default:
        return this.#getOrCheck(operation);
    }
  }

  #getOrCheck({ verb, key, index, session }: KvOperation): string | undefined {
    const empty = { key, value: "", createIndex: 0, modifyIndex: 0, version: 0 };
    const record: KvRecord | undefined = this.#read(key) ?? (verb === "get-or-empty" ? empty : undefined);
    if (verb === "check-not-exists") return record && `key "${key}" exists`;
    if (record === undefined) return `key "${key}" doesn't exist`;
    if (verb === "check-index" && record.modifyIndex !== index) {
      return `failed index check for key "${key}", current modify index ${record.modifyIndex} != ${index}`;
    }
    if (verb === "check-session" && !(session === "" ? record.lease === undefined : isHolder(session, record))) {
      return `failed session check for key "${key}"`;
    }
    this.results.push(verb.startsWith("get") ? record : { ...record, value: "" });
    return undefined;
  }

  #leaseOf({ session }: KvOperation): KvRecord["lease"] {
    return this.#state.lease(leaseIdOf(session) ?? 0)?.id;
  }

  #lock(operation: KvOperation): string | undefined {
    const { key, session } = operation;
    const lease = this.#leaseOf(operation);
    if (lease === undefined) return `invalid session "${session}"`;
    const old = this.#holder(key);
    if (old?.lease === lease) return this.#put(operation, old);
    if (old?.lease !== undefined) return `failed to lock key "${key}", lock is already held`;
    // Leave the lock delay to a comparison, because only the state machine knows the time.
    this.#expect("delay", key, 0);
    return this.#put(operation, { lease, lockIndex: (old?.lockIndex ?? 0) + 1 });
  }

  #unlock(operation: KvOperation): string | undefined {
    const { key, session } = operation;
    const old = this.#holder(key);
    if (old !== undefined && isHolder(session, old)) return this.#put(operation, { lockIndex: old.lockIndex ?? 0 });
    return `failed to unlock key "${key}", lock isn't held, or is held by another session`;
  }

  #put(
    { key, value, flags }: KvOperation,
    { lease, lockIndex }: Pick<KvRecord, "lease" | "lockIndex"> = {},
  ): undefined {
    const content: Omit<KvRecord, "createIndex" | "modifyIndex" | "version"> = {
      key,
      ...(isUtf8(value) ? { value: value.toString() } : { value: value.toString("base64"), encoding: "base64" }),
      ...(flags !== "0" && { flags }),
      ...(lease && { lease }),
      ...(lockIndex && { lockIndex }),
    };
    const old = this.#peek(key);
    const isSame = (["value", "encoding", "flags", "lease"] as const).every((field) => old?.[field] === content[field]);
    if (!isSame) {
      this.writes.push({ type: "put", ...content });
      this.#written.set(key, {
        ...content,
        createIndex: old?.createIndex ?? PENDING,
        modifyIndex: PENDING,
        version: 0,
      });
    }
    this.results.push({ ...this.#read(key)!, value: "" });
  }

  #delete(key: string): undefined {
    this.writes.push({ type: "delete", key });
    this.#written.set(key, undefined);
  }

  #deleteTree(prefix: string): undefined {
    this.writes.push({ type: "deletePrefix", prefix });
    this.#deletedTrees.push(prefix);
    for (const key of this.#written.keys()) if (prefixIncludes(prefix, key)) this.#written.delete(key);
  }

  #getTree(prefix: string): undefined {
    const max = LIMITS.consulTreeKeysMax;
    const stored = this.#state.kvPage({ prefix, after: "", limit: max + 1 });
    this.#treeKeys += stored.length;
    if (this.#treeKeys > max) throw new ConsulError(413, `get-tree reads more than ${max} keys`);
    // Compare each key and the count. If all of these keys still exist, an equal count proves that no key was added.
    for (const { key, modifyIndex } of stored) this.#expect("modifyIndex", key, modifyIndex);
    this.#expect("count", prefix, stored.length);
    const keys = new Set(
      [...stored.map(({ key }) => key), ...this.#written.keys()].filter((key) => prefixIncludes(prefix, key)),
    );
    this.results.push(...[...keys].sort(compareText).flatMap((key) => this.#peek(key) ?? []));
  }

  /**
   * Reads a key to find out which session has locked it. The transaction then depends only on the key's creation and its lock,
   * not on its value, so a concurrent write of the value causes no conflict.
   */
  #holder(key: string): KvRecord | undefined {
    return this.#read(key, ["createIndex", "lease", "lockIndex"]);
  }

  #read(
    key: string,
    fields: readonly (Comparison["field"] & keyof KvRecord)[] = ["modifyIndex"],
  ): KvRecord | undefined {
    const record = this.#peek(key);
    if (!this.#isChanged(key)) for (const field of fields) this.#expect(field, key, record?.[field] ?? 0);
    return record;
  }

  #peek(key: string): KvRecord | undefined {
    return this.#isChanged(key) ? this.#written.get(key) : this.#state.kv(key);
  }

  #isChanged(key: string): boolean {
    return this.#written.has(key) || this.#deletedTrees.some((prefix) => prefixIncludes(prefix, key));
  }

  #expect(field: Comparison["field"], name: string, to: Comparison["to"]): void {
    this.compare.push({ field, name, is: "=", to });
  }
}

function isHolder(session: string, { lease }: KvRecord): boolean {
  return lease !== undefined && lease === leaseIdOf(session);
}

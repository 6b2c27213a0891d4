import { logIdIndex } from "@dister/types";
import type { Core } from "../connection/core.ts";
import type { Lock } from "../coordination/lock.ts";
import { Kv } from "../kv/kv.ts";
import { type Condition, type Operation, runTransaction } from "../kv/txn.ts";
import { Ended, INTERRUPTED } from "./rollout-record.ts";

/** Lets a rollout write only while it holds its lock, and no other client has written one of its keys. */
export class RolloutGuard {
  readonly #core: Core;
  readonly #lock: Lock;
  /** The key that is rolled out. */
  readonly #key: string;
  readonly #signal: AbortSignal;
  /** The `modifyIndex` that each key must still have. */
  readonly #expected = new Map<string, number>();

  constructor(core: Core, lock: Lock, key: string, signal: AbortSignal) {
    this.#core = core;
    this.#lock = lock;
    this.#key = key;
    this.#signal = signal;
  }

  /**
   * Makes every later call of `transact` fail unless the key still has this `modifyIndex`.
   * @param modifyIndex - 0 if the key must not exist.
   */
  expect(key: string, modifyIndex: number): void {
    this.#expected.set(key, modifyIndex);
  }

  /**
   * Runs operations in a transaction, provided that the rollout still holds its lock and nobody else has changed its keys. Later
   * calls also check the keys that these operations write. With no operations, it only makes the check.
   * @throws Ended if the lock is lost, or a key has changed.
   */
  async transact(then: readonly Operation[]): Promise<void> {
    const { caller, platform, tasks } = this.#core;
    const [key, signal] = [this.#key, this.#signal];
    const expected = [...this.#expected];
    const compare: Condition[] = [
      { lock: this.#lock.name, token: this.#lock.token },
      ...expected.map(([name, modifyIndex]) => ({ key: name, modifyIndex })),
    ];
    const options = { signal, ...(then.length > 0 && { requestId: platform.uniqueId() }) };
    const attempt = () => runTransaction({ caller, namespace: "" }, { compare, then }, options);
    const { succeeded, logid } = await tasks.retry(attempt, signal);
    if (succeeded) {
      for (const operation of then) if (operation.op === "put") this.expect(operation.key, logIdIndex(logid));
      return;
    }
    // These reads only find the reason. They are not part of the transaction, which cannot return large values.
    const read = ([name]: [string, number]) => tasks.retry(() => new Kv(caller, "").record(name, { signal }), signal);
    const results = await Promise.all(expected.map(read));
    const at = expected.findIndex(([, modifyIndex], one) => (results[one]?.modifyIndex ?? 0) !== modifyIndex);
    const name = expected[at]?.[0];
    const by = results[at]?.author === undefined ? "" : ` by ${results[at].author}`;
    if (name === key) throw new Ended("conflict", { reason: `${key} was changed${by} in the meantime` });
    const holder = await caller.call("lock.get", { query: { name: this.#lock.name } }, { signal });
    if (holder.holder?.token !== this.#lock.token) throw new Ended(INTERRUPTED.status, INTERRUPTED.failure!);
    throw new Ended("aborted", { reason: `${name} was changed${by}` });
  }
}

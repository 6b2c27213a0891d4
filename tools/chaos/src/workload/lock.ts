import type { Client, Lock } from "@dister/client";
import { checkLocks, type GuardedWrite, type LockHold } from "@dister/linearizability";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import { PausableProcess } from "./pausable-process.ts";
import { type SdkAnswer, SdkCalls } from "./sdk.ts";
import type { Workload, WorkloadParts } from "./workload.ts";

const LOCKS = 5;
const TTL_MS_MIN = 1_000;
const TTL_MS_MAX = 2_500;
const WAIT_MS_MIN = 500;
const WAIT_MS_MAX = 4_000;
/** Short enough that a client continues to wait at another node while its first one is paused. */
const TIMEOUT_MS_MIN = 600;
const TIMEOUT_MS_MAX = 6_000;
const STEP_MS = 40;
/** Time limit for a lock in a healed cluster: all leases of missing clients have ended by then. */
const FINAL_WAIT_MS = 30_000;
const SETTLE_TRIES = 20;

type MutableHold = { -readonly [Field in keyof LockHold]: LockHold[Field] };
type MutableWrite = { -readonly [Field in keyof GuardedWrite]: GuardedWrite[Field] };

/** A write with an unknown outcome. */
interface Unknown {
  readonly write: MutableWrite;
  readonly value: string;
  readonly requestId: string;
}

/** A client with a lock. */
interface Holder {
  readonly client: Client;
  readonly lock: Lock;
  readonly hold: MutableHold;
  readonly process: PausableProcess;
}

/**
 * Clients take locks with short leases, write with their fencing tokens, and release the locks, or are paused for longer than their
 * lease, or end. A lock has one holder at a time, and only its writes are applied.
 */
export class LockWorkload implements Workload {
  readonly name = "lock";
  readonly perSecond = 6;
  readonly #parts: WorkloadParts;
  readonly #calls: SdkCalls;
  readonly #holds: MutableHold[] = [];
  readonly #writes: MutableWrite[] = [];
  readonly #unknown: Unknown[] = [];
  readonly #violations: string[] = [];
  #values = 0;

  constructor(parts: WorkloadParts) {
    this.#parts = parts;
    this.#calls = new SdkCalls(this.name, parts.tally);
  }

  get evidence(): readonly object[] {
    return [...this.#holds, ...this.#writes];
  }

  async step(): Promise<void> {
    const { chance, api } = this.#parts;
    const name = this.#nameOf(chance.integer(0, LOCKS - 1));
    const waitMs = chance.magnitude(WAIT_MS_MIN, WAIT_MS_MAX);
    const holder = await this.#acquire(name, chance.integer(0, api.nodeCount - 1), waitMs);
    if (holder === undefined) return;
    for (let left = chance.magnitude(2, 150); left > 0 && !holder.lock.signal.aborted; left--) {
      if (chance.is(0.3)) await this.#write(holder);
      await this.#hold(holder);
    }
    const end = chance.integer(1, 100);
    if (end <= 35) {
      holder.process.pause();
      await sleep(systemClock, chance.integer(TTL_MS_MIN / 2, TTL_MS_MAX * 2));
      holder.process.resume();
      // The client does not know yet that it may have lost the lock.
      await this.#write(holder);
      await this.#hold(holder);
    }
    // The process ends without a release.
    if (end > 80) return holder.process.pause();
    await this.#release(holder);
    if (end % 2 === 0) await this.#write(holder);
  }

  #nameOf(position: number): string {
    return `${this.#parts.prefix}${position}`;
  }

  async #acquire(name: string, node: number, waitMs: number): Promise<Holder | undefined> {
    const process = new PausableProcess();
    const { chance, connect } = this.#parts;
    const timeoutMs = chance.magnitude(TIMEOUT_MS_MIN, TIMEOUT_MS_MAX);
    const client = connect(node, { fetch: process.fetch, timeoutMs }, { clock: process.clock });
    const ttlMs = chance.integer(TTL_MS_MIN, TTL_MS_MAX);
    const answer = await this.#calls.run("write", () => client.lock(name, { ttlMs, waitMs }));
    const { value: lock, startMs: requestedAt, endMs: acquiredAt } = answer;
    if (lock === undefined) return undefined;
    const times = { requestedAt, acquiredAt, heldUntil: requestedAt, releasedAt: Number.POSITIVE_INFINITY };
    const hold = { lock: name, token: lock.token, ...times };
    this.#holds.push(hold);
    return { client, lock, hold, process };
  }

  /** Keeps the lock for a moment. */
  async #hold({ lock, hold, process }: Holder): Promise<void> {
    const nowMs = performance.now();
    await sleep(process.clock, STEP_MS);
    // Timers fire in order: if the lease had ended before, its signal would have aborted by now, however late this process is.
    if (!lock.signal.aborted) hold.heldUntil = nowMs;
  }

  async #write({ client, lock: { name, token, fence } }: Holder): Promise<void> {
    const value = `${token} ${++this.#values}`;
    const answer = await this.#calls.run("write", () => client.kv.set(`${name}/guarded`, value, { fence }));
    const write = { lock: name, token, invokedAt: answer.startMs, ...resultOf(answer) };
    this.#writes.push(write);
    if (answer.requestId !== undefined) this.#unknown.push({ write, value, requestId: answer.requestId });
  }

  async #release({ lock, hold }: Holder): Promise<void> {
    const isHeld = !lock.signal.aborted;
    const { outcome, endMs } = await this.#calls.run("write", () => lock.release());
    if (isHeld && outcome === "ok") hold.releasedAt = endMs;
  }

  async settle(): Promise<void> {
    for (let position = 0; position < LOCKS; position++) {
      for (let node = 0; node < this.#parts.api.nodeCount; node++) {
        const holder = await this.#acquire(this.#nameOf(position), node, FINAL_WAIT_MS);
        if (holder !== undefined) {
          await this.#write(holder);
          await this.#release(holder);
        } else this.#violations.push(`node ${node + 1} of a healed cluster does not grant ${this.#nameOf(position)}`);
      }
    }
    for (const unknown of this.#unknown.splice(0)) await this.#resolve(unknown);
  }

  /** Repeats a write with its request id: it returns the log id if the write was applied, and is refused otherwise. */
  async #resolve({ write, value, requestId }: Unknown): Promise<void> {
    const { lock, token } = write;
    for (let tries = 0; tries < SETTLE_TRIES; tries++) {
      const client = this.#parts.connect(tries % this.#parts.api.nodeCount);
      const options = { fence: `${lock}:${token}`, requestId };
      const answer = await this.#calls.run("write", () => client.kv.set(`${lock}/guarded`, value, options));
      const result = resultOf(answer);
      if (result.outcome === "unknown") continue;
      Object.assign(write, result);
      return;
    }
    this.#violations.push(`the outcome of ${requestId} is still unknown in a healed cluster`);
  }

  violations(): string[] {
    return [
      ...checkLocks(this.#holds, this.#writes).map(({ kind, message }) => `${kind}: ${message}`),
      ...this.#violations,
    ];
  }
}

/** Only a conflict proves that the token was refused. */
function resultOf({
  outcome,
  code,
  value,
  endMs,
}: SdkAnswer<{ logId: number }>): Omit<GuardedWrite, "lock" | "token" | "invokedAt"> {
  const isRefused = code === "DISTER_ERR_CONFLICT";
  return { completedAt: endMs, outcome: isRefused || outcome === "ok" ? outcome : "unknown", logId: value?.logId };
}

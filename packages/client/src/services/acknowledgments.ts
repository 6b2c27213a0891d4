import { LIMITS, type LogId } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import type { Core } from "../connection/core.ts";
import type { Scope } from "../connection/tasks.ts";

/** How up to date this process's view of a service is. */
export interface CallerPosition {
  /** The log id of the state from which the process chooses instances; 0 until the watch has delivered one. */
  readonly logId: LogId;
  /** The ids of the instances that have been taken out of use as of `logId`, but still have open requests from this process. */
  readonly busy: readonly string[];
}

interface Table {
  readonly position: CallerPosition;
  readonly instances: { readonly size: number };
  /** Resolves when the table has the corrections of its node, or the node has failed to send them. */
  readonly takeCorrections: () => Promise<void>;
}

type Parts = Pick<Core, "settings" | "platform" | "tasks"> & {
  readonly caller: Pick<Core["caller"], "call" | "state">;
};

/** Milliseconds for which an acknowledgment stays open. It is below a minute, after which proxies close idle connections. */
const WAIT_MS = 50_000;
/** Longest wait for the table to catch up, and for the reply to the last acknowledgment, in milliseconds. */
const CATCH_UP_MS = 2_000;
const TICK_MS = 1_000;
/** If the timer has not run for this long, the process was stalled, and drains may have stopped waiting for it. */
const STALL_MS = LIMITS.subscriberAbsenceMsMax / 2;

/**
 * Makes each drain of a service's instances wait until this process has stopped using the drained instance. It keeps one long
 * poll open at any node, which states the log id up to which this process knows the service, and which drained instances it still
 * has requests to. The node replies only when a drain needs a newer statement, so other changes cost nothing.
 *
 * The process is *unconfirmed* at its start and after its event loop has stalled, because a drain may have finished without
 * waiting for it. It is *confirmed* once a node has answered a poll, and the process's copy of the instances is up to date.
 */
export class Acknowledgments {
  readonly #parts: Parts;
  readonly #service: string;
  readonly #table: Table;
  /**
   * What `run` is waiting for at present: either a node's reply, or an update of this process's copy of the instances. `changed`
   * ends the wait once `isOver` returns true.
   */
  #step: { readonly scope: Scope; readonly isOver: () => boolean } | undefined;
  /**
   * Present while this process may have missed a drain, because it has just started or was stalled. Requests wait for it to abort
   * before they choose an instance.
   */
  #confirmation: AbortController | undefined = new AbortController();
  /** The promise that `confirmed` returns to all its callers. It resolves when `#confirmation` aborts, or after `CATCH_UP_MS`. */
  #confirming: Promise<void> | undefined;
  #tickedMs: number;

  constructor(parts: Parts, service: string, table: Table) {
    this.#parts = parts;
    this.#service = service;
    this.#table = table;
    this.#tickedMs = parts.platform.clock.nowMs();
  }

  /**
   * Keeps telling the cluster which drains this process has applied, until the signal aborts. After that, drains no longer wait
   * for this process.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { tasks, caller } = this.#parts;
    void this.#tick(signal);
    while (!signal.aborted)
      await tasks
        .retry(
          () => this.#acknowledge(signal),
          signal,
          () => true,
        )
        .catch(() => undefined);
    this.#confirmation?.abort();
    if (caller.state.status !== "connected") return;
    const input = { query: { ...this.#position(), leave: true }, retries: 0 } as const;
    await caller.call("subscriber.acknowledge", input, { timeoutMs: CATCH_UP_MS }).catch(() => undefined);
  }

  /**
   * Call this after each change of the service's instances, and at the end of each request to an instance that is out of use.
   * Either event may let a waiting drain finish.
   */
  changed(): void {
    if (this.#step?.isOver()) this.#step.scope.end();
  }

  /**
   * Await this before choosing an instance. If this process has just started or was stalled, it may have missed a drain, and the
   * promise resolves once its copy of the instances is up to date. If no node answers, the promise resolves after a short time,
   * and later calls do not wait. Usually there is nothing to wait for, and the result is undefined.
   */
  confirmed(): Promise<void> | undefined {
    this.#detectStall();
    if (this.#confirmation?.signal.aborted !== false) return undefined;
    const { clock } = this.#parts.platform;
    const confirmation = this.#confirmation;
    this.#confirming ??= sleep(clock, CATCH_UP_MS, confirmation.signal).then(() => confirmation.abort());
    return this.#confirming;
  }

  async #acknowledge(signal: AbortSignal): Promise<void> {
    const { caller, platform } = this.#parts;
    const table = this.#table;
    const confirmation = this.#confirmation;
    const query = this.#position();
    const input = { query, waitMs: confirmation === undefined ? WAIT_MS : 0, isBackground: true };
    // Acknowledge again if the busy instances change, or if the log id goes down, as it can after the cluster is restored from a
    // backup.
    const isOutdated = (): boolean =>
      table.position.logId < query.logId || (query.busy !== "" && this.#busy() !== query.busy);
    const reply = await this.#until(isOutdated, signal, (ended) =>
      caller.call("subscriber.acknowledge", input, { signal: ended }),
    );
    if (reply === undefined) return;
    // A service that does not exist has no log id.
    const isCurrent = (): boolean =>
      reply.logId === 0 ? table.instances.size === 0 : table.position.logId >= reply.logId;
    if (!isCurrent()) await this.#until(isCurrent, signal, (ended) => sleep(platform.clock, CATCH_UP_MS, ended));
    if (reply.isCorrecting && isCurrent()) await table.takeCorrections();
    if (!isCurrent() || confirmation !== this.#confirmation) return;
    confirmation?.abort();
    this.#confirmation = undefined;
  }

  /**
   * Calls `run`, and aborts it if `signal` aborts or if `isOver` returns true at a call of `changed`. Returns the result of
   * `run`, or undefined if it was aborted.
   */
  async #until<T>(
    isOver: () => boolean,
    signal: AbortSignal,
    run: (ended: AbortSignal) => Promise<T>,
  ): Promise<T | undefined> {
    const scope = this.#parts.tasks.scope(signal);
    this.#step = { scope, isOver };
    try {
      return await run(scope.signal);
    } catch (error) {
      if (!scope.signal.aborted) throw error;
      return undefined;
    } finally {
      this.#step = undefined;
      scope.end();
    }
  }

  #position() {
    const { name, id: subscriber } = this.#parts.settings;
    return { service: this.#service, name, subscriber, logId: this.#table.position.logId, busy: this.#busy() };
  }

  #busy(): string {
    const ids = this.#table.position.busy.join(",");
    return ids.length > LIMITS.instanceIdCharsMax ? "*" : ids;
  }

  async #tick(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await sleep(this.#parts.platform.clock, TICK_MS, signal);
      this.#detectStall();
    }
  }

  #detectStall(): void {
    const lastMs = this.#tickedMs;
    const nowMs = this.#parts.platform.clock.nowMs();
    this.#tickedMs = nowMs;
    if (nowMs - lastMs <= STALL_MS) return;
    this.#confirmation = new AbortController();
    this.#confirming = undefined;
    this.#step?.scope.end();
  }
}

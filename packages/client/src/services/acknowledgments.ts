import { sleep } from "@dister/model";
import { LIMITS, type LogId } from "@dister/types";
import type { Core } from "../connection/core.ts";
import type { Scope } from "../connection/tasks.ts";

/** How up to date this process's view of a service is. */
export interface CallerPosition {
  /** The log id of the state from which the process chooses instances; 0 before the first state has arrived. */
  readonly logid: LogId;
  /** The ids of the instances that are out of use in that state, but still have open requests from this process. */
  readonly busy: readonly string[];
}

interface Table {
  readonly position: CallerPosition;
  readonly instances: { readonly size: number };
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
const STALL_MS = LIMITS.followerAbsenceMsMax / 2;

/**
 * Makes the drains of a service wait for this process. It keeps one call open, at any node, that states the position of this
 * process. The node replies only when a drain needs a later position, so other changes cost nothing.
 *
 * The process is *unconfirmed* at the start and after a stall, because a drain may have ended without it. It is *confirmed* once
 * a node has answered an acknowledgment and the table has caught up.
 */
export class Acknowledgments {
  readonly #parts: Parts;
  readonly #service: string;
  readonly #table: Table;
  /**
   * The current step, which is either the open call or the wait for the table. `changed` ends the step once `isOver` returns
   * true.
   */
  #step: { readonly scope: Scope; readonly isOver: () => boolean } | undefined;
  /** Present while this process is unconfirmed. Choices of an instance wait until it aborts. */
  #confirmation: AbortController | undefined = new AbortController();
  /** The promise on which all choices wait for `#confirmation`, at most for `CATCH_UP_MS`. */
  #confirming: Promise<void> | undefined;
  #tickedMs: number;

  constructor(parts: Parts, service: string, table: Table) {
    this.#parts = parts;
    this.#service = service;
    this.#table = table;
    this.#tickedMs = parts.platform.clock.nowMs();
  }

  /** Acknowledges until the signal aborts. Drains then no longer wait for this process. */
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
    const input = { query: { ...this.#position(), leave: "1" }, retries: 0 } as const;
    await caller.call("follower.acknowledge", input, { timeoutMs: CATCH_UP_MS }).catch(() => undefined);
  }

  /** Call it after each change of the table, and at the end of each request to an instance that is out of use. */
  changed(): void {
    if (this.#step?.isOver()) this.#step.scope.end();
  }

  /**
   * Await this before choosing an instance: if this process has just started or was stalled, a drain may have ended without it.
   * If no node answers, it gives up after a short time, and later calls do not wait. In the usual case it returns undefined.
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
      table.position.logid < query.logid || (query.busy !== "" && this.#busy() !== query.busy);
    const reply = await this.#until(isOutdated, signal, (ended) =>
      caller.call("follower.acknowledge", input, { signal: ended }),
    );
    if (reply === undefined) return;
    // A service that does not exist has no log id.
    const isCurrent = (): boolean =>
      reply.logid === 0 ? table.instances.size === 0 : table.position.logid >= reply.logid;
    if (!isCurrent()) await this.#until(isCurrent, signal, (ended) => sleep(platform.clock, CATCH_UP_MS, ended));
    if (!isCurrent() || confirmation !== this.#confirmation) return;
    confirmation?.abort();
    this.#confirmation = undefined;
  }

  /** Runs a step until it completes or `isOver` becomes true. Returns undefined if the step was ended early. */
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
    const { name, id: follower } = this.#parts.settings;
    return { service: this.#service, name, follower, logid: this.#table.position.logid, busy: this.#busy() };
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
    const [lastMs, nowMs] = [this.#tickedMs, this.#parts.platform.clock.nowMs()];
    this.#tickedMs = nowMs;
    if (nowMs - lastMs <= STALL_MS) return;
    this.#confirmation = new AbortController();
    this.#confirming = undefined;
    this.#step?.scope.end();
  }
}

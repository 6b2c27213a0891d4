import { isHealthy, usability } from "@dister/model/services";
import { PROGRESS_MS } from "@dister/model/watches";
import type { OperationReply, WatchEvent } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Core } from "../connection/core.ts";
import { isRetryable, type Scope } from "../connection/tasks.ts";
import type { FollowedInstance } from "./followed-instance.ts";

export type Correction = OperationReply<"balance.corrections">["items"][number];

/** A watch that has reported no progress for this many milliseconds is stale. Only a node that is up to date reports progress. */
const SILENCE_MS = PROGRESS_MS + 2_000;
/** The same for a watch that has not delivered anything yet. It cannot start without a leader. */
const START_MS = 1_000;
/** The pause between two questions, and the time limit of one, in milliseconds. */
const PAUSE_MS = 1_000;
const ASK_MS = 2_000;
/** The pause after a refusal, in milliseconds. A node of 0.6.0 refuses every question. */
const REFUSED_MS = 30_000;
/** For how long a reply counts when the watch is back, in milliseconds. One or two questions may fail meanwhile. */
const REPLY_MS = 2 * (PAUSE_MS + ASK_MS);

interface CorrectedTable {
  readonly isLoading: () => boolean;
  /** Receives all corrections of the service, which replace the earlier ones. A table that is loading can also get the service itself. */
  readonly apply: (corrections: readonly Correction[], events: readonly WatchEvent[] | undefined) => void;
  /** Whether the watch has delivered an instance as healthy. */
  readonly isInUse: (id: string) => boolean;
}

/**
 * Asks the node for its corrections of a service while the watch of that service is stale, and for as long as the node
 * says that it corrects its answers. If the watch cannot start, it also asks for the instances. Otherwise it sends nothing.
 */
export class NodeCorrections {
  readonly #core: Core;
  readonly #name: string;
  readonly #table: CorrectedTable;
  /** When the watch will count as stale, unless it delivers a state. */
  #staleAtMs: number;
  /** When the node last replied, or the watch came back. A node that restarts gives no reply until then. */
  #repliedMs = 0;
  #corrections: readonly Correction[] = [];
  #isNodeCorrecting = false;
  /** Ending it makes `run` go on at once. */
  #turn: Scope | undefined;
  /** The callers of `catchUp` that wait for the end of the next question. */
  readonly #waiting: (() => void)[] = [];

  constructor(core: Core, name: string, table: CorrectedTable) {
    this.#core = core;
    this.#name = name;
    this.#table = table;
    // The first node may be the only one that is cut off, so the watch gets the time to try all others.
    const { urls, timeoutMs } = core.settings;
    this.#staleAtMs = core.platform.clock.nowMs() + START_MS + timeoutMs * (1 - 1 / urls.length);
  }

  /** Call it whenever the table has taken a state from the watch. @returns the corrections that still hold. */
  heardFromWatch(): readonly Correction[] {
    const nowMs = this.#core.platform.clock.nowMs();
    if (this.#isStale) this.#repliedMs = nowMs;
    // A node that was down has said nothing so far, and may be correcting now.
    this.#isNodeCorrecting ||= this.#isStale;
    this.#staleAtMs = nowMs + SILENCE_MS;
    this.#corrections = nowMs - this.#repliedMs < REPLY_MS ? this.#kept(this.#corrections) : [];
    return this.#corrections;
  }

  /** Call it when the node has said in another reply that it corrects its answers. Resolves when the table has the corrections. */
  catchUp(): Promise<void> {
    this.#isNodeCorrecting = true;
    this.#turn?.end();
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { platform, tasks } = this.#core;
    while (!signal.aborted) {
      const turn = tasks.scope(signal);
      this.#turn = turn;
      const isDue = this.#isNodeCorrecting || this.#waiting.length + this.#corrections.length > 0 || this.#isStale;
      const pauseMs = isDue ? await this.#ask(turn.signal) : this.#staleAtMs - platform.clock.nowMs();
      // A question from before `catchUp` can be one that the node will never answer, or has answered without corrections.
      if (turn.signal.aborted) continue;
      this.#endWaits();
      await sleep(platform.clock, pauseMs, turn.signal);
      turn.end();
    }
    this.#endWaits();
  }

  #endWaits(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  get #isStale(): boolean {
    return this.#core.platform.clock.nowMs() >= this.#staleAtMs;
  }

  /** Returns the pause before the next question. Without a reply, the last corrections stay, as they are newer than the watch. */
  async #ask(signal: AbortSignal): Promise<number> {
    const query = { name: this.#name, events: this.#table.isLoading() };
    const input = { query, retries: 0, isBackground: true, isAside: true };
    try {
      const {
        items,
        events,
        isCorrecting = false,
      } = await this.#core.caller.call("balance.corrections", input, {
        signal,
        timeoutMs: ASK_MS,
      });
      this.#repliedMs = this.#core.platform.clock.nowMs();
      this.#isNodeCorrecting = isCorrecting;
      this.#corrections = this.#isStale ? items : this.#kept(items);
      this.#table.apply(this.#corrections, this.#table.isLoading() ? events : undefined);
      return PAUSE_MS;
    } catch (error) {
      this.#isNodeCorrecting &&= signal.aborted || isRetryable(error);
      return isRetryable(error) ? PAUSE_MS : REFUSED_MS;
    }
  }

  /** Beside a watch that is up to date, a correction can only make a healthy instance a last resort. */
  #kept(corrections: readonly Correction[]): Correction[] {
    return corrections.filter(({ id, health }) => health === "unreachable" && this.#table.isInUse(id));
  }
}

/** Returns an instance with its correction. An instance that the node has taken out stays a last resort, so no choice becomes empty. */
export function corrected(stored: FollowedInstance, correction: Correction | undefined): FollowedInstance {
  if (correction === undefined) return stored;
  // `dister recover` changes each `definedIndex`, and a port stays closed through that.
  const isPortClosed = correction.health === "unreachable" && isHealthy(stored);
  if (!isPortClosed && correction.definedIndex !== stored.definedIndex) return stored;
  const instance = { ...stored, health: correction.health };
  if (usability(instance) !== "none") return instance;
  return usability(stored) === "none" ? stored : { ...stored, health: "unreachable" };
}

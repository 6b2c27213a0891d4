import type { ChangeEvent, Logger, LogId } from "@dister/types";

/** Notifies listeners of changes. An exception of a listener is logged, and disturbs neither the store nor other listeners. */
export class ChangeFeed {
  readonly #logger: Logger;
  /** This array is replaced and never modified, so that it can be iterated during a delivery without a copy. */
  #listeners: readonly { readonly notify: (event: ChangeEvent) => void; isRemoved: boolean }[] = [];
  readonly #pending: ChangeEvent[] = [];
  #delivering = false;
  readonly #resetListeners = new Set<(logId: LogId) => void>();
  readonly #commandListeners = new Set<() => void>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  listen(listener: (event: ChangeEvent) => void): () => void {
    const own = { notify: listener, isRemoved: false };
    this.#listeners = [...this.#listeners, own];
    return () => {
      own.isRemoved = true;
      this.#listeners = this.#listeners.filter((other) => other !== own);
    };
  }

  listenReset(listener: (logId: LogId) => void): () => void {
    const own = (logId: LogId) => listener(logId);
    this.#resetListeners.add(own);
    return () => this.#resetListeners.delete(own);
  }

  listenCommands(listener: () => void): () => void {
    this.#commandListeners.add(listener);
    return () => this.#commandListeners.delete(listener);
  }

  commandsApplied(logId: LogId): void {
    for (const listener of this.#commandListeners) this.#guard(listener, undefined, logId);
  }

  /**
   * Discards the undelivered events, and tells the listeners for resets that the whole state was replaced and is now at `logId`.
   */
  reset(logId: LogId): void {
    this.#pending.length = 0;
    for (const listener of [...this.#resetListeners]) {
      this.#guard(listener, logId, logId);
    }
  }

  /**
   * Delivers events to the listeners. If a listener applies further entries, the new events wait until every listener has
   * received the current events.
   */
  publish(events: readonly ChangeEvent[]): void {
    if (this.#listeners.length === 0) return;
    for (const event of events) this.#pending.push(event);
    if (this.#delivering) return;
    this.#delivering = true;
    for (let at = 0; at < this.#pending.length; at++) {
      const event = this.#pending[at]!;
      // Listeners that were removed during this event are skipped. So are listeners added during it, which have already read the
      // change.
      for (const { notify, isRemoved } of this.#listeners) if (!isRemoved) this.#guard(notify, event, event.logId);
    }
    this.#pending.length = 0;
    this.#delivering = false;
  }

  #guard<T>(notify: (value: T) => void, value: T, logId: LogId): void {
    try {
      notify(value);
    } catch (error) {
      this.#logger.error("change listener failed", { logId, error });
    }
  }
}

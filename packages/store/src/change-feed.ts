import { type ChangeEvent, type Changes, LIMITS, type Logger, type LogId } from "@dister/types";

/**
 * Maximum number of characters of keys and values in the history, because few large values use as much memory as many
 * small ones.
 */
const HISTORY_CHARS_MAX = 32 * 1024 * 1024;

/** The events of one entry. */
interface Group {
  readonly logId: LogId;
  readonly events: ChangeEvent[];
  chars: number;
}

/** Notifies listeners of changes and retains the newest events, limited by number and size. */
export class ChangeFeed {
  readonly #logger: Logger;
  readonly #listeners = new Set<(event: ChangeEvent) => void>();
  readonly #pending: ChangeEvent[] = [];
  #delivering = false;
  readonly #resetListeners = new Set<(logId: LogId) => void>();
  /** Oldest first, starting at `#first`; complete after `#oldest` up to `#newest`. */
  #history: Group[] = [];
  #first = 0;
  #oldest: LogId;
  #newest: LogId;
  #events = 0;
  #chars = 0;

  /** @param logId - log id up to which there is no history. */
  constructor(logger: Logger, logId: LogId) {
    this.#logger = logger;
    this.#oldest = logId;
    this.#newest = logId;
  }

  listen(listener: (event: ChangeEvent) => void): () => void {
    // Use a separate function per call, so that a listener can subscribe twice and unsubscribe separately.
    const own = (event: ChangeEvent) => listener(event);
    this.#listeners.add(own);
    return () => this.#listeners.delete(own);
  }

  listenReset(listener: (logId: LogId) => void): () => void {
    const own = (logId: LogId) => listener(logId);
    this.#resetListeners.add(own);
    return () => this.#resetListeners.delete(own);
  }

  /** Adds all events up to `throughLogId`, in log order, and notifies the listeners. */
  publish(events: readonly ChangeEvent[], throughLogId: LogId): void {
    for (const event of events) this.#record(event);
    this.#newest = throughLogId;
    this.#compact();
    this.#deliver(events);
  }

  /** Clears the history and notifies the reset listeners: the state was replaced and now has this log id. */
  reset(logId: LogId): void {
    this.#history = [];
    this.#first = 0;
    this.#events = 0;
    this.#chars = 0;
    this.#oldest = logId;
    this.#newest = logId;
    this.#pending.length = 0;
    for (const listener of [...this.#resetListeners]) {
      this.#guard(() => listener(logId), logId);
    }
  }

  /** Returns about `limit` events after `logId`, without splitting an entry. */
  since(logId: LogId, limit: number): Changes {
    if (logId < this.#oldest) return { compacted: true, oldestLogId: this.#oldest };
    const events: ChangeEvent[] = [];
    for (let at = this.#firstAfter(logId); at < this.#history.length; at++) {
      const group = this.#history[at]!;
      if (events.length > 0 && events.length + group.events.length > limit) {
        return { compacted: false, events, throughLogId: this.#history[at - 1]!.logId };
      }
      for (const event of group.events) events.push(event);
    }
    return { compacted: false, events, throughLogId: Math.max(logId, this.#newest) };
  }

  #record(event: ChangeEvent): void {
    let group = this.#history.at(-1);
    if (group?.logId !== event.logId) {
      group = { logId: event.logId, events: [], chars: 0 };
      this.#history.push(group);
    }
    const chars = weightOf(event);
    group.events.push(event);
    group.chars += chars;
    this.#events++;
    this.#chars += chars;
  }

  /** Removes the oldest entries. */
  #compact(): void {
    while (this.#events > LIMITS.changesRetainedMax || this.#chars > HISTORY_CHARS_MAX) {
      const group = this.#history[this.#first++]!;
      this.#events -= group.events.length;
      this.#chars -= group.chars;
      this.#oldest = group.logId;
    }
    // Remove the unused half at once: moving the rest after every batch would cost more than the batch.
    if (this.#first * 2 > this.#history.length) {
      this.#history.splice(0, this.#first);
      this.#first = 0;
    }
  }

  #firstAfter(logId: LogId): number {
    let low = this.#first;
    let high = this.#history.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#history[middle]!.logId <= logId) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** If a listener applies entries, their events wait until all listeners have received the current ones. */
  #deliver(events: readonly ChangeEvent[]): void {
    if (this.#listeners.size === 0) return;
    for (const event of events) this.#pending.push(event);
    if (this.#delivering) return;
    this.#delivering = true;
    for (let at = 0; at < this.#pending.length; at++) {
      const event = this.#pending[at]!;
      // Skip new listeners, which have already read the change, and removed ones.
      for (const listener of [...this.#listeners]) {
        if (this.#listeners.has(listener)) this.#guard(() => listener(event), event.logId);
      }
    }
    this.#pending.length = 0;
    this.#delivering = false;
  }

  #guard(notify: () => void, logId: LogId): void {
    try {
      notify();
    } catch (error) {
      this.#logger.error("change listener failed", { logId, error });
    }
  }
}

function weightOf(event: ChangeEvent): number {
  if (event.type === "kv") {
    return event.key.length + (event.record?.value.length ?? 0) + (event.previous?.value.length ?? 0);
  }
  if (event.type === "lease" || event.type === "members") return 0;
  if (event.type === "lock") return event.name.length + (event.lock?.claims.length ?? 0) * 100;
  // Approximate size of an instance; an event shares its instances with the state and with other events.
  return event.name.length + Math.max(event.service?.node.length ?? 0, event.previous?.node.length ?? 0) * 100;
}

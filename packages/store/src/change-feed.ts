import { type ChangeEvent, type Changes, LIMITS, type Logger, type LogId } from "@dister/types";

/**
 * Maximum number of characters of keys and values in the history, because few large values use as much memory as many
 * small ones.
 */
const HISTORY_CHARS_MAX = 32 * 1024 * 1024;
/** Size of the objects for the change of an instance, in characters. */
const INSTANCE_WEIGHT = 100;

/** Notifies listeners of changes and retains the newest events, limited by number and size. */
export class ChangeFeed {
  readonly #logger: Logger;
  /** Replaced and never modified, so that a delivery needs no copy. */
  #listeners: readonly { readonly notify: (event: ChangeEvent) => void; isRemoved: boolean }[] = [];
  readonly #pending: ChangeEvent[] = [];
  #delivering = false;
  readonly #resetListeners = new Set<(logId: LogId) => void>();
  /** Oldest first, starting at `#first`; complete after `#oldest` up to `#newest`. */
  #history: (ChangeEvent | undefined)[] = [];
  #first = 0;
  #oldest: LogId;
  #newest: LogId;
  #chars = 0;

  /** @param logId - log id up to which there is no history. */
  constructor(logger: Logger, logId: LogId) {
    this.#logger = logger;
    this.#oldest = logId;
    this.#newest = logId;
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

  /** Adds all events up to `throughLogId`, in log order, and notifies the listeners. */
  publish(events: readonly ChangeEvent[], throughLogId: LogId): void {
    for (const event of events) {
      this.#history.push(event);
      this.#chars += weightOf(event);
    }
    this.#newest = throughLogId;
    this.#compact();
    this.#deliver(events);
  }

  /** Clears the history and notifies the reset listeners: the state was replaced and now has this log id. */
  reset(logId: LogId): void {
    while (this.#first < this.#history.length) this.#removeOldest();
    this.#oldest = logId;
    this.#newest = logId;
    this.#pending.length = 0;
    for (const listener of [...this.#resetListeners]) {
      this.#guard(listener, logId, logId);
    }
  }

  /** As `StateReader.changesSince`. */
  since(logId: LogId, limit: number, hasKey?: (key: string) => boolean): Changes {
    if (logId < this.#oldest) return { compacted: true, oldestLogId: this.#oldest };
    const history = this.#history;
    const start = this.#firstAfter(logId);
    let end = history.length;
    if (end - start > limit) {
      // Up to the entry that exceeds the limit, but at least one entry.
      end = this.#firstAfter(Math.max(history[start]!.logId, history[start + limit]!.logId - 1));
    }
    const throughLogId = end < history.length ? history[end - 1]!.logId : Math.max(logId, this.#newest);
    const events: ChangeEvent[] = [];
    for (let at = start; at < end; at++) {
      const event = history[at]!;
      if (event.type !== "kv" || hasKey?.(event.key) !== false) events.push(event);
    }
    return { compacted: false, events, throughLogId };
  }

  #removeOldest(): void {
    this.#chars -= weightOf(this.#history[this.#first]!);
    this.#history[this.#first++] = undefined;
  }

  /** Removes the oldest entries. */
  #compact(): void {
    const history = this.#history;
    while (history.length - this.#first > LIMITS.changesRetainedMax || this.#chars > HISTORY_CHARS_MAX) {
      this.#oldest = history[this.#first]!.logId;
      while (history[this.#first]?.logId === this.#oldest) this.#removeOldest();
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
    if (this.#listeners.length === 0) return;
    for (const event of events) this.#pending.push(event);
    if (this.#delivering) return;
    this.#delivering = true;
    for (let at = 0; at < this.#pending.length; at++) {
      const event = this.#pending[at]!;
      // Skip new listeners, which have already read the change, and removed ones.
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

function weightOf(event: ChangeEvent): number {
  if (event.type === "kv") {
    return event.key.length + (event.record?.value.length ?? 0) + (event.previous?.value.length ?? 0);
  }
  if (event.type === "lease" || event.type === "members") return 0;
  if (event.type === "lock") return event.name.length + (event.lock?.claims.length ?? 0) * 100;
  // A new version of an instance is part of the state, or the previous one of a later event.
  return event.instances.reduce((sum, { previous }) => sum + INSTANCE_WEIGHT + charsIn(previous), event.name.length);
}

/** Characters of all texts in a record. */
function charsIn(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return 0;
  let chars = 0;
  for (const field in value) chars += field.length + charsIn((value as Record<string, unknown>)[field]);
  return chars;
}

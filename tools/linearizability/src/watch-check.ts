import type { Problem } from "./problem.ts";

/** A change of a key. */
export interface KeyChange {
  readonly logId: number;
  readonly key: string;
  /** Unique among all changes of the key; null: deleted. */
  readonly value: string | null;
}

/** An event of a watch, as its client received it. */
export type WatchedEvent =
  | ({ readonly type: "change" } & KeyChange)
  /** All changes up to this log id were received; also ends the current state. */
  | { readonly type: "progress"; readonly logId: number }
  /** Changes may be missing. The current state follows, up to the next `progress`. */
  | { readonly type: "compacted"; readonly logId: number };

/** Everything that one watch received. */
export interface WatchStream {
  readonly name: string;
  /** The only watched key; undefined: all keys. */
  readonly key?: string | undefined;
  /** The watch follows all changes after this log id; undefined: it starts with the current state. */
  readonly from: number | undefined;
  /** Log id of a change that was acknowledged before the watch started: its first state must include it. */
  readonly startedAfter: number;
  readonly events: readonly WatchedEvent[];
  /** Log id up to which everything must have been received; undefined for a watch that was ended earlier. */
  readonly until?: number | undefined;
}

export type WatchProblemKind = "missing" | "unexpected" | "wrong-state" | "stale-state" | "backwards";

/**
 * Checks that each watch received every change exactly once and in log order, and the correct state at its start and after each
 * `compacted`. The changes of one log id can be in any order. An empty result is a pass.
 * @param changes - all changes that were applied, in any order.
 * @returns the first problem of each watch.
 */
export function checkWatches(
  changes: readonly KeyChange[],
  streams: readonly WatchStream[],
): Problem<WatchProblemKind>[] {
  const ordered = changes.toSorted((a, b) => a.logId - b.logId);
  return streams.flatMap((stream) => {
    const relevant = stream.key === undefined ? ordered : ordered.filter(({ key }) => key === stream.key);
    const problem = new StreamCheck(relevant, stream).run();
    return problem === undefined ? [] : [{ ...problem, message: `${stream.name}: ${problem.message}` }];
  });
}

type StreamProblem = Problem<WatchProblemKind>;

/** Compares one stream with the changes. */
class StreamCheck {
  readonly #changes: readonly KeyChange[];
  readonly #stream: WatchStream;
  /** Position of the first change that was not received. */
  #next = 0;
  /** Received changes of the current log id, which is that of the next change. */
  readonly #partial = new Set<KeyChange>();
  /** Log id up to which everything was received. */
  #cursor: number;
  /** The current state while it is received. */
  #state: Map<string, string> | undefined;

  constructor(changes: readonly KeyChange[], stream: WatchStream) {
    this.#changes = changes;
    this.#stream = stream;
    this.#cursor = stream.from ?? stream.startedAfter;
    if (stream.from === undefined) this.#state = new Map();
    else this.#skipTo(stream.from);
  }

  run(): StreamProblem | undefined {
    for (const event of this.#stream.events) {
      const problem = this.#take(event);
      if (problem !== undefined) return problem;
    }
    const { until } = this.#stream;
    if (until === undefined) return undefined;
    if (this.#state !== undefined) return { kind: "missing", message: "the current state did not end" };
    return this.#missingUpTo(until, "the end");
  }

  #take(event: WatchedEvent): StreamProblem | undefined {
    if (event.type === "compacted") {
      this.#state = new Map();
      this.#partial.clear();
      return undefined;
    }
    if (event.type === "progress") return this.#progress(event.logId);
    if (this.#state === undefined) return this.#change(event);
    if (event.value === null) this.#state.delete(event.key);
    else this.#state.set(event.key, event.value);
    return undefined;
  }

  #change(event: KeyChange): StreamProblem | undefined {
    const { logId, key, value } = event;
    const missing = this.#missingUpTo(logId - 1, `the change of ${key} at ${logId}`);
    if (missing !== undefined) return missing;
    const match = this.#changes
      .slice(this.#next, this.#next + this.#entryLength())
      .find((change) => change.logId === logId && change.key === key && change.value === value);
    if (match === undefined || this.#partial.has(match)) {
      return { kind: "unexpected", message: `${textOf(event)} after log id ${this.#cursor}` };
    }
    this.#partial.add(match);
    if (this.#partial.size === this.#entryLength()) this.#skipTo(logId);
    return undefined;
  }

  #progress(logId: number): StreamProblem | undefined {
    if (logId < this.#cursor) {
      const kind = this.#state === undefined ? "backwards" : "stale-state";
      return { kind, message: `log id ${logId} after ${this.#cursor}` };
    }
    if (this.#state === undefined) {
      const missing = this.#missingUpTo(logId, `the progress at ${logId}`);
      if (missing === undefined) this.#cursor = logId;
      return missing;
    }
    const difference = differenceOf(this.#state, stateAt(this.#changes, logId));
    if (difference !== undefined) return { kind: "wrong-state", message: `${difference} at ${logId}` };
    this.#state = undefined;
    this.#skipTo(logId);
    return undefined;
  }

  #missingUpTo(logId: number, before: string): StreamProblem | undefined {
    const next = this.#changes
      .slice(this.#next, this.#next + this.#entryLength())
      .find((one) => !this.#partial.has(one));
    if (next === undefined || next.logId > logId) return undefined;
    return { kind: "missing", message: `no ${textOf(next)} before ${before}` };
  }

  /** Number of changes with the log id of the next one. */
  #entryLength(): number {
    let length = 0;
    while (this.#changes[this.#next + length]?.logId === this.#changes[this.#next]?.logId) {
      if (this.#next + length >= this.#changes.length) break;
      length++;
    }
    return length;
  }

  #skipTo(logId: number): void {
    this.#cursor = logId;
    this.#partial.clear();
    while (this.#next < this.#changes.length && this.#changes[this.#next]!.logId <= logId) this.#next++;
  }
}

function stateAt(changes: readonly KeyChange[], logId: number): Map<string, string> {
  const state = new Map<string, string>();
  for (const change of changes) {
    if (change.logId > logId) break;
    if (change.value === null) state.delete(change.key);
    else state.set(change.key, change.value);
  }
  return state;
}

function differenceOf(
  received: ReadonlyMap<string, string>,
  expected: ReadonlyMap<string, string>,
): string | undefined {
  for (const key of new Set([...received.keys(), ...expected.keys()])) {
    const got = received.get(key);
    const wanted = expected.get(key);
    if (got !== wanted) return `${key} has ${got ?? "no value"} instead of ${wanted ?? "none"}`;
  }
  return undefined;
}

function textOf({ logId, key, value }: KeyChange): string {
  return `${value === null ? "delete" : `put of ${value}`} for ${key} at ${logId}`;
}

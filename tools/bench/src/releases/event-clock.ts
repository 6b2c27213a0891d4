import { ManualClock } from "@dister/testing";
import type { Timer } from "@dister/types";

/** Timers within this time of each other fire together, before promises settle. */
const SLICE_MS = 10;
const WALL_START_MS = 1_700_000_000_000;

class Event implements Timer {
  readonly atMs: number;
  readonly order: number;
  fire: (() => void) | undefined;

  constructor(atMs: number, order: number, fire: () => void) {
    this.atMs = atMs;
    this.order = order;
    this.fire = fire;
  }

  cancel(): void {
    this.fire = undefined;
  }

  isBefore(other: Event): boolean {
    return this.atMs < other.atMs || (this.atMs === other.atMs && this.order < other.order);
  }
}

/** A clock that jumps from timer to timer, which it keeps in a binary heap. Only `run` moves it. */
export class EventClock extends ManualClock {
  readonly #heap: Event[] = [];
  #nowMs = 0;
  #order = 0;

  override nowMs(): number {
    return this.#nowMs;
  }

  override wallMs(): number {
    return WALL_START_MS + Math.floor(this.#nowMs);
  }

  override setTimer(delayMs: number, fire: () => void): Timer {
    const event = new Event(this.#nowMs + Math.max(0, delayMs), this.#order++, fire);
    const heap = this.#heap;
    let at = heap.length;
    for (; at > 0 && event.isBefore(heap[(at - 1) >> 1]!); at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = event;
    return event;
  }

  /** Lets the time pass until a task has ended. The task may wait only for this clock. */
  run<Result>(task: Promise<Result>, afterSlice?: () => void): Promise<Result> {
    let hasEnded = false;
    // A tick that a microtask has queued runs once all promises have settled, and costs no turn of the event loop.
    const settled = Promise.resolve();
    const queueStep = (): void => process.nextTick(step);
    const step = (): void => {
      afterSlice?.();
      if (hasEnded) return;
      const endMs = this.#heap[0]!.atMs + SLICE_MS;
      while (this.#heap.length > 0 && this.#heap[0]!.atMs <= endMs) {
        const { atMs, fire } = this.#takeFirst();
        this.#nowMs = atMs;
        fire?.();
      }
      void settled.then(queueStep);
    };
    void settled.then(queueStep);
    return task.finally(() => (hasEnded = true));
  }

  #takeFirst(): Event {
    const heap = this.#heap;
    const first = heap[0]!;
    const last = heap.pop()!;
    if (last === first) return first;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.isBefore(heap[child]!)) child++;
      if (!heap[child]!.isBefore(last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

import type { CoreStatus } from "@dister/raft/internal";
import type { Clock, Timer } from "@dister/types";
import { UnpausedClock } from "../gateway/unpaused-clock.ts";

/**
 * One term of this node as the leader. Whatever works only on the leader takes its timers from the term, and so needs no way to stop:
 * no timer fires after {@link end}, not even one that is set later.
 */
export class Term {
  readonly clock: Clock;
  /** The clock for TTLs and silences. It stands still while this process is paused, because the leader hears nobody then. */
  readonly unpausedClock: Clock;
  readonly #isLed: () => boolean;
  readonly #timers = new Set<Timer>();
  readonly #onEnd: (() => void)[] = [];
  #hasEnded = false;

  /** @param isLed - returns false once Raft has left the term. Raft can report that a moment later. */
  constructor(clock: Clock, isLed: () => boolean = () => true) {
    this.#isLed = isLed;
    this.clock = {
      nowMs: () => clock.nowMs(),
      wallMs: () => clock.wallMs(),
      setTimer: (delayMs, fire) => this.#setTimer(clock, delayMs, fire),
    };
    this.unpausedClock = new UnpausedClock(this.clock);
  }

  /** Ask this after an `await`, before the next write. */
  get isOver(): boolean {
    return this.#hasEnded || !this.#isLed();
  }

  /** Registers a function to call at the end of the term, such as one that removes a listener. */
  onEnd(action: () => void): void {
    this.#onEnd.push(action);
  }

  end(): void {
    this.#hasEnded = true;
    for (const timer of this.#timers) timer.cancel();
    for (const action of this.#onEnd.splice(0)) action();
  }

  #setTimer(clock: Clock, delayMs: number, fire: () => void): Timer {
    if (this.#hasEnded) return { cancel: () => undefined };
    const real = clock.setTimer(delayMs, () => {
      this.#timers.delete(timer);
      fire();
    });
    const timer: Timer = {
      cancel: () => {
        this.#timers.delete(timer);
        real.cancel();
      },
    };
    this.#timers.add(timer);
    return timer;
  }
}

interface LeadingRaft {
  status(): Pick<CoreStatus, "role" | "term">;
}

/** Creates the state of a leader anew for each term that this node leads between {@link start} and {@link stop}, and ends that term. */
export class WhileLeader<Work> {
  readonly #raft: LeadingRaft;
  readonly #clock: Clock;
  readonly #begin: (term: Term) => Work;
  #led: { readonly term: Term; readonly work: Work } | undefined;
  #isRunning = false;

  constructor(raft: LeadingRaft, clock: Clock, begin: (term: Term) => Work) {
    this.#raft = raft;
    this.#clock = clock;
    this.#begin = begin;
  }

  /** The state of the current term; undefined if this node does not lead. */
  get current(): Work | undefined {
    return this.#led?.term.isOver === false ? this.#led.work : undefined;
  }

  start(): void {
    this.#isRunning = true;
    this.statusChanged();
  }

  stop(): void {
    this.#isRunning = false;
    this.statusChanged();
  }

  /** Call this after a change of Raft's status. */
  statusChanged(): void {
    if (this.current !== undefined) return;
    this.#led?.term.end();
    this.#led = undefined;
    const number = this.#ledTerm();
    if (number === undefined) return;
    const term = new Term(this.#clock, () => this.#ledTerm() === number);
    this.#led = { term, work: this.#begin(term) };
  }

  #ledTerm(): number | undefined {
    const { role, term } = this.#raft.status();
    return role === "leader" && this.#isRunning ? term : undefined;
  }
}

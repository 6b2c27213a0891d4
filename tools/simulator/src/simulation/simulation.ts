import { Coverage } from "./coverage.ts";
import { EventQueue, type PlannedEvent } from "./event-queue.ts";
import { Random } from "./random.ts";
import type { Trace } from "./trace.ts";
import { Violation } from "./violation.ts";

/** More events than this at the same time are an endless loop. */
const EVENTS_AT_ONCE_MAX = 10_000;

/** Simulated time, events, and trace of one run. */
export class Simulation {
  readonly seed: number;
  readonly trace: Trace;
  readonly coverage = new Coverage();
  readonly #queue = new EventQueue();
  #nowMs = 0;
  /** Number of events so far at the current time. */
  #eventsAtNow = 0;
  #failure: Violation | Error | null = null;
  /** Called after each event and the promises that it settles. */
  afterEvent: () => void = () => {};
  events = 0;
  /** True while the run is cleaned up. */
  isOver = false;

  constructor(seed: number, trace: Trace) {
    this.seed = seed;
    this.trace = trace;
  }

  /** Simulated time since the start of the run. Nodes only have the clocks of their machines. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Random numbers for one purpose. */
  random(purpose: string): Random {
    return Random.of(this.seed, purpose);
  }

  /** Schedules an event. */
  after(delayMs: number, label: string, run: () => void): PlannedEvent {
    return this.#queue.add(this.#nowMs + Math.max(0, delayMs), label, run);
  }

  /** Resolves in an event after the delay. */
  sleep(delayMs: number, label: string): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, label, resolve));
  }

  /** Ends the run with a failure. Only the first one is reported. */
  fail(error: Violation | Error): void {
    this.#failure ??= error;
  }

  /** Runs events until `scenario` has ended. Returns the first violation or error, or null if there is none. */
  async violationIn(scenario: () => Promise<void>): Promise<{ invariant: string; message: string } | null> {
    let isOver = false;
    this.after(0, "start", () => {
      scenario().then(
        () => (isOver = true),
        (error: Error) => this.fail(error),
      );
    });
    try {
      await this.run(Number.POSITIVE_INFINITY, () => isOver);
      return null;
    } catch (error) {
      return { invariant: error instanceof Violation ? error.invariant : "error", message: (error as Error).message };
    }
  }

  /**
   * Runs events until `untilMs`, or until `isOver` returns true.
   * @throws the error passed to {@link Simulation.fail}.
   */
  async run(untilMs: number, isOver: () => boolean = () => false): Promise<void> {
    while (this.#failure === null && !isOver()) {
      const event = this.#queue.take();
      if (event === undefined || event.at > untilMs) {
        if (event !== undefined) this.#queue.add(event.at, event.label, event.run);
        this.#nowMs = Math.max(this.#nowMs, untilMs);
        break;
      }
      this.#eventsAtNow = event.at > this.#nowMs ? 0 : this.#eventsAtNow + 1;
      this.#nowMs = event.at;
      this.events++;
      if (this.#eventsAtNow > EVENTS_AT_ONCE_MAX)
        this.fail(new Violation("liveness", `endless loop at the same time: ${event.label}`));
      this.trace.event(event.at, event.label);
      try {
        event.run();
        await nextTurn();
        this.afterEvent();
      } catch (error) {
        this.fail(error as Error);
      }
    }
    if (this.#failure !== null) throw this.#failure;
  }
}

/** Waits for the next turn of the event loop, when all callbacks of settled promises have run. */
function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

// Runs the drains of `drainOnSignal` before anything else in the process reacts to SIGTERM or SIGINT. Frameworks close their
// server or exit as soon as they get the signal, so their listeners must get it later. Only the platform of Node.js imports this file.

import { setImmediate, setTimeout } from "node:timers";
import type { StopSteps } from "./platform.ts";

const STOP_SIGNALS = ["SIGTERM", "SIGINT"] as const;
/** Milliseconds that a stopped process gets to end by itself, before `process.exit()` is called. */
const EXIT_MS = 1_000;
/** Bundlers put several copies of the library into one process. All copies use the object that the first one stores here. */
const SHARED = Symbol.for("dister.stopSignals");

type StopSignal = (typeof STOP_SIGNALS)[number];
/** An event emitter treats a function with the field `listener` as a wrapper: `off` and `listeners` use the wrapped function. */
type Listener = ((...args: unknown[]) => void) & { readonly listener?: Listener };

/** Implements `Platform.onStopSignal`. */
export function onStopSignal(steps: StopSteps): () => void {
  const host = process as { [SHARED]?: Pick<StopSignals, "add"> };
  host[SHARED] ??= new StopSignals();
  return host[SHARED].add(steps);
}

/**
 * Holds SIGTERM and SIGINT back from the application until the library has run its shutdown steps, such as draining the
 * registered instances. Each caller of `add` is a *participant* with its own steps. There are three states:
 * - `absent`: there are no participants, and the process has exactly the listeners that the application has added.
 * - `waiting`: each listener of the application is replaced by a placeholder that does nothing. Node.js calls all listeners of a
 *   signal at once, so the replacement must happen before the signal arrives.
 * - `stopping`: the participants run their steps. Further signals are ignored, because npm forwards a signal that its child has
 *   already received. Afterwards the application gets its listeners back, and then the signal.
 */
class StopSignals {
  readonly #participants = new Set<StopSteps>();
  /** Maps each placeholder to the application's signal listener that it replaces. */
  readonly #held = new WeakMap<Listener, Listener>();
  readonly #own: Record<StopSignal, Listener> = {
    SIGTERM: (...args) => void this.#stop("SIGTERM", args),
    SIGINT: (...args) => void this.#stop("SIGINT", args),
  };
  #state: "absent" | "waiting" | "stopping" = "absent";

  add(steps: StopSteps): () => void {
    this.#participants.add(steps);
    this.#update();
    return () => {
      this.#participants.delete(steps);
      this.#update();
    };
  }

  /**
   * Replaces a signal listener that the application adds later. This needs a microtask, because `newListener` fires before the
   * listener is added. No signal can arrive in between.
   */
  readonly #onNewListener = (event: unknown): void => {
    if (STOP_SIGNALS.includes(event as StopSignal)) queueMicrotask(() => this.#update());
  };

  /** Replaces or restores the application's signal listeners according to the state, and keeps their order. */
  #update(): void {
    if (this.#state !== "stopping") this.#state = this.#participants.size > 0 ? "waiting" : "absent";
    const isHolding = this.#state !== "absent";
    process.off("newListener", this.#onNewListener);
    for (const signal of STOP_SIGNALS) {
      const own = this.#own[signal];
      // Add our listener first, because a signal without any listener would kill the process.
      if (!process.listeners(signal).includes(own)) process.on(signal, own);
      const others = this.#otherListeners(signal);
      for (const listener of others) process.off(signal, listener);
      for (const listener of others) {
        const original = this.#held.get(listener) ?? listener;
        process.on(signal, isHolding ? this.#placeholder(original) : original);
      }
      if (!isHolding) process.off(signal, own);
    }
    if (isHolding) process.on("newListener", this.#onNewListener);
  }

  #otherListeners(signal: StopSignal): Listener[] {
    return (process.rawListeners(signal) as Listener[]).filter((listener) => listener !== this.#own[signal]);
  }

  #placeholder(original: Listener): Listener {
    const placeholder = Object.assign(() => undefined, { listener: original.listener ?? original });
    this.#held.set(placeholder, original);
    return placeholder;
  }

  async #stop(signal: StopSignal, args: readonly unknown[]): Promise<void> {
    if (this.#state !== "waiting") return;
    this.#state = "stopping";
    const participants = [...this.#participants];
    await Promise.all(participants.map((steps) => steps.drain()));
    await Promise.all(participants.map((steps) => steps.stop()));
    for (const steps of participants) this.#participants.delete(steps);
    if (this.#otherListeners(signal).length > 0) {
      // Deliver the signal outside of this promise, so that a listener's error is an uncaught exception, as it is without the
      // library.
      setImmediate(() => this.#deliver(signal, args));
      return;
    }
    await Promise.all(participants.map((steps) => steps.beforeExit()));
    // Exit even if other handles are still open, as the signal would have done without the library.
    setTimeout(() => process.exit(), EXIT_MS).unref();
  }

  /**
   * Restores the application's signal listeners, and emits the signal again so that they receive it. If the process has
   * registered another instance during the shutdown steps, the signal starts those steps again, so that this instance is drained
   * too.
   */
  #deliver(signal: StopSignal, args: readonly unknown[]): void {
    this.#state = "absent";
    this.#update();
    (process as NodeJS.EventEmitter).emit(signal, ...args);
  }
}

import { assertFunction } from "./settings.ts";
import type { Tasks } from "./tasks.ts";

/** The application's listeners for one event. An error of a listener goes to `onError`, and does not affect the other listeners. */
export class Listeners<Value> {
  readonly #tasks: Tasks;
  readonly #listeners = new Set<(value: Value) => unknown>();

  constructor(tasks: Tasks) {
    this.#tasks = tasks;
  }

  /** Returns a function that removes the listener. */
  add(listener: (value: Value) => unknown): () => void {
    assertFunction(listener, "listener");
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Calls all listeners at once, and resolves when the promises that they return have settled. Never rejects. */
  async emit(value: Value): Promise<void> {
    const calls = [...this.#listeners].map(async (listener) => this.#tasks.outsideLocks(() => listener(value)));
    await Promise.all(calls.map((call) => call.catch((error: unknown) => this.#tasks.report(error))));
  }
}

/** The result of a step that usually need not wait, and that returns a promise only when it must. */
export type Soon<T> = T | Promise<T>;

/**
 * True for a promise of any class. `instanceof` would miss native promises in a program that has replaced the global `Promise`, and a
 * request would then pass a check of its rights without waiting for the result.
 */
export function isPending<T>(value: Soon<T>): value is Promise<T> {
  return typeof (value as Promise<T> | undefined)?.then === "function";
}

/** Runs the next step: at once, unless the value is a promise. An `await` would add a tenth to the cost of a small read. */
export function andThen<T, Next>(value: Soon<T>, next: (value: T) => Soon<Next>): Soon<Next> {
  return isPending(value) ? value.then(next) : next(value);
}

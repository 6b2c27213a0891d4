/** The result of a step that usually need not wait, and that returns a promise only when it must. */
export type Soon<T> = T | Promise<T>;

/** Runs the next step: at once, unless the value is a promise. An `await` would add a tenth to the cost of a small read. */
export function andThen<T, Next>(value: Soon<T>, next: (value: T) => Soon<Next>): Soon<Next> {
  return value instanceof Promise ? value.then(next) : next(value);
}

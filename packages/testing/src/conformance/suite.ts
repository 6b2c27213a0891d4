import { type ErrorCode, isDisterError } from "@dister/types";
import { type ArgumentCheck, accepts, checkFunction } from "@dister/types/internal/arguments";

/** The `test` function of a test runner, such as Vitest, node:test, or Jest. */
export type Check = (name: string, run: () => Promise<void>) => void;

/** A fresh instance of the implementation under test, with its cleanup. */
export interface Trial<T> {
  readonly subject: T;
  /** Called after the test, even if it has failed. */
  cleanup(): Promise<void>;
}

/** Connects a conformance suite to a test runner, and to the implementation under test. */
export interface Suite<T> {
  readonly test: Check;
  /** Called once for each test, which must not see the data of another test. */
  create(): Promise<Trial<T>>;
}

/**
 * Checks the options of a suite, and returns the function that declares one of its tests.
 * @param contract - the start of each test's name.
 * @param further - the checks of options that only this suite has.
 * @throws DisterError `DISTER_ERR_INVALID` with the name of the option.
 */
export function openSuite<T>(contract: string, options: Suite<T>, further: Record<string, ArgumentCheck> = {}) {
  accepts.fields({ test: checkFunction, create: checkFunction, ...further })("options", options);
  return (name: string, run: (subject: T) => Promise<void> | void): void =>
    options.test(`${contract}: ${name}`, () => withFresh(options, run));
}

/** Fails the test if the condition is false. */
export function expect(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}

/** Fails the test unless both values are equal as JSON. */
export function expectEqual(got: unknown, wanted: unknown, what: string): void {
  const a = JSON.stringify(got, inOrder);
  const b = JSON.stringify(wanted, inOrder);
  if (a !== b) throw new Error(`${what}: got ${a}, expected ${b}`);
}

/** Fails the test unless the function throws an error with this code. */
export function expectCode(run: () => unknown, code: ErrorCode): void {
  let caught: unknown;
  try {
    run();
  } catch (error) {
    caught = error;
  }
  expect(isDisterError(caught, code), `throws ${code}, got ${String(caught)}`);
}

/** Runs a test with a new subject, which is cleaned up afterwards, also after a failure. */
async function withFresh<T>(suite: Suite<T>, run: (subject: T) => Promise<void> | void): Promise<void> {
  const trial = await suite.create();
  try {
    await run(trial.subject);
  } finally {
    await trial.cleanup();
  }
}

/** Sorts the fields of objects, because their order is not part of a contract. */
function inOrder(_field: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

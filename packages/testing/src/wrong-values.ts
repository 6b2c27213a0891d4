// Wrong arguments, as a caller in JavaScript can pass them, for the tests of a package's edge.
import { isDisterError, type Rng } from "@dister/types";

/** Values of every type, and the numbers that are most often mistaken for a count. */
export const WRONG_VALUES: readonly unknown[] = Object.freeze([
  undefined,
  null,
  true,
  0,
  -1,
  3,
  1.5,
  Number.NaN,
  Number.POSITIVE_INFINITY,
  2 ** 53,
  1n,
  "",
  "7",
  "hello",
  Symbol("wrong"),
  () => {},
  Object.freeze([]),
  Object.freeze([1]),
  Object.freeze({}),
  new Uint8Array(3),
  new Uint16Array(2),
  Promise.resolve(),
]);

/** A list of arguments in which one value has been replaced. */
export interface WrongCall {
  readonly args: readonly unknown[];
  /** Where the value was replaced, and by what, such as `[0][9].payload = hello`. */
  readonly change: string;
}

/**
 * Yields `args` once for each place and each of {@link WRONG_VALUES}. A place is an argument, an element of an array, or a field of
 * a plain object, at any depth. Instances of classes are replaced only as a whole. `args` itself is not changed.
 */
export function* wrongCalls(args: readonly unknown[]): Generator<WrongCall> {
  for (const { value, change } of variantsInside(args, "")) yield { args: value as unknown[], change };
}

/** Draws one of {@link wrongCalls}, for tests that mix wrong calls into a random sequence of right ones. */
export function drawWrongCall(args: readonly unknown[], rng: Rng): WrongCall {
  const calls = [...wrongCalls(args)];
  return calls[Math.floor(rng.next() * calls.length)] as WrongCall;
}

function* variantsInside(parent: unknown, path: string): Generator<{ value: unknown; change: string }> {
  const isArray = Array.isArray(parent);
  const isPlain = typeof parent === "object" && parent !== null && Object.getPrototypeOf(parent) === Object.prototype;
  if (!isArray && !isPlain) return;
  for (const [key, child] of Object.entries(parent as object)) {
    const place = isArray ? `${path}[${key}]` : `${path}.${key}`;
    const replaced = (value: unknown): unknown =>
      isArray ? parent.with(Number(key), value) : { ...parent, [key]: value };
    for (const wrong of WRONG_VALUES)
      yield { value: replaced(wrong), change: `${place} = ${String(wrong)} (${typeof wrong})` };
    for (const inner of variantsInside(child, place)) yield { value: replaced(inner.value), change: inner.change };
  }
}

/**
 * Runs a call that may have wrong arguments, and tells whether it worked or was refused with a `DisterError`.
 * @throws Error for any other failure, such as a `TypeError` or a broken invariant. Its message contains `what`.
 */
export async function worksOrIsRefused(what: string, call: () => unknown): Promise<"worked" | "refused"> {
  try {
    await call();
    return "worked";
  } catch (error) {
    if (isDisterError(error) && error.code !== "DISTER_ERR_INTERNAL") return "refused";
    throw new Error(`${what} neither worked nor was refused: ${String(error)}`, { cause: error });
  }
}

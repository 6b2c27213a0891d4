// The options are the last argument of a method. JavaScript drops a further argument, which may be a second object of options.

import { SURPLUS } from "./connection/settings.ts";

/** The methods of an object, each with the number of its parameters. Of two overloads, the first counts. */
type ParameterCounts<Methods> = {
  readonly [Name in keyof Methods]: Methods[Name] extends { (...args: infer First): unknown; (...args: never): unknown }
    ? Required<First>["length"]
    : never;
};

/**
 * Makes methods refuse an argument after their options, and returns their object. The method gets {@link SURPLUS} as its options,
 * so it fails as it does for an unknown option: it rejects, throws, or ends its loop.
 */
export function refusingSurplus<Methods extends object, Name extends keyof Methods>(
  methods: Methods,
  counts: ParameterCounts<Pick<Methods, Name>>,
): Methods {
  for (const [name, count] of Object.entries<number>(counts)) {
    const method = Reflect.get(methods, name) as (...args: unknown[]) => unknown;
    const checked = (...args: unknown[]): unknown =>
      method.apply(methods, hasSurplus(args, count) ? [...args.slice(0, count - 1), SURPLUS] : args);
    Reflect.set(methods, name, checked);
  }
  return methods;
}

function hasSurplus(args: readonly unknown[], count: number): boolean {
  if (args.length <= count) return false;
  // `map` and `forEach` pass an index and the array after each element.
  const [element, index, array] = args.slice(count - 1);
  const isCallback = Array.isArray(array) && typeof index === "number" && array[index] === element;
  return !isCallback && args.slice(count).some((argument) => argument !== undefined);
}

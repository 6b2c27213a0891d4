/**
 * Like `Array.map`, but converts each element only when it is read. The consumer can thus spread the work over several turns of
 * the event loop.
 */
export function* mapLazily<From, To>(elements: Iterable<From>, convert: (element: From) => To): Generator<To> {
  for (const element of elements) yield convert(element);
}

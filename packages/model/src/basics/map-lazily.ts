/** Converts each element when it is read, so that the reader can divide the work into turns. */
export function* mapLazily<From, To>(elements: Iterable<From>, convert: (element: From) => To): Generator<To> {
  for (const element of elements) yield convert(element);
}

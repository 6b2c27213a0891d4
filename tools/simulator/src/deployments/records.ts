import { parse } from "@dister/model/shape";

/** Reads a stored record of deploys without validating it, so that the rules see all that was written. */
export function readRecord<T>(text: string): T {
  return parse((value) => value as T, text)!;
}

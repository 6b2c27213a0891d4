// Every route of both APIs, for tests that must leave none out.

import { type OperationName, ROUTES } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { ORIGINAL_ROUTES, type OriginalCall } from "../src/transport/original/routes.ts";

export interface RouteCall {
  readonly route: string;
  readonly operation: OperationName;
  readonly method: string;
  /** Every name and id in the path is 1. */
  readonly path: string;
  readonly isOriginal: boolean;
  /** The limit of a JSON body; 0 if the route takes none. */
  readonly jsonBytesMax: number;
}

export const ALL_CALLS: readonly RouteCall[] = [
  ...(Object.keys(ROUTES) as OperationName[]).map((operation) => callOf(ROUTES[operation].route, { operation })),
  ...Array.from(ORIGINAL_ROUTES, ([route, declared]) => callOf(route, declared.call(undefined))),
];

function callOf(route: string, { operation, body }: Pick<OriginalCall, "operation" | "body">): RouteCall {
  const [method, path] = route.replaceAll(/\{\w+\}/g, "1").split(" ") as [string, string];
  const limits = (body ?? operationNamed(operation).body)?.limits;
  const jsonBytesMax = limits?.valuesMax === undefined ? 0 : limits.bytesMax;
  return { route, operation, method, path, isOriginal: ORIGINAL_ROUTES.has(route), jsonBytesMax };
}

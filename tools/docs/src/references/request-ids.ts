// The table that says which writes have a request id.

import { type Effect, ROUTES } from "../../../../packages/types/src/base/routes.ts";
import { code, table } from "./markdown.ts";
import type { Regions } from "./regions.ts";

const REQUEST_ID: Readonly<Record<Exclude<Effect, "read">, string>> = {
  command: "yes",
  renewal: "not needed, because the call can be repeated freely",
  once: "no",
};

export function requestIdRegions(): Regions {
  const rows = Object.entries(REQUEST_ID).map(([effect, requestId]) => {
    const writes = Object.values(ROUTES).filter((entry) => entry.effect === effect);
    return [requestId, writes.map(({ route }) => code(route.replace("/api/v1", ""))).join(", ")];
  });
  return new Map([["request ids", table(["request id", "routes"], rows)]]);
}

/** Parts of the proxy and the launcher, for dister's own programs and simulator. They can change in any release. */

export { CapturedOutput } from "./processes/output.ts";
export { PROXY_PORTS } from "./processes/ports.ts";
export type { RoutedRequest } from "./proxy/routed-request.ts";
export { Router } from "./proxy/router.ts";
export { RoutePatterns, readRequest } from "./routes/route-patterns.ts";
export { SAVED_TABLE } from "./routes/route-table.ts";
export type { Cookie, Visit } from "./routes/visit.ts";

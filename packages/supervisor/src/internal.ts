/** Parts of the proxy and the launcher, for dister's own programs and simulator. They can change in any release. */

export { CapturedOutput } from "./processes/output.ts";
export { PROXY_PORTS } from "./processes/ports.ts";
export { writeDurably } from "./processes/release-directory.ts";
export type { RetryCause, RoutedRequest } from "./proxy/routed-request.ts";
export { Router, type RouterOptions } from "./proxy/router.ts";
export { RoutePatterns, readRequest } from "./routes/route-patterns.ts";
export { SAVED_TABLE } from "./routes/route-table.ts";
export type { Answer, Cookie, Visit } from "./routes/visit.ts";

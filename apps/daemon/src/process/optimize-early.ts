import { setFlagsFromString } from "node:v8";

/**
 * Makes V8 compile a function with Maglev after about 50 calls, from now on. Most code of a node runs once for each request, and V8
 * would leave it unoptimized for the first thousands of writes, which are all that many clusters get. Lower numbers gain nothing.
 * Starting TurboFan earlier costs more CPU time than it saves. Call this after the start, whose code never runs again.
 */
export function optimizeEarly(): void {
  setFlagsFromString("--invocation-count-for-maglev=50");
  setFlagsFromString("--minimum-invocations-after-ic-update=50");
}

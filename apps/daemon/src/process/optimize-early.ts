import { setFlagsFromString } from "node:v8";

/**
 * Makes V8 compile a function with Maglev after about 50 calls, from now on. Most code of a node runs once for each request, and V8
 * would leave it unoptimized for the first thousands of writes, which are all that many clusters get. Lower numbers gain nothing.
 * Call this after the start, whose code never runs again.
 */
export function optimizeEarly(): void {
  setFlagsFromString("--invocation-count-for-maglev=50");
  setFlagsFromString("--minimum-invocations-after-ic-update=50");
  // TurboFan needs far more CPU time and memory than Maglev, which only code that runs very often repays.
  setFlagsFromString("--invocation-count-for-turbofan=10000");
}

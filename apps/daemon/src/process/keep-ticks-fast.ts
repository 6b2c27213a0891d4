import { executionAsyncResource } from "node:async_hooks";

const KEPT = Symbol("a tick object");

/**
 * Keeps one of the objects that `process.nextTick` creates. If none exists during a full garbage collection, V8 discards their
 * hidden class, and every later call takes a slow path (measured with Node.js 24). Node.js makes several such calls for each
 * HTTP request. A long-running program calls this at its start.
 */
export function keepTicksFast(): void {
  process.nextTick(() => Reflect.set(process, KEPT, executionAsyncResource()));
}

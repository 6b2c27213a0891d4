/**
 * Returns a controller that also aborts with a signal, until it is disposed of. `AbortSignal.any` would leak memory on Node.js
 * 22.19 and 24.11, with each call, for as long as the signal lives. The signal of a request lives as long as its connection.
 */
export function linkedController(signal: AbortSignal): AbortController & Disposable {
  const controller = new AbortController();
  const abort = (): void => controller.abort(signal.reason);
  if (signal.aborted) abort();
  signal.addEventListener("abort", abort);
  return Object.assign(controller, { [Symbol.dispose]: () => signal.removeEventListener("abort", abort) });
}

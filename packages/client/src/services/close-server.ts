import { DisterError } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import type { Core } from "../connection/core.ts";
import type { ListeningServer } from "./own-address.ts";

/** Milliseconds between two searches for connections whose last request has ended. */
const IDLE_SWEEP_MS = 50;
/** Milliseconds for which a worker keeps idle connections open. Most HTTP clients close an idle connection within this time. */
const WORKER_IDLE_MS = 5_000;

/** The additional method of a `node:http` server that is used here. */
interface HttpServer {
  prependListener?(
    event: "request",
    listener: (request: unknown, response: { shouldKeepAlive: boolean }) => void,
  ): void;
}

/**
 * Closes an application's server: stops listening, waits for the open requests, and ends those that remain after `limitMs`.
 *
 * A `node:cluster` worker shares its address with the other workers, so callers keep sending requests to that address after the
 * worker is drained. Closing an idle connection could then cut a request that is on its way. A worker therefore lets each
 * connection end after its next response.
 */
export async function closeServer({ platform, tasks }: Core, server: ListeningServer, limitMs: number): Promise<void> {
  const { clock } = platform;
  const release = tasks.hold();
  const startMs = clock.nowMs();
  const close = server.close.bind(server);
  const closeIdle = server.closeIdleConnections?.bind(server);
  const idleMs = platform.clusterWorker?.() === undefined ? 0 : WORKER_IDLE_MS;
  (server as HttpServer).prependListener?.("request", (_request, response) => {
    response.shouldKeepAlive = false;
  });
  // Override the method, because the `close` of an HTTP server calls it too, and would close a worker's idle connections too
  // early.
  server.closeIdleConnections = () => (clock.nowMs() - startMs >= idleMs ? closeIdle?.() : undefined);
  // The application can close its server again when it gets the signal, and must not get an error for that.
  server.close = (callback?: () => void) => close(() => callback?.());
  const closed = new AbortController();
  close(() => closed.abort());
  while (!closed.signal.aborted && clock.nowMs() - startMs < limitMs) {
    // `close` ends only the connections that are idle at that time.
    server.closeIdleConnections();
    await sleep(clock, IDLE_SWEEP_MS, closed.signal);
  }
  if (!closed.signal.aborted && limitMs > 0) {
    const message = `the server still has open connections ${limitMs} ms after it stopped listening, and ends them. Raise waitMs of drainOnSignal if requests take longer`;
    tasks.report(new DisterError("DISTER_ERR_CLOSED", { sent: false }, { message }));
  }
  server.closeAllConnections?.();
  release();
}

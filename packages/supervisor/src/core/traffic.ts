/** Where the proxy sends new requests. */
export type Route =
  /** To the processes at these ports of 127.0.0.1. The list is never empty. */
  | { readonly kind: "forward"; readonly ports: readonly number[] }
  /** Nowhere yet: a process is starting, and the requests wait for it. */
  | { readonly kind: "hold" }
  /**
   * Nowhere, and no process is expected soon. The proxy closes its port, because a balancer in front of it tries another machine
   * after a refused connection, but not after a status of 503.
   */
  | { readonly kind: "refuse" };

/**
 * What the supervisor needs of the proxy. With `--protocol tcp`, a "request" is a connection.
 *
 * Duties:
 * 1. After `route` returns, no new request goes to a port that the route does not list. Open requests continue.
 * 2. A request that finds no process waits for a later route, up to a time limit.
 */
export interface Traffic {
  route(route: Route): void;
  /**
   * Resolves when a port that the route does not list has no open request. Never rejects.
   * @param limitMs - the time that open requests get to finish. Then the proxy closes them one by one.
   */
  drain(port: number, limitMs: number): Promise<void>;
  /** Returns how many requests the process at a port has answered. A process that still answers is busy, and does not hang. */
  answerCount(port: number): number;
}

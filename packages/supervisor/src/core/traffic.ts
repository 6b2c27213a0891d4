import type { CanaryComparison } from "./comparison.ts";

/** What a proxy needs to know to compare a canary with the old version. */
export interface CanaryRules {
  /**
   * Milliseconds without the headers of a reply after which a request counts as hanging. A proxy allows more if the old version
   * is slower.
   */
  readonly replyTimeoutMs: number;
  /** HTTP statuses below 500 that also count as failed requests, such as `429` or `4xx`. */
  readonly failOn: readonly string[];
  /** True if the proxy should open a second port that reaches only the new version. */
  readonly hasPreview: boolean;
  /** Whether the counts prove harm. A canary that answers mostly with 4xx then loses its requests at once. */
  readonly isHarmful?: ((comparison: CanaryComparison) => boolean) | undefined;
}

/** What a proxy has recorded about a trial. */
export interface Observed {
  /** Present once the canary gets requests. */
  readonly comparison?: CanaryComparison | undefined;
  /** The port that reaches only the new version, if the rules ask for one. */
  readonly previewPort?: number | undefined;
}

/** Where the proxy sends new requests. */
export type Route =
  | {
      readonly kind: "forward";
      /** The ports of the processes, at 127.0.0.1. The list is never empty. */
      readonly ports: readonly number[];
      /** The processes of a version that was undone. They get requests only while those in `ports` cannot carry the load. */
      readonly overflow?: readonly number[] | undefined;
      readonly trial?: TrialRoute | undefined;
    }
  /** Hold the requests: a process is starting, and they wait for it. `limitMs` replaces the proxy's time limit for that. */
  | { readonly kind: "hold"; readonly limitMs?: number }
  /**
   * Refuse the requests, because no process is expected soon. The proxy closes its port, because a balancer in front of it tries
   * another machine after a refused connection, but not after a status of 503.
   */
  | { readonly kind: "refuse" };

/**
 * The ports of the new and the old version during a rollout with canaries. Both lists may contain processes that are not in the
 * route's `ports`.
 */
export interface TrialRoute extends CanaryRules {
  /** Identifies the new version that a rollout is trying. When the id changes, the proxy starts its request counts afresh. */
  readonly id: string;
  readonly newPorts: readonly number[];
  readonly oldPorts: readonly number[];
  /**
   * The fraction of the requests that goes to the canary. It is 0 until the rollout starts to compare the canary with the old
   * version, and again once the instance switches all its processes to the new version.
   */
  readonly share: number;
}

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
   * Waits until the process at a port has no open request. The port must already have been removed from the route. Never rejects.
   * @param limitMs - the time that open requests get to finish. Then the proxy closes them one by one.
   */
  drain(port: number, limitMs: number): Promise<void>;
  /**
   * Closes the long-lived connections of a drained process one by one, and forgets the process. A drain leaves such connections,
   * for example WebSockets, so that the program can say goodbye.
   */
  disconnect(port: number): void;
  /** Returns how many replies, and later parts of replies, the process at a port has sent. While that grows, it is not frozen. */
  answerCount(port: number): number;
  /** Returns what the proxy has recorded for the trial with this {@link TrialRoute.id}. */
  observed(trialId: string): Observed;
}

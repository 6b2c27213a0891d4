import type { Anomaly, TrafficReport } from "./counts.ts";

/** The version that is being judged, or the version before it. */
export type Side = "new" | "old";

/** What a proxy needs to know while a version is being judged: during its trial, and during its bake. */
export interface Judging {
  /** The id of the new version. It also authenticates the cookies, so visitors must not be able to guess it. */
  readonly id: string;
  /**
   * Milliseconds without the headers of a reply after which a request counts as hanging. A proxy allows more if the route was
   * slower with the old version.
   */
  readonly responseTimeoutMs: number;
  /** HTTP statuses below 500 that also count as failed requests, such as `429` or `4xx`. */
  readonly failOn: readonly string[];
  /** The routes that change on purpose, and are not counted, such as `POST /checkout` or `/search`. */
  readonly expect: readonly string[];
  /** True if the proxy should open a second port that reaches only the new version. */
  readonly hasPreview: boolean;
  /** False if an anomaly must send no further caller to the old version. */
  readonly canCompare: boolean;
  /** True once the new version is stored. Its replies are then final, also if they are failures. */
  readonly isPromoted: boolean;
  /** Whether a cookie keeps a page and its requests on one version. */
  readonly hasCookies: boolean;
  /** Whether each page gets that cookie. Otherwise only a comparison sets it. */
  readonly isMarking: boolean;
  /** The version of a page that has no cookie. Undefined if the site's pages do not come from this program. */
  readonly unmarkedPages: Side | undefined;
  /** True if the old processes run a release that is still baking, so that their replies must not change the baseline. */
  readonly keepsBaseline?: boolean | undefined;
  readonly anomalies: readonly Anomaly[];
}

/** The processes of the two versions. They need not be in the `ports` of the routing. */
export interface Pair extends Judging {
  /** The processes that pass their check. */
  readonly newPorts: readonly number[];
  readonly oldPorts: readonly number[];
  /** All processes of the new version, also those that are starting or draining. */
  readonly judgedPorts: readonly number[];
  /** The fraction of new callers for the new version: 0 until its canary is to get requests, and 1 from the switch on. */
  readonly share: number;
}

/** Where the proxy sends new requests. */
export type Routing = {
  readonly pair?: Pair | undefined;
  /** The processes whose program has `keepalive`. */
  readonly keepalivePorts?: readonly number[] | undefined;
  /** The patterns that name the routes of both versions. */
  readonly routes?: readonly string[] | undefined;
} & (
  | {
      readonly kind: "forward";
      /** The ports of the processes, at 127.0.0.1. The list is never empty. */
      readonly ports: readonly number[];
      /** The processes of a version that was rolled back. They get requests only while those in `ports` cannot carry the load. */
      readonly overflow?: readonly number[] | undefined;
      /** True if even `ports` still run a version that was rolled back. Their replies must not become the baseline of the routes. */
      readonly isRolledBack?: boolean | undefined;
    }
  /** Hold the requests: a process is starting, and they wait for it. `limitMs` replaces the proxy's time limit for that. */
  | { readonly kind: "hold"; readonly limitMs?: number }
  /**
   * Refuse the requests, because no process is expected soon. The proxy closes its port, because a balancer in front of it tries
   * another machine after a refused connection, but not after a status of 503.
   */
  | { readonly kind: "refuse" }
);

/** What a proxy knows about the processes of the version that is being judged. */
export interface Observed {
  /** The port that reaches only the new version, if the rollout asks for one. */
  readonly previewPort?: number | undefined;
  /** The process that has last shown a suspected symptom. */
  readonly suspectPort?: number | undefined;
}

/**
 * What the supervisor needs of the proxy. With `--protocol tcp`, a "request" is a connection.
 *
 * Duties:
 * 1. After `route` returns, no new request goes to a port that the routing does not list. Open requests continue.
 * 2. A request that finds no process waits for a later routing, up to a time limit.
 */
export interface Traffic {
  /** Sets where new requests go. */
  route(routing: Routing): void;
  /**
   * Waits until the process at a port has no open request. The port must already have been removed from the routing. Never rejects.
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
  /**
   * Counts one check of a process, or one incident.
   * @param isJudged - whether the process runs the version that is being judged.
   */
  checked(isJudged: boolean, hasIncident: boolean, isCrash?: boolean): void;
  /** Returns what the proxy knows about the version that is being judged. */
  observed(): Observed;
}

/** What the owner of a proxy reads from it. */
export interface Counting<Saved = unknown> {
  /** Returns what the proxy has counted so far. */
  report(): TrafficReport;
  /** Whether a cell of the table has looked worse than its baseline since the last report. */
  hasNews(): boolean;
  /** Returns the table of routes, for the next start of the proxy. */
  save(): Saved;
}

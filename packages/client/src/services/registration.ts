// The public types of `register`.

import type { LogId } from "@dister/types";
import type { Propagation } from "@dister/types/internal";
import type { CallOptions } from "../connection/caller.ts";
import type { CheckDefinition, InstanceDefinition } from "./instances.ts";

/** Options of `register`. */
export interface RegisterOptions extends Pick<InstanceDefinition, "tags"> {
  /** The instance stays listed as `absent` when its registration ends. */
  readonly installed?: boolean | undefined;
  /** Values by name, by which callers can filter. */
  readonly meta?: InstanceDefinition["meta"];
  /** The share of the instance in balancing; 0 is never chosen. Default: 100. */
  readonly weight?: number | undefined;
  /** For a `host` at loopback: the address of its machine. Only callers on that machine get the instance. */
  readonly local?: string | undefined;
  /**
   * A path or URL that must answer with a 2xx status, or full check definitions. Callers use the instance once its checks pass.
   * Default: no check, so the instance is used at once, and for as long as its lease lasts.
   */
  readonly check?: string | CheckDefinition | readonly CheckDefinition[] | undefined;
  /**
   * The id of the instance. Default: `host:port`, or `host:port-w2` in worker 2 of `node:cluster` or PM2. Each process needs its
   * own id: a new process takes the id away from an earlier process, which registers again only when the id is free.
   */
  readonly id?: string | undefined;
  /**
   * The address at which callers reach this process. Required behind NAT, and behind the published ports of containers.
   *
   * Default: the address that the server is bound to. If that is `0.0.0.0` or `::`, the default is this machine's address on the
   * route to the `urls`, or to a member if the node is at loopback. If the machine loses the address, the instance moves to the
   * new address. With an explicit or bound address, the instance is removed until the address is back.
   */
  readonly host?: string | undefined;
  /** Milliseconds after a crash until the instance is removed: 1,000 to 86,400,000, default 15,000. */
  readonly ttlMs?: number | undefined;
  /**
   * Shuts down gracefully at SIGTERM and SIGINT: drains the instance, removes it from the cluster, closes the server, and waits
   * for the server's open requests. The drain and the wait for requests may each take up to `waitMs`. Only then do the other
   * listeners of the process get the signal, such as those of a framework. If there are none, the process ends. If a wait
   * runs out, `onError` of the client gets `DISTER_ERR_CLOSED`, which says what was cut short.
   */
  readonly drainOnSignal?: boolean | DrainLimits | undefined;
}

/** How long a drain waits. */
export interface DrainLimits {
  /**
   * The most milliseconds to wait until all nodes, and all programs that call the instance, have acknowledged the drain: 0 to
   * `LIMITS.propagationWaitMsMax`, default 15,000.
   */
  readonly waitMs?: number | undefined;
  /** The minimum wait in milliseconds, which gives callers that use DNS time to notice. It is part of `waitMs`; default 1,000. */
  readonly minWaitMs?: number | undefined;
}

/**
 * The state of a registration:
 * - `registering`: the cluster has not confirmed the instance yet, or has lost it. The client keeps trying.
 * - `registered`: the cluster lists the instance. Callers use it while its checks pass.
 * - `draining`: a drain has begun. Only `left` can follow.
 * - `left`: the registration has ended for good.
 */
export type RegistrationState = "registering" | "registered" | "draining" | "left";

/** The instance of this process. It remains until `leave`, or until its server or the client is closed. */
export interface Registration extends AsyncDisposable {
  /**
   * The id and the address of the registered instance. Undefined until the address has been found. It changes when the machine
   * gets a new address.
   */
  readonly instance: OwnInstance | undefined;
  readonly state: RegistrationState;
  /** Whether the cluster has confirmed the instance, and its lease is valid. It can also be true during a drain. */
  readonly isRegistered: boolean;
  /**
   * Resolves when the instance is registered and its checks have passed, whatever its weight. Needs the right to read the service.
   * It has no time limit, because a program may start slowly. After five seconds, `onError` of the client gets the reason for the
   * wait as `DISTER_ERR_NO_HEALTHY_INSTANCE`, such as the result of a check. Under `dister run`, it resolves at once.
   * @throws the reason of the signal; DisterError `DISTER_ERR_CLOSED` if the registration drains or leaves first.
   */
  ready(options?: Pick<CallOptions, "signal">): Promise<void>;
  /**
   * Takes the instance out of use for good, and waits until the callers have ended their requests to it. After an error, the
   * drain is repeated in the background.
   * @returns the nodes and callers that have acknowledged it, and those that have not.
   * @throws DisterError `DISTER_ERR_INVALID` under `dister run`, unless the process has got SIGTERM or SIGINT.
   */
  drain(options?: DrainLimits & CallOptions): Promise<Propagation>;
  /** Replaces the `meta` of the instance, in the background. Under `dister run`, it throws. */
  setMeta(meta: Readonly<Record<string, string>>): void;
  /** Replaces the `weight` of the instance, in the background. Under `dister run`, it throws. */
  setWeight(weight: number): void;
  /**
   * Waits until the cluster has stored the instance with its latest `meta` and `weight`. Returns the id of the instance's lease, so that keys
   * can be attached to it.
   * @throws the reason of the signal; DisterError `DISTER_ERR_CLOSED` if the registration leaves first.
   */
  written(options?: Pick<CallOptions, "signal">): Promise<LogId>;
  /**
   * Removes the instance from the cluster. Never rejects: if the cluster is unreachable, the instance is removed when its lease
   * expires.
   */
  leave(): Promise<void>;
}

/** The id and the address with which this process is registered. */
export interface OwnInstance {
  readonly id: string;
  readonly host: string;
  /** Absent for a background worker, which does not listen on any port. */
  readonly port?: number;
}

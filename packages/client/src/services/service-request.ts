// What `fetch` and the HTTP agent have in common: their options, how a URL names a service, and what counts as a failure.

import type { Selection } from "@dister/balance/internal";
import { checkedInteger, invalid } from "../connection/settings.ts";
import { CHOICE_OPTIONS, type ChoiceOptions, selectionOf } from "./balancer.ts";
import type { FollowedInstance } from "./followed-instance.ts";
import type { ServiceTable, ServiceTables } from "./service-table.ts";

/** How HTTP requests choose their instances. */
export interface RequestOptions extends ChoiceOptions {
  /** How many other instances a failed request may be retried at, default 2; 0 turns retries off. */
  readonly retries?: number | undefined;
  /** Required for policy `hash`, invalid for others: requests with equal keys get the same instance. */
  readonly key?: ((url: URL, headers: Headers) => string) | undefined;
}

export interface RequestSettings {
  readonly selection: Selection;
  readonly retries: number;
  readonly keyOf: RequestOptions["key"];
}

export const REQUEST_OPTIONS = [...CHOICE_OPTIONS, "retries", "key"] as const;
/** The statuses that count as a failure of the instance or its proxy. Other statuses are answers of the application. */
export const FAILURE_STATUSES: readonly number[] = [502, 503, 504];
/**
 * A request that its caller aborts after this many milliseconds without a response is a failure of the instance. The reason of
 * the abort cannot decide that, because each HTTP client expresses its time limit in another way, and some give no reason.
 */
export const GIVEN_UP_MS = 50;

/** @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
export function requestSettings(options: RequestOptions): RequestSettings {
  const { retries = 2, key: keyOf } = options;
  const selection = selectionOf(options);
  checkedInteger("retries", retries, 0, Number.MAX_SAFE_INTEGER);
  if (typeof keyOf !== (selection.policy === "hash" ? "function" : "undefined")) {
    throw invalid(
      "key",
      typeof keyOf,
      "a function with policy hash, and nothing with others",
      "the option key must be a function with the policy hash, and must be left out with other policies",
    );
  }
  return { selection, retries, keyOf };
}

/**
 * Returns this process's copy of a service's instances, after waiting for it to load. If the name as written has no instances, it
 * tries the name in lower case. The caller must call `release` on the result.
 */
export async function acquireTable(
  tables: ServiceTables,
  name: string,
  signal: AbortSignal | null | undefined,
): Promise<ServiceTable> {
  const table = tables.acquire(name);
  await table.started(signal).catch((error: unknown) => {
    table.release();
    throw error;
  });
  if (name === name.toLowerCase() || table.instances.size > 0) return table;
  table.release();
  return acquireTable(tables, name.toLowerCase(), signal);
}

/** @throws DisterError `DISTER_ERR_INVALID` for an instance without an address. */
export function addressOf(service: string, { id, shown }: FollowedInstance) {
  const { host, port } = shown;
  if (host === undefined)
    throw invalid(
      `service ${service}, instance ${id}`,
      "no address",
      "a host",
      `instance ${id} of ${service} has no address. Register it with a host`,
    );
  return { host, port };
}

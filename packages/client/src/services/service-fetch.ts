import type { Selection } from "@dister/balance";
import { instanceAddress, writtenAddress } from "@dister/types";
import type { Core } from "../connection/core.ts";
import { assertOptions, checkedInteger, invalid } from "../connection/settings.ts";
import { CHOICE_OPTIONS, type ChoiceOptions, selectionOf } from "./balancer.ts";
import type { FollowedInstance } from "./followed-instance.ts";
import {
  discard,
  type Fetch,
  followRedirect,
  isHttp,
  isUnconnected,
  isValid,
  type OutgoingRequest,
  outgoingRequest,
} from "./outgoing-request.ts";
import type { ServiceTable, ServiceTables } from "./service-table.ts";

/** Options of `createFetch`. */
export interface FetchOptions extends ChoiceOptions {
  /** Further instances that one request can try, default 2; 0 turns retries off. */
  readonly retries?: number | undefined;
  /** Required for policy `hash`, invalid for others: requests with equal keys get the same instance. */
  readonly key?: ((url: URL, headers: Headers) => string) | undefined;
  /** Sends the requests to the instances; default: the global `fetch`. */
  readonly fetch?: Fetch | undefined;
}

interface FetchSettings {
  readonly selection: Selection;
  readonly retries: number;
  readonly key: string | undefined;
  readonly fetch: Fetch;
  readonly showsRedirects: boolean;
}

/** What became of a request to one instance. */
type Outcome = { readonly isSent: boolean } & ({ readonly response: Response } | { readonly error: unknown });

/** These statuses come from an instance or its proxy that is in trouble; others are answers of the application. */
const FAILURE_STATUSES: readonly number[] = [502, 503, 504];
const IDEMPOTENT_METHODS: readonly string[] = ["GET", "HEAD", "OPTIONS", "PUT", "DELETE"];

/** Returns a `fetch` for which the host of a URL is the name of a service. */
export function createFetch(core: Core, tables: ServiceTables, options: FetchOptions = {}): Fetch {
  assertOptions(options, [...CHOICE_OPTIONS, "retries", "key", "fetch"]);
  const { retries = 2, key: keyOf, fetch = core.platform.fetch } = options;
  const selection = selectionOf(options);
  checkedInteger("retries", retries, 0, Number.MAX_SAFE_INTEGER);
  if (typeof keyOf !== (selection.policy === "hash" ? "function" : "undefined")) {
    throw invalid("key", typeof keyOf, "a function with policy hash, and nothing with others");
  }
  const { showsRedirects } = core.platform;
  return async (input, init) => {
    const request = await outgoingRequest(input, init);
    const key = keyOf?.(new URL(request.url), new Headers(request.init.headers));
    const table = await acquireTable(tables, request);
    try {
      const settings = { selection, retries: request.isReplayable ? retries : 0, key, fetch, showsRedirects };
      const outcome = await sendWithRetries(table, request, settings);
      if ("error" in outcome) throw outcome.error;
      return outcome.response;
    } finally {
      table.release();
    }
  };
}

/** Returns the started table of the service as it is written, or else in lower case. The caller releases it. */
async function acquireTable(
  tables: ServiceTables,
  request: OutgoingRequest,
  name = serviceName(request),
): Promise<ServiceTable> {
  const table = tables.acquire(name);
  await table.started(request.init.signal).catch((error: unknown) => {
    table.release();
    throw error;
  });
  if (name === name.toLowerCase() || table.instances.size > 0) return table;
  table.release();
  return acquireTable(tables, request, name.toLowerCase());
}

async function sendWithRetries(table: ServiceTable, request: OutgoingRequest, settings: FetchSettings) {
  const { selection, retries, key } = settings;
  const { signal } = request.init;
  const tried = new Set<string>();
  let instance = table.pick(selection, key);
  table.retryBudget.requested();
  for (;;) {
    const outcome = await table.track(instance.id, send(instance, request, settings));
    if ("error" in outcome && (signal?.aborted || !isValid(request))) {
      // Of what the caller causes, only its time limit is a failure of the instance.
      const isTimeout = (signal?.reason as Error | undefined)?.name === "TimeoutError";
      if (isTimeout) table.report(selection, instance.id, false);
      return outcome;
    }
    const isSuccess = "response" in outcome && !FAILURE_STATUSES.includes(outcome.response.status);
    table.report(selection, instance.id, isSuccess);
    tried.add(instance.id);
    if (isSuccess || tried.size > retries || (outcome.isSent && !isIdempotent(request))) return outcome;
    // The process can have stalled meanwhile. An abort shows in the next attempt.
    await table.started(signal).catch(() => undefined);
    const other = table.pickOther(selection, tried, key);
    // A request that was not sent has caused no load.
    if (other === undefined || (outcome.isSent && !table.retryBudget.take())) return outcome;
    if ("response" in outcome) discard(outcome.response);
    instance = other;
  }
}

/** Never rejects. */
async function send(instance: FollowedInstance, request: OutgoingRequest, settings: FetchSettings): Promise<Outcome> {
  const { fetch, retries, showsRedirects } = settings;
  const { init } = request;
  // A refused connection after a redirect looks like one before it, and would repeat a request that had its effect.
  const ownsRedirect =
    showsRedirects && retries > 0 && !isIdempotent(request) && (init.redirect ?? "follow") === "follow";
  let url: URL | undefined;
  let response: Response | undefined;
  try {
    url = urlAt(instance, request.url);
    response = await fetch(url, ownsRedirect ? { ...init, redirect: "manual" } : init);
    if (ownsRedirect) response = await followRedirect(fetch, { ...request, url }, response);
    return { response, isSent: true };
  } catch (error) {
    return { error, isSent: url !== undefined && (response !== undefined || !isUnconnected(error)) };
  }
}

function isIdempotent({ method }: OutgoingRequest): boolean {
  return IDEMPOTENT_METHODS.includes(method);
}

function serviceName({ input, url }: OutgoingRequest): string {
  // A parsed URL has its host in lower case and in ASCII.
  const written =
    typeof input === "string" ? /^https?:\/\/([\p{L}\p{M}\p{N}_.-]+)(?:[/?#]|$)/iu.exec(input)?.[1] : undefined;
  if (isHttp(url) && url.port === "" && url.username + url.password === "") return written ?? url.hostname;
  throw invalid(
    "url",
    `${url.protocol}//${url.host}`,
    "http or https and the name of a service, without port and user",
  );
}

function urlAt({ id, shown }: FollowedInstance, { protocol, hostname, pathname, search }: URL): URL {
  const { host, port } = instanceAddress({ ...shown, port: shown.port?.toString() });
  if (host === null) throw invalid(`service ${hostname}, instance ${id}`, "no address", "a host or a url");
  return new URL(`${protocol}//${writtenAddress(host, port)}${pathname}${search}`);
}

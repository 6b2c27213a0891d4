import type { Selection } from "@dister/balance/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import type { Core } from "../connection/core.ts";
import { isBlockedPort, isUnconnected } from "../connection/http-transport.ts";
import { assertOptions, invalid } from "../connection/settings.ts";
import type { FollowedInstance } from "./followed-instance.ts";
import {
  discard,
  type Fetch,
  isHttp,
  isValid,
  type OutgoingRequest,
  outgoingRequest,
  redirected,
} from "./outgoing-request.ts";
import {
  acquireTable,
  addressOf,
  FAILURE_STATUSES,
  GIVEN_UP_MS,
  REQUEST_OPTIONS,
  type RequestOptions,
  requestSettings,
} from "./service-request.ts";
import type { ServiceTable, ServiceTables } from "./service-table.ts";

/** Options of `createFetch`. */
export interface FetchOptions extends RequestOptions {
  /** Sends the requests to the instances; default: the global `fetch`. */
  readonly fetch?: Fetch | undefined;
}

interface FetchSettings {
  readonly selection: Selection;
  readonly retries: number;
  readonly key: string | undefined;
  readonly fetch: Fetch;
  readonly core: Core;
}

/** What became of a request to one instance. */
type Outcome = { readonly isSent: boolean } & ({ readonly response: Response } | { readonly error: unknown });

/** Milliseconds between two checks that the application is reading a body. */
const BODY_CHECK_MS = 1_000;
/** The limit of the Fetch standard. */
const REDIRECTS_MAX = 20;
const IDEMPOTENT_METHODS: readonly string[] = ["GET", "HEAD", "OPTIONS", "PUT", "DELETE"];

/** Returns a `fetch` for which the host of a URL is the name of a service. */
export function createFetch(core: Core, tables: ServiceTables, options: FetchOptions = {}): Fetch {
  assertOptions(options, [...REQUEST_OPTIONS, "fetch"]);
  const { selection, retries, keyOf } = requestSettings(options);
  const { fetch = core.platform.fetch } = options;
  return async (input, init) => {
    const request = await outgoingRequest(input, init);
    const key = keyOf?.(new URL(request.url), new Headers(request.init.headers));
    const table = await acquireTable(tables, serviceName(request), request.init.signal);
    try {
      const settings = { selection, retries: request.isReplayable ? retries : 0, key, fetch, core };
      const outcome = await sendWithRetries(table, request, settings);
      if ("error" in outcome) throw outcome.error;
      return outcome.response;
    } finally {
      table.release();
    }
  };
}

async function sendWithRetries(table: ServiceTable, request: OutgoingRequest, settings: FetchSettings) {
  const { selection, retries, key } = settings;
  const { platform } = settings.core;
  const { signal } = request.init;
  const tried = new Set<string>();
  let instance = table.pick(selection, key);
  table.retryBudget.requested();
  for (;;) {
    const startMs = platform.clock.nowMs();
    const sending = send(instance, request, settings);
    const answered = sending.then((outcome) =>
      "response" in outcome ? whenRead(outcome.response, settings.core) : undefined,
    );
    void table.track(instance.id, answered);
    const outcome = await sending;
    if ("error" in outcome && (signal?.aborted || !isValid(request))) {
      // An error that the caller caused counts against the instance only if the caller gave up waiting.
      const isTimeout = (signal?.reason as Error | undefined)?.name === "TimeoutError";
      const hasGivenUp = signal?.aborted && platform.clock.nowMs() - startMs >= GIVEN_UP_MS;
      if (isTimeout || hasGivenUp) table.report(selection, instance.id, false);
      return outcome;
    }
    const isSuccess = "response" in outcome && !FAILURE_STATUSES.includes(outcome.response.status);
    table.report(selection, instance.id, isSuccess);
    tried.add(instance.id);
    if (isSuccess || tried.size > retries || (outcome.isSent && !isIdempotent(request))) return outcome;
    // Catch up first, because the process may have stalled meanwhile. An abort is ignored here, and fails the next attempt.
    await table.started(signal).catch(() => undefined);
    const other = table.pickOther(selection, tried, key);
    // A request that was never sent has caused no load, so its retry does not use the budget.
    if (other === undefined || (outcome.isSent && !table.retryBudget.take())) return outcome;
    if ("response" in outcome) discard(outcome.response);
    instance = other;
  }
}

/** Sends the request to one instance. Never rejects: an error is part of the outcome. */
async function send(instance: FollowedInstance, request: OutgoingRequest, settings: FetchSettings): Promise<Outcome> {
  const { fetch, core } = settings;
  // Redirects are followed here, because `fetch` would look up the name of the service in DNS. Also, a connection refused after a
  // redirect would look like an unsent request, and the retry would repeat its effect.
  const ownsRedirects = core.platform.showsRedirects && (request.init.redirect ?? "follow") === "follow";
  const sendOnce = ({ url: to, init }: OutgoingRequest) =>
    fetch(to, ownsRedirects ? { ...init, redirect: "manual" } : init);
  const resolve = (location: URL): URL => (location.host === request.url.host ? urlAt(instance, location) : location);
  let url: URL | undefined;
  let response: Response | undefined;
  try {
    url = urlAt(instance, request.url);
    let sent: OutgoingRequest | undefined = { ...request, url };
    response = await sendOnce(sent);
    for (let count = 1; ownsRedirects; count++) {
      sent = redirected(sent, response, resolve);
      if (sent === undefined) break;
      if (count > REDIRECTS_MAX) throw new TypeError("fetch failed: too many redirects");
      response = Object.defineProperty(await sendOnce(sent), "redirected", { value: true });
    }
    return { response, isSent: true };
  } catch (error) {
    if (response === undefined && isBlockedPort(error)) {
      // If `fetch` follows redirects itself, the blocked port may be that of a redirect, after the instance has got the request.
      const mayHaveRedirected = !ownsRedirects && (request.init.redirect ?? "follow") === "follow";
      if (!mayHaveRedirected) return { error: blockedPortError(instance, request, error), isSent: false };
    }
    return { error, isSent: url !== undefined && (response !== undefined || !isUnconnected(error)) };
  }
}

/** Returns a `TypeError`, as `fetch` does for every failure of the network. */
function blockedPortError(instance: FollowedInstance, request: OutgoingRequest, cause: unknown): TypeError {
  const service = serviceName(request);
  const { host, port } = addressOf(service, instance);
  return new TypeError(
    `fetch failed: the Fetch standard blocks port ${port}, which the instance '${instance.id}' of service '${service}' uses on ${host}. ` +
      "Move the instance to another port, or call it through httpAgent()",
    { cause },
  );
}

/** Resolves at the end of the body. Many callers look only at the status, so it also resolves once nobody is reading the body. */
function whenRead({ body }: Response, { platform, caller }: Core): Promise<void> | undefined {
  if (!body || platform.onBodyEnd === undefined) return undefined;
  // Hold the body weakly, because an abandoned reader keeps it locked until both are garbage collected.
  const weakBody = new WeakRef(body);
  return new Promise((resolve) => {
    const check = (): void => {
      if (weakBody.deref()?.locked && caller.state.status !== "closed")
        timer = platform.clock.setTimer(BODY_CHECK_MS, check);
      else resolve();
    };
    let timer = platform.clock.setTimer(BODY_CHECK_MS, check);
    platform.onBodyEnd!(weakBody.deref()!, () => resolve(timer.cancel()));
  });
}

function isIdempotent({ method }: OutgoingRequest): boolean {
  return IDEMPOTENT_METHODS.includes(method);
}

function serviceName({ input, url }: OutgoingRequest): string {
  // Take the name as it was written, because parsing a URL converts its host to lower case and to ASCII.
  const written =
    typeof input === "string" ? /^https?:\/\/([\p{L}\p{M}\p{N}_.-]+)(?:[/?#]|$)/iu.exec(input)?.[1] : undefined;
  if (isHttp(url) && url.port === "" && url.username + url.password === "") return written ?? url.hostname;
  throw invalid(
    "url",
    `${url.protocol}//${url.host}`,
    "http or https and the name of a service, without port and user",
  );
}

function urlAt(instance: FollowedInstance, { protocol, hostname, pathname, search }: URL): URL {
  const { host, port } = addressOf(hostname, instance);
  return new URL(`${protocol}//${writtenAddress(host, port)}${pathname}${search}`);
}

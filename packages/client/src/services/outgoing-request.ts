export type Fetch = typeof globalThis.fetch;

/** The arguments of `fetch` in a form that can be sent to any URL. */
export interface OutgoingRequest {
  /**
   * The original first argument. It is kept alive because a garbage-collected `Request` no longer passes on the abort of its
   * signal.
   */
  readonly input: unknown;
  readonly url: URL;
  /** The HTTP method, in upper case. */
  readonly method: string;
  readonly init: RequestInit;
  /** Whether the request can be sent again. False if its body is a stream. */
  readonly isReplayable: boolean;
}

const REDIRECT_STATUSES: readonly number[] = [301, 302, 303, 307, 308];
const BODY_HEADERS = ["content-encoding", "content-language", "content-length", "content-location", "content-type"];
const CREDENTIAL_HEADERS = ["authorization", "proxy-authorization", "cookie"];

/** @throws TypeError for an invalid URL, as `fetch` does. */
export async function outgoingRequest(input: Parameters<Fetch>[0], given?: RequestInit): Promise<OutgoingRequest> {
  const isRequest = typeof input === "object" && "url" in input;
  const url = new URL(isRequest ? input.url : input);
  const init = isRequest ? await initOf(input, given) : { ...given };
  const body: unknown = init.body;
  const isStream = typeof body === "object" && body !== null && (Symbol.asyncIterator in body || "getReader" in body);
  return { input, url, method: (init.method ?? "GET").toUpperCase(), init, isReplayable: !isStream };
}

/** Returns false if the request is malformed, so that `fetch` would refuse it whichever instance it is sent to. */
export function isValid({ url, init, isReplayable }: OutgoingRequest): boolean {
  try {
    // The failed attempt has consumed a streamed body, so validate with an empty body instead.
    return Boolean(new Request(url, isReplayable ? init : { ...init, body: "" }));
  } catch {
    return false;
  }
}

/**
 * Returns the request that follows a redirect, as the Fetch standard has it (§4.4), or undefined if the response is no redirect.
 * @param resolve - can replace the address to which the redirect leads.
 */
export function redirected(
  request: OutgoingRequest,
  response: Response,
  resolve: (location: URL) => URL,
): OutgoingRequest | undefined {
  const location = response.headers.get("location");
  if (location === null || !REDIRECT_STATUSES.includes(response.status)) return undefined;
  discard(response);
  const url = resolve(new URL(location, request.url));
  if (!isHttp(url)) throw new TypeError("fetch failed: a redirect to another scheme than http and https");
  const isGet =
    response.status === 303 ? request.method !== "HEAD" : response.status < 303 && request.method === "POST";
  const headers = new Headers(request.init.headers);
  for (const name of isGet ? BODY_HEADERS : []) headers.delete(name);
  for (const name of url.origin === request.url.origin ? [] : CREDENTIAL_HEADERS) headers.delete(name);
  const init = { ...request.init, headers, ...(isGet && { method: "GET", body: null }) };
  return { ...request, url, init, method: isGet ? "GET" : request.method };
}

export function isHttp({ protocol }: URL): boolean {
  return protocol === "http:" || protocol === "https:";
}

/** Frees the connection of a response that is not read. */
export function discard(response: Response): void {
  response.body?.cancel().catch(() => undefined);
}

async function initOf(input: Request, given: RequestInit | undefined): Promise<RequestInit> {
  const request = new Request(input, given);
  const { method, headers, redirect, cache, credentials, integrity, keepalive, mode, referrer, referrerPolicy } =
    request;
  const fields = {
    method,
    headers,
    redirect,
    cache,
    credentials,
    integrity,
    keepalive,
    mode,
    referrer,
    referrerPolicy,
  };
  const signal = given?.signal === undefined ? input.signal : given.signal;
  const body = request.body && (await bodyOf(request));
  // `given` can have options that a Request does not show, such as the `dispatcher` of Node.js.
  const init = { ...given, ...fields, signal, body, duplex: "half" as const };
  return init;
}

/**
 * Returns the body as bytes if it can be sent again, and otherwise as a stream. A `Request` exposes every body as a stream. To
 * tell them apart, this relies on the mode `no-cors`, which refuses only real streams, and does so before reading them.
 */
function bodyOf(request: Request): Promise<ArrayBuffer> | Request["body"] {
  try {
    return new Request(request, { method: "POST", mode: "no-cors" }).arrayBuffer();
  } catch {
    return request.body;
  }
}

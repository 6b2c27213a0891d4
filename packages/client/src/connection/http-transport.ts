import { DisterError } from "@dister/types";
import { NUMBERED_ID_HEADER, type ReplyMetadata, requestTarget } from "@dister/types/internal";
import {
  type Attempt,
  type Cancel,
  decodeError,
  idFieldsOf,
  type Outcome,
  parseJson,
  type Transport,
} from "./transport.ts";

/** `data` of a reply that is a stream of bytes. */
export interface Download {
  readonly url: string;
  /** The HTTP response, whose body has not been read yet. */
  readonly response: Response;
}

const BYTES_TYPE = "application/octet-stream";

/** Sends each call as an HTTP request to the route of its operation. */
export class HttpTransport implements Transport {
  readonly #fetches: ReadonlyMap<string, typeof globalThis.fetch>;

  /** @param fetches - the function for the requests to each node, by its URL. */
  constructor(fetches: ReadonlyMap<string, typeof globalThis.fetch>) {
    this.#fetches = fetches;
  }

  send(attempt: Attempt): Cancel {
    const controller = new AbortController();
    void this.#request(attempt, controller.signal)
      .catch((thrown: unknown) => networkError(attempt.url, thrown))
      .then((outcome) => controller.signal.aborted || attempt.onOutcome(outcome));
    return () => {
      controller.abort();
      return true;
    };
  }

  canPush(): boolean {
    return false;
  }

  close(): void {
    // There is nothing to close, because the platform owns the connections.
  }

  async #request({ call, url, token }: Attempt, signal: AbortSignal): Promise<Outcome> {
    const { name, query = {}, body } = call;
    const { requestId, numberedId } = idFieldsOf(call);
    const { method, path } = requestTarget(name, query);
    // Call `fetch` as a plain function: browsers throw if it is called as a method of another object.
    const fetch = this.#fetches.get(url)!;
    const response = await fetch(url + path, {
      method,
      headers: {
        accept: "application/json",
        ...(token !== "" && { authorization: `Bearer ${token}` }),
        ...(body !== undefined && { "content-type": "application/json" }),
        ...(requestId !== undefined && { "idempotency-key": requestId }),
        ...(numberedId !== undefined && { [NUMBERED_ID_HEADER]: numberedId }),
      },
      ...(body !== undefined && { body }),
      signal,
      redirect: "error",
      // This also keeps the reply out of the cache that Next.js adds to `fetch`.
      cache: "no-store",
      // Makes Bun open a new connection; other runtimes ignore it. If a reused connection broke, Bun would silently repeat the
      // write.
      ...((method === "PUT" || method === "DELETE") && { keepalive: false }),
      credentials: "omit",
    });
    if (name === "cluster.snapshot" && isStream(response)) return { data: { url, response } satisfies Download };
    return (await decodeResponse(response, name === "kv.value")) ?? foreignReplyError(url, response.status);
  }
}

/** Returns undefined for a reply that is not from dister. */
async function decodeResponse(response: Response, isBare: boolean): Promise<Outcome | undefined> {
  const { ok, status, headers } = response;
  // `response.text()` would drop a byte order mark from the start of a value.
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(await response.arrayBuffer());
  if (!ok) return decodeError(parseJson(text));
  if (headers.get("x-dister-cluster") === null) return undefined;
  if (status === 204) return { data: null };
  const data = isBare ? text : parseJson(text);
  return data === undefined ? undefined : { data, ...metadataOf(headers) };
}

function metadataOf(headers: Headers): ReplyMetadata {
  const stale = headers.get("x-dister-stale");
  const cached = headers.get("x-dister-cached");
  const logId = headers.get("x-dister-logid");
  const ageMs = Number(stale ?? cached ?? "unknown");
  return {
    ...(cached !== null && { cached: true }),
    ...(stale !== null && { stale: true }),
    ...(!Number.isNaN(ageMs) && { ageMs }),
    ...(logId !== null && { logId: Number(logId) }),
    ...(headers.get("content-type") === BYTES_TYPE && { encoding: "base64" }),
  };
}

/** Converts an error thrown by `fetch` into a DisterError, which says whether the request may have been sent. */
export function networkError(url: string, thrown: unknown): DisterError {
  if (thrown instanceof DisterError) return thrown;
  const root = rootCause(thrown);
  const code = typeof root["code"] === "string" ? root["code"] : undefined;
  const isBadPort = isBlockedPort(thrown);
  const reason =
    code ?? (isBadPort ? "fetch() refuses to connect to this port: use another API port" : "connection failed");
  // Without a connection, nothing was sent. Browsers do not report this, so there the write may have been applied.
  const sent = !isBadPort && !/CERT|^UNABLE_TO_VERIFY/.test(code ?? "") && !isUnconnected(thrown);
  return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: url, reason, sent }, { cause: thrown });
}

/** True if `fetch` has sent nothing, because the Fetch standard reserves the port for another protocol. */
export function isBlockedPort(thrown: unknown): boolean {
  // Node.js gives this error no code.
  return rootCause(thrown)["message"] === "bad port";
}

/**
 * True if the error of a socket or of a `fetch` proves that no connection was made, and so that nothing was sent.
 *
 * The errors of browsers never prove that. Neither do those of Deno, nor the code `ConnectionRefused` of Bun 1.2: when a reused
 * connection breaks, their `fetch` sends even a POST again, and reports only that the second connection was refused.
 */
export function isUnconnected(error: unknown): boolean {
  const failure = Object(Object(error).cause ?? error);
  // A name with several addresses has an error for each.
  const attempts: unknown[] = Array.isArray(failure.errors) && failure.errors.length > 0 ? failure.errors : [failure];
  return attempts.every((attempt) => {
    // node-fetch has its own name for the system call.
    const { erroredSysCall, syscall = erroredSysCall, code } = Object(attempt);
    return syscall === "connect" || syscall === "getaddrinfo" || code === "UND_ERR_CONNECT_TIMEOUT";
  });
}

function isStream({ ok, headers, body }: Response): boolean {
  return ok && body !== null && headers.get("content-type") === BYTES_TYPE;
}

function foreignReplyError(url: string, status: number): DisterError {
  const reason = `status ${status}, and the reply is not from dister`;
  // A 5xx status that is not from dister comes from a proxy, or from a node that is shutting down.
  if (status >= 500) return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: url, reason });
  return new DisterError("DISTER_ERR_MESSAGE", { reason });
}

/** Returns the innermost error. `fetch` wraps the cause, and a host name with several addresses adds another wrapper. */
function rootCause(thrown: unknown): Readonly<Record<string, unknown>> {
  let error: Readonly<Record<string, unknown>> = Object(thrown);
  for (let depth = 0; depth < 5; depth++) {
    // Avoid `instanceof`: under Jest, the errors of Node.js come from another realm, and have different classes.
    const { errors, cause } = error;
    const inner: unknown = (Array.isArray(errors) ? errors[0] : undefined) ?? cause;
    if (inner === undefined) break;
    error = Object(inner);
  }
  return error;
}

import type { Socket } from "node:net";
import { type Clock, DisterError } from "@dister/types";
import { parseCheckHeaders, parseExpectedStatus } from "@dister/types/internal";
import { accepts, checkBoolean, checkNoSurplus } from "@dister/types/internal/arguments";
import { systemClock } from "@dister/types/system";
import { allowAddress } from "./address-guard.ts";
import { openFor } from "./http-connection.ts";
import {
  certificateNames,
  type HttpRequest,
  isHttp,
  REDIRECT_STATUSES,
  redirected,
  requestText,
} from "./http-request.ts";
import {
  ANY_NUMBER,
  ANY_TEXT,
  type Finish,
  failureOf,
  OUTPUT_CHARS_MAX,
  oneLine,
  PROBE_CHECKS,
  type ProbeOptions,
  type ProbeResult,
  reasonOf,
  runProbe,
} from "./probe.ts";
import { type ResponseHandler, ResponseReader } from "./response-reader.ts";

/** The request of {@link httpProbe}, and the response that counts as healthy. By default, a GET must get the status 200. */
export interface HttpProbeOptions extends ProbeOptions {
  /** An http or https URL without user and password. */
  readonly url: string;
  /** The name for which the certificate must be valid. Default: either the host of `url`, or the name in a header `Host`. */
  readonly tls?: string | undefined;
  /** Default: `GET`. */
  readonly method?: string | undefined;
  /** One `name: value` per line. */
  readonly headers?: string | undefined;
  /** Sent as UTF-8; default: none. Set its `content-type` in `headers`. */
  readonly body?: string | undefined;
  /**
   * Number of redirects to follow; default: 0. A redirect whose status is in `expect` is not followed. `headers` and `body` are
   * not sent to another server.
   */
  readonly redirects?: number | undefined;
  /** Accepted statuses and inclusive ranges: `200-299,401`; default: 200. With the default and with `2xx`, 429 is a warning. */
  readonly expect?: string | undefined;
  /** Text that the first 64 KiB of the body must contain. */
  readonly contains?: string | undefined;
  /** Text that the complete body must equal, apart from white space at both ends. */
  readonly equals?: string | undefined;
  /**
   * If true, the output of a rejected response ends with the start of its body, unless a redirect led to that response. Whoever reads
   * the output can then read the URL, so set it only for a request that you have defined yourself. Default: false.
   */
  readonly showsBody?: boolean | undefined;
}

/** The number of bytes of a body that are evaluated. The rest of a longer body does not affect the result. */
export const BODY_BYTES_MAX = 64 * 1024;

/**
 * The most bytes of a response, including headers and chunk framing. A target could send informational responses forever, and a
 * body in one-byte chunks takes six times its size.
 */
export const ANSWER_BYTES_MAX = 512 * 1024;

/**
 * The most bytes of a response that are still read after the result of the check is known. Reading on lets the checked server
 * finish writing.
 */
export const REST_BYTES_MAX = 16 * 1024 * 1024;
/** Milliseconds without data after which the rest of a response is no longer read. An event stream, for example, never ends. */
const REST_IDLE_MS = 1_000;

const checkOptions = accepts.fields<HttpProbeOptions>({
  url: ANY_TEXT,
  tls: accepts.optional(ANY_TEXT),
  method: accepts.optional(ANY_TEXT),
  headers: accepts.optional(ANY_TEXT),
  body: accepts.optional(ANY_TEXT),
  expect: accepts.optional(ANY_TEXT),
  contains: accepts.optional(ANY_TEXT),
  equals: accepts.optional(ANY_TEXT),
  redirects: accepts.optional(ANY_NUMBER),
  showsBody: accepts.optional(checkBoolean),
  ...PROBE_CHECKS,
});

/**
 * Checks a target with an HTTP request. The check succeeds if the status is an expected one, and the body (or its first
 * 64 KiB) arrives in time and satisfies `contains` and `equals`. Each request has its own connection.
 * @throws DisterError `DISTER_ERR_INVALID` for malformed `headers` or `expect`.
 * @example
 * ```js
 * const { ok, output } = await httpProbe({ url: "http://127.0.0.1:8080/health", expect: "200-299", timeoutMs: 2_000 });
 * ```
 */
export async function httpProbe(options: HttpProbeOptions, ...surplus: undefined[]): Promise<ProbeResult> {
  checkNoSurplus(surplus);
  checkOptions("options", options);
  const expectation = expectationOf(options);
  const headers = read("headers", options.headers ?? "", parseCheckHeaders);
  const { method = "GET", body, redirects = 0, allow = allowAddress } = options;
  let rejection: Rejection | undefined;
  const result = await runProbe(options, (finish) => {
    const closers: (() => void)[] = [];
    let isEnded = false;
    let redirectCount = 0;
    const send = (request: HttpRequest, [name, ...otherNames] = certificateNames(request)): void => {
      if (isEnded) return;
      const follow = (status: number, location: string): void => {
        const next = redirected(request, status, location);
        if (next === undefined) finish("rejected", `status ${status}, invalid location`);
        else if (++redirectCount > redirects) finish("rejected", `status ${status}, more than ${redirects} redirects`);
        else send(next);
      };
      // After a redirect, the check has run, and the target has chosen the address that cannot be checked.
      const isRedirected = redirectCount > 0;
      const end: Finish = (verdict, ...rest) =>
        finish(isRedirected && verdict === "notRun" ? "unreachable" : verdict, ...rest);
      try {
        const onRejected = options.showsBody && !isRedirected ? (one: Rejection) => (rejection = one) : undefined;
        const askAgain = otherNames.length > 0 ? () => send(request, otherNames) : undefined;
        const parts = { options, expectation, finish: end, follow, askAgain, onRejected };
        closers.push(exchange(request, openFor(request, name!, options), parts));
      } catch (error) {
        end("notRun", reasonOf(error));
      }
    };
    const url = URL.parse(options.url);
    if (url === null || !isHttp(url)) finish("unreachable", "not an http or https address");
    else if (url.username + url.password !== "") finish("unreachable", "an address with user or password");
    else send({ url, method, headers, body, allow, tls: options.tls });
    return () => {
      isEnded = true;
      for (const close of closers) close();
    };
  });
  // The status has decided, even if the rest of the body was late or broken.
  if (rejection === undefined || result.failure === "rejected" || options.signal?.aborted) return result;
  return {
    ...result,
    answered: true,
    failure: "rejected",
    status: rejection.status,
    output: oneLine(rejection.output()),
  };
}

/** An unexpected status, while its body is still being read. */
interface Rejection {
  readonly status: number;
  readonly output: () => string;
}

interface ExchangeParts {
  readonly options: HttpProbeOptions;
  readonly expectation: Expectation;
  readonly finish: Finish;
  readonly follow: (status: number, location: string) => void;
  /** Repeats the request with the next name for the certificate. Present if there is one. */
  readonly askAgain: (() => void) | undefined;
  /** Present if the output shows the body. */
  readonly onRejected: ((rejection: Rejection) => void) | undefined;
}

/**
 * Sends one request, and calls one of `finish`, `follow`, and `askAgain`, once.
 * @returns a function that closes the connection.
 */
function exchange(
  request: HttpRequest,
  socket: Socket,
  { options, expectation, finish, follow, askAgain, onRejected }: ExchangeParts,
): () => void {
  let state: "open" | "failed" | "answered" | "redirected" = "open";
  const end = (next: typeof state, act: () => void): void => {
    if (state !== "open") return;
    state = next;
    act();
  };
  const fail: Finish = (failure, output) => end("failed", () => finish(failure, output));
  const handler = evaluator(expectation, (...result) => end("answered", () => finish(...result)), onRejected);
  const reader = new ResponseReader(request.method, {
    ...handler,
    onStatus(status, location) {
      const isFollowed = options.redirects && REDIRECT_STATUSES.includes(status) && !isExpected(expectation, status);
      if (isFollowed && location !== undefined) end("redirected", () => follow(status, location));
      else handler.onStatus(status, location);
    },
  });
  let bytes = 0;
  socket.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes <= ANSWER_BYTES_MAX) reader.read(chunk);
    else if (state === "redirected") socket.destroy();
    else fail("broken", `more than ${ANSWER_BYTES_MAX} bytes`);
    // Close this connection now, because a server that handles one connection at a time would not accept the redirected request
    // before.
    if (state === "redirected" && reader.isOver) socket.destroy();
  });
  let hasConnected = false;
  socket.once("connect", () => (hasConnected = true));
  let awaitsTls = request.url.protocol === "https:";
  socket.once("secureConnect", () => (awaitsTls = false));
  // An end during the handshake is also an error.
  socket.on("end", () => {
    if (!awaitsTls) reader.close();
  });
  socket.on("error", (error) => {
    // A server that does not know the requested name ends the handshake, or shows a certificate that nobody trusts.
    if (hasConnected && awaitsTls && askAgain !== undefined) end("failed", askAgain);
    else fail(failureOf(error, { hasConnected }), reasonOf(error));
  });
  socket.write(requestText(request));
  return () => {
    if (state === "answered" && !reader.isOver) readRest(socket, options, options.clock);
    else socket.destroy();
  };
}

/**
 * Reads and discards the rest of a response once the result is known, because closing the connection early causes an error in the
 * target's log. Stops at the end of the connection, after {@link REST_BYTES_MAX}, when no data arrives, or after another
 * `timeoutMs`.
 */
function readRest(socket: Socket, { timeoutMs }: ProbeOptions, clock: Clock = systemClock): void {
  if (socket.destroyed) return;
  const endMs = clock.nowMs() + timeoutMs;
  let bytes = 0;
  let bytesBefore = 0;
  const checkProgress = (): void => {
    if (bytes === bytesBefore || clock.nowMs() >= endMs) {
      socket.destroy();
      return;
    }
    bytesBefore = bytes;
    timer = clock.setTimer(REST_IDLE_MS, checkProgress);
  };
  let timer = clock.setTimer(REST_IDLE_MS, checkProgress);
  socket.on("close", () => timer.cancel());
  socket.removeAllListeners("data");
  socket.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > REST_BYTES_MAX) socket.destroy();
  });
}

/** Conditions for a response. */
interface Expectation {
  /** Status that is a warning, with any body. */
  readonly warningStatus: number | null;
  readonly statuses: readonly (readonly [first: number, last: number])[];
  /**
   * Returns why a response body fails the options `contains` or `equals`, or undefined if it passes. `complete` is false if only
   * the start of the body was read.
   */
  readonly mismatch: (body: () => Buffer, complete: boolean) => string | undefined;
}

function expectationOf({ expect, contains, equals }: HttpProbeOptions): Expectation {
  const statuses = read("expect", expect ?? "200", parseExpectedStatus);
  const mismatch: Expectation["mismatch"] = (body, complete) => {
    // Compare bytes and not text, so that a binary body simply does not match.
    if (contains !== undefined && !body().includes(contains)) return "the body lacks the expected text";
    if (equals === undefined || (complete && body().toString("utf8").trim() === equals.trim())) return undefined;
    return "the body is not the expected one";
  };
  return { statuses, mismatch, warningStatus: expect === undefined || expect === "2xx" ? 429 : null };
}

function isExpected({ statuses }: Expectation, status: number): boolean {
  return statuses.some(([first, last]) => status >= first && status <= last);
}

function read<T>(field: "headers" | "expect", text: string, parse: (text: string) => T | undefined): T {
  const value = parse(text);
  if (value !== undefined) return value;
  const allowed = field === "expect" ? "statuses, for example 200-299,401" : "lines 'name: value'";
  throw new DisterError("DISTER_ERR_INVALID", { field, got: "a text that is not shown", allowed });
}

/** Returns a handler that judges a response, and finishes the probe as soon as the result is certain. */
function evaluator(expectation: Expectation, finish: Finish, onRejected: ExchangeParts["onRejected"]): ResponseHandler {
  const { mismatch, warningStatus } = expectation;
  const chunks: Buffer[] = [];
  let bytes = 0;
  let output = "";
  let rejectedStatus: number | undefined;
  const withBody = (reason: string): string => {
    const shown = onRejected && Buffer.concat(chunks).toString("utf8", 0, OUTPUT_CHARS_MAX).trim();
    return shown ? `${reason}: ${shown}` : reason;
  };
  const end = (complete: boolean): void => {
    if (rejectedStatus !== undefined) return finish("rejected", withBody(output), rejectedStatus);
    const reason = mismatch(() => Buffer.concat(chunks), complete);
    if (reason === undefined) finish("passed", output);
    else finish("rejected", withBody(`${output}, ${reason}`));
  };
  return {
    onStatus(status) {
      output = `status ${status}`;
      if (isExpected(expectation, status)) return;
      if (status === warningStatus) return finish("warning", output);
      rejectedStatus = status;
      if (onRejected === undefined) end(false);
      else onRejected({ status, output: () => withBody(output) });
    },
    onBody(chunk) {
      if (bytes >= BODY_BYTES_MAX) return;
      chunks.push(chunk.subarray(0, BODY_BYTES_MAX - bytes));
      bytes += chunk.length;
      if (bytes >= (rejectedStatus === undefined ? BODY_BYTES_MAX : OUTPUT_CHARS_MAX)) end(false);
    },
    onEnd: () => end(true),
    onFailure: (reason) => finish("broken", reason),
  };
}

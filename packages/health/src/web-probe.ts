import type { ClientRequest, IncomingMessage } from "node:http";
import { request as requestHttps } from "node:https";
import type { Socket } from "node:net";
import { type Clock, DisterError, parseCheckHeaders, parseExpectedStatus } from "@dister/types";
import { systemClock } from "@dister/types/system";
import { guardedLookup } from "./address-guard.ts";
import { type Finish, type ProbeComponents, type ProbeOptions, type ProbeResult, reasonOf, runProbe } from "./probe.ts";

// An `import` would also load the WebSocket client of Node.js, which is slow.
const { request: requestHttp } = process.getBuiltinModule("node:http");

export interface WebProbeOptions extends ProbeOptions {
  /** An http or https URL without user and password. */
  readonly url: string;
  /** Default: `GET`. */
  readonly method?: "GET" | "HEAD" | "OPTIONS" | undefined;
  /** One `name: value` per line. */
  readonly headers?: string | undefined;
  /** Accepted statuses and inclusive ranges: `200-299,401`; default: 200. With the default and with `2xx`, 429 is a warning. */
  readonly expect?: string | undefined;
  /** Text that the first {@link BODY_BYTES_MAX} bytes of the body must contain. */
  readonly contains?: string | undefined;
  /** Text that the complete body must equal, apart from white space at both ends. */
  readonly equals?: string | undefined;
}

/** Evaluated bytes of a body. The rest of a longer one is not needed for the result. */
export const BODY_BYTES_MAX = 64 * 1024;

/**
 * Limit of a response, including everything around its body. A target can send informational responses without an end,
 * and a body that is sent byte by byte takes six times as many.
 */
export const ANSWER_BYTES_MAX = 512 * 1024;

/** Limit of the bytes that are read after the result, so that the target can finish writing. */
export const REST_BYTES_MAX = 16 * 1024 * 1024;
/** Idle time after which the target has stopped writing, in milliseconds: an event stream has no end. */
const REST_IDLE_MS = 1_000;

/**
 * Sends a request: ok if the status is accepted, and the body, or its first {@link BODY_BYTES_MAX} bytes, arrives in
 * time and matches. Redirects are not followed. Certificates are always verified. Each probe has its own connection.
 * @throws DisterError `DISTER_ERR_INVALID` for malformed `headers` or `expect`.
 */
export async function webProbe(options: WebProbeOptions, components: ProbeComponents = {}): Promise<ProbeResult> {
  const expectation = expectationOf(options);
  const headers = headersOf(options.headers ?? "");
  return runProbe(options, components, (finish) => {
    const url = URL.parse(options.url);
    const invalid = invalidUrlReason(url);
    if (url === null || invalid !== undefined) {
      finish(false, invalid ?? "");
      return () => {};
    }
    const host = url.hostname.replace(/^\[|\]$/g, "");
    const request = (url.protocol === "https:" ? requestHttps : requestHttp)({
      host,
      port: url.port === "" ? undefined : Number(url.port),
      path: url.pathname + url.search,
      method: options.method ?? "GET",
      headers,
      agent: false,
      lookup: guardedLookup(host, options.allow, components.lookup),
      // Explicit, so that no environment variable can disable it.
      rejectUnauthorized: true,
      ...(options.secureContext === undefined ? {} : { secureContext: options.secureContext }),
      // Most clients accept small violations, for example of line ends, so these do not make a target critical.
      insecureHTTPParser: true,
    });
    request.on("socket", (socket) => limitBytes(socket, finish));
    let response: IncomingMessage | undefined;
    let isDecided = false;
    request.on("response", (received) => {
      response = received;
      evaluate(received, expectation, (ok, output) => {
        isDecided = true;
        finish(ok, output);
      });
      received.on("error", () => finish(false, "closed during the body"));
      received.on("close", () => finish(false, "closed during the body"));
    });
    request.on("error", (error) => {
      // Errors after a complete response do not matter.
      if (response?.complete !== true) finish(false, requestErrorReason(error));
    });
    // A request can close before its response has ended; then the response decides.
    request.on("close", () => {
      if (response === undefined) finish(false, "closed without a reply");
    });
    request.end();
    return () => {
      if (isDecided && response?.complete === false) readRest(request, response, options, components.clock);
      else request.destroy();
    };
  });
}

function requestErrorReason(error: Error): string {
  const reason = reasonOf(error);
  return reason.startsWith("HPE_") ? `not a valid HTTP response (${reason})` : reason;
}

/**
 * Reads the rest after the result, because a connection that closes during a response causes an error in the target's
 * log. Stops at the end of the response, after {@link REST_BYTES_MAX}, when no data arrives, or after the time of one
 * more check.
 */
function readRest(
  request: ClientRequest,
  response: IncomingMessage,
  { timeoutMs }: ProbeOptions,
  clock: Clock = systemClock,
): void {
  const endMs = clock.nowMs() + timeoutMs;
  let [bytes, bytesBefore] = [0, 0];
  const checkProgress = (): void => {
    if (bytes === bytesBefore || clock.nowMs() >= endMs) {
      request.destroy();
      return;
    }
    bytesBefore = bytes;
    timer = clock.setTimer(REST_IDLE_MS, checkProgress);
  };
  let timer = clock.setTimer(REST_IDLE_MS, checkProgress);
  request.on("close", () => timer.cancel());
  response.removeAllListeners("data");
  response.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > REST_BYTES_MAX) request.destroy();
  });
  response.on("end", () => request.destroy());
}

/** Default and configured headers, each name once, regardless of its case. */
function headersOf(text: string): Record<string, string> {
  const headers: Record<string, string> = Object.create(null);
  const given = read("headers", text, parseCheckHeaders);
  for (const [name, value] of [["accept", "*/*"], ["user-agent", "dister-health"], ...given] as const) {
    for (const known of Object.keys(headers)) if (known.toLowerCase() === name.toLowerCase()) delete headers[known];
    headers[name] = value;
  }
  return headers;
}

function invalidUrlReason(url: URL | null): string | undefined {
  if (url === null || (url.protocol !== "http:" && url.protocol !== "https:")) return "not an http or https address";
  return url.username !== "" || url.password !== "" ? "an address with user or password" : undefined;
}

/** Conditions for a response. */
interface Expectation {
  /** Status that is a warning, with any body. */
  readonly warningStatus: number | null;
  readonly statuses: readonly (readonly [first: number, last: number])[];
  /** Returns why a body does not match; undefined if it does. `complete` is false if only its start was read. */
  readonly mismatch: (body: () => Buffer, complete: boolean) => string | undefined;
}

function expectationOf({ expect, contains, equals }: WebProbeOptions): Expectation {
  const statuses = read("expect", expect ?? "200", parseExpectedStatus);
  const mismatch: Expectation["mismatch"] = (body, complete) => {
    // Compared as bytes, so that a binary body is only a different body.
    if (contains !== undefined && !body().includes(contains)) return "the body lacks the expected text";
    if (equals === undefined || (complete && body().toString("utf8").trim() === equals.trim())) return undefined;
    return "the body is not the expected one";
  };
  return { statuses, mismatch, warningStatus: expect === undefined || expect === "2xx" ? 429 : null };
}

function read<T>(field: "headers" | "expect", text: string, parse: (text: string) => T | undefined): T {
  const value = parse(text);
  if (value !== undefined) return value;
  const allowed = field === "expect" ? "statuses, for example 200-299,401" : "lines 'name: value'";
  throw new DisterError("DISTER_ERR_INVALID", { field, got: "a text that is not shown", allowed });
}

function limitBytes(socket: Socket, finish: Finish): void {
  let bytes = 0;
  socket.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > ANSWER_BYTES_MAX) finish(false, `more than ${ANSWER_BYTES_MAX} bytes`);
  });
}

/** Finishes as soon as the result is certain. */
function evaluate(response: IncomingMessage, { statuses, mismatch, warningStatus }: Expectation, finish: Finish): void {
  const status = response.statusCode ?? 0;
  const output = `status ${status}`;
  if (!statuses.some(([first, last]) => status >= first && status <= last)) {
    finish(status === warningStatus ? "warning" : false, output);
    return;
  }
  const chunks: Buffer[] = [];
  let bytes = 0;
  const end = (complete: boolean): void => {
    const reason = mismatch(() => Buffer.concat(chunks), complete);
    finish(reason === undefined, reason === undefined ? output : `${output}, ${reason}`);
  };
  response.on("data", (chunk: Buffer) => {
    chunks.push(chunk.subarray(0, BODY_BYTES_MAX - bytes));
    bytes += chunk.length;
    if (bytes >= BODY_BYTES_MAX) end(false);
  });
  response.on("end", () => end(true));
}

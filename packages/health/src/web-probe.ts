import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { type Clock, DisterError, parseCheckHeaders, parseExpectedStatus } from "@dister/types";
import { systemClock } from "@dister/types/system";
import { guardedLookup } from "./address-guard.ts";
import { type Finish, type ProbeComponents, type ProbeOptions, type ProbeResult, reasonOf, runProbe } from "./probe.ts";
import { type ResponseHandler, ResponseReader } from "./response-reader.ts";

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
    const { method = "GET" } = options;
    const hostHeader = headers.get("host") ?? ["Host", url.host];
    const socket = open(url, hostHeader[1], options, components);
    let isDecided = false;
    const decide: Finish = (ok, output) => {
      isDecided = true;
      finish(ok, output);
    };
    const reader = new ResponseReader(method, evaluator(expectation, decide));
    let bytes = 0;
    socket.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > ANSWER_BYTES_MAX) finish(false, `more than ${ANSWER_BYTES_MAX} bytes`);
      else reader.read(chunk);
    });
    socket.on("end", () => reader.close());
    socket.on("error", (error) => finish(false, reasonOf(error)));
    const fields = [hostHeader, ...[...headers.values()].filter((one) => one !== hostHeader), ["Connection", "close"]];
    const lines = [`${method} ${url.pathname}${url.search} HTTP/1.1`, ...fields.map((field) => field.join(": "))];
    socket.write(`${lines.join("\r\n")}\r\n\r\n`);
    return () => {
      if (isDecided && !reader.isOver) readRest(socket, options, components.clock);
      else socket.destroy();
    };
  });
}

/** @param hostHeader - its name is the one that the certificate must be valid for. */
function open(
  url: URL,
  hostHeader: string,
  { allow, secureContext }: WebProbeOptions,
  components: ProbeComponents,
): Socket {
  const host = withoutBrackets(url.hostname);
  const lookup = guardedLookup(host, allow, components.lookup);
  if (url.protocol === "http:") return connect({ host, port: Number(url.port || 80), lookup });
  const name = withoutBrackets(hostHeader.replace(/:\d*$/, ""));
  return connectTls({
    ...{ host, port: Number(url.port || 443), lookup },
    ...(isIP(name) === 0 && { servername: name }),
    ...(secureContext && { secureContext }),
    // Explicit, so that no environment variable can disable it.
    rejectUnauthorized: true,
  });
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[|\]$/g, "");
}

/**
 * Reads the rest after the result, because a connection that closes during a response causes an error in the target's
 * log. Stops at the end of the connection, after {@link REST_BYTES_MAX}, when no data arrives, or after the time of one
 * more check.
 */
function readRest(socket: Socket, { timeoutMs }: ProbeOptions, clock: Clock = systemClock): void {
  if (socket.destroyed) return;
  const endMs = clock.nowMs() + timeoutMs;
  let [bytes, bytesBefore] = [0, 0];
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

/** Default and configured headers by their names in lower case. */
function headersOf(text: string): Map<string, readonly [name: string, value: string]> {
  const given = read("headers", text, parseCheckHeaders);
  const all = [["accept", "*/*"], ["user-agent", "dister-health"], ...given] as const;
  return new Map(all.map((header) => [header[0].toLowerCase(), header]));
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

/** Finishes as soon as the result is certain. */
function evaluator({ statuses, mismatch, warningStatus }: Expectation, finish: Finish): ResponseHandler {
  const chunks: Buffer[] = [];
  let bytes = 0;
  let output = "";
  const end = (complete: boolean): void => {
    const reason = mismatch(() => Buffer.concat(chunks), complete);
    finish(reason === undefined, reason === undefined ? output : `${output}, ${reason}`);
  };
  return {
    onStatus(status) {
      output = `status ${status}`;
      if (statuses.some(([first, last]) => status >= first && status <= last)) return;
      finish(status === warningStatus ? "warning" : false, output);
    },
    onBody(chunk) {
      if (bytes >= BODY_BYTES_MAX) return;
      chunks.push(chunk.subarray(0, BODY_BYTES_MAX - bytes));
      bytes += chunk.length;
      if (bytes >= BODY_BYTES_MAX) end(false);
    },
    onEnd: () => end(true),
    onFailure: (reason) => finish(false, reason),
  };
}

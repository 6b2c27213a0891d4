/**
 * Parses the head of an HTTP/1 message. Text is Latin-1, which preserves all bytes.
 * @see RFC 9112 §2 to §6
 */

/**
 * Requests are `strict`: whatever two programs could read differently is refused. Replies are `lenient`, as they are with nginx. That
 * is safe, because each reply gets the framing of the proxy, and a connection is not used again after a reply without a clear end.
 */
export type Grammar = "strict" | "lenient";

/** One line of the headers or trailers. */
export interface Field {
  /** The name in lower case. */
  readonly key: string;
  /** The value without the spaces around it. */
  readonly value: string;
  /** The line as it was sent, without its end. */
  readonly line: string;
}

/** How the end of a body is found: by its length in bytes, by its last chunk, or by the end of the connection. */
export type Framing = number | "chunked" | "close";

export interface RequestHead {
  readonly method: string;
  /** The path with its query, or a whole URL, or `*`. */
  readonly target: string;
  /** HTTP/1.0 has neither chunks nor interim replies. */
  readonly isHttp10: boolean;
  readonly fields: readonly Field[];
  readonly framing: number | "chunked";
}

export interface ReplyHead {
  readonly status: number;
  readonly statusText: string;
  readonly isHttp10: boolean;
  readonly fields: readonly Field[];
  readonly framing: Framing;
  /** The Content-Length, if it is valid and applies. The reply to a HEAD has one without a body. */
  readonly length: number | undefined;
}

/** A message that the proxy does not pass on. */
export class BadMessage extends Error {
  /** The status for a caller that has sent the message. */
  readonly status: number;

  constructor(message: string, status = 400) {
    super(message);
    this.status = status;
  }
}

const REQUEST_LINE = /^([A-Z_-]+) (\*|(?:\/|https?:\/\/)[!-~\x80-\xff]*) HTTP\/(\d)\.(\d)$/;
const STATUS_LINE = /^HTTP\/\d(?:\.\d)? +([1-9]\d\d)(?: ([^\0\r\n]*))?$/;
const FIELD_LINE: Readonly<Record<Grammar, RegExp>> = {
  strict: /^[\w!#$%&'*+.^`|~-]+:[^\0\r\n]*$/,
  lenient: /^[!-9;-~\x80-\xff]+:[^\0\r\n]*$/,
};
/** Fifteen digits always fit into a safe integer. */
const LENGTH = /^0*\d{1,15}$/;

/**
 * @param lines - the lines of the head without their ends, and without the empty line after them.
 * @throws BadMessage with the status that the caller gets.
 */
export function parseRequest(lines: readonly string[]): RequestHead {
  const [, method, target, major, minor] = REQUEST_LINE.exec(lines[0]!) ?? [];
  if (lines[0]!.startsWith("CONNECT ")) throw new BadMessage("the proxy opens no tunnel to another host", 405);
  if (method === undefined || target === undefined) throw new BadMessage("the request line is not valid");
  if (major !== "1") throw new BadMessage("the request is not HTTP/1", 505);
  const isHttp10 = minor === "0";
  const fields = parseFields(lines.slice(1), "strict");
  const host = fieldValue(fields, "host");
  // Two hosts are joined with a space, so this refuses them too.
  if (host === undefined ? !isHttp10 : /[^!-~\x80-\xff]|[/\\]/.test(host))
    throw new BadMessage("the request has no valid Host");
  const framing = requestFraming(fields);
  if (framing === "chunked" && isHttp10) throw new BadMessage("HTTP/1.0 has no chunks");
  return { method, target, isHttp10, fields, framing };
}

/**
 * @param method - the method of the request that the reply answers.
 * @throws BadMessage
 */
export function parseReply(lines: readonly string[], method: string): ReplyHead {
  const [, digits, statusText = ""] = STATUS_LINE.exec(lines[0] ?? "") ?? [];
  if (digits === undefined) throw new BadMessage("the reply does not start with a valid status line");
  const status = Number(digits);
  const fields = parseFields(lines.slice(1).map(repaired), "lenient");
  const coding = fieldValue(fields, "transfer-encoding")?.toLowerCase() ?? "identity";
  const isChunked = coding.split(", ").every((one) => one === "chunked");
  if (!isChunked && coding !== "identity") throw new BadMessage("the Transfer-Encoding is not chunked");
  const length = isChunked ? undefined : replyLength(fields);
  const isEmpty = method === "HEAD" || status < 200 || status === 204 || status === 304;
  const framing = isEmpty ? 0 : isChunked ? "chunked" : (length ?? "close");
  return { status, statusText, isHttp10: lines[0]!.startsWith("HTTP/1.0"), fields, framing, length };
}

/** @throws BadMessage */
export function parseFields(lines: readonly string[], grammar: Grammar): Field[] {
  return lines.map((line) => {
    if (!FIELD_LINE[grammar].test(line)) throw new BadMessage("a header is not valid");
    const colon = line.indexOf(":");
    return { key: line.slice(0, colon).toLowerCase(), value: withoutSpaces(line, colon + 1), line };
  });
}

/** An invalid trailer of a reply is dropped, because the body before it is complete. @throws BadMessage */
export function parseTrailers(lines: readonly string[], grammar: Grammar): Field[] {
  return parseFields(grammar === "strict" ? lines : lines.filter((line) => FIELD_LINE.lenient.test(line)), grammar);
}

/** Repairs the two faults that nginx forgives in the header of a reply: a second CR at its end, and a missing colon. */
function repaired(line: string): string {
  if (line.endsWith("\r")) return line.slice(0, -1);
  return line.includes(":") ? line : `${line}:`;
}

/** Returns the value of a header. The values of a repeated header are joined with a comma and a space. */
export function fieldValue(fields: readonly Field[], key: string): string | undefined {
  let joined: string | undefined;
  for (const field of fields) {
    if (field.key === key) joined = joined === undefined ? field.value : `${joined}, ${field.value}`;
  }
  return joined;
}

/** Returns undefined unless all lengths are the same number. The body then ends with its connection. */
function replyLength(fields: readonly Field[]): number | undefined {
  const [length = "", ...others] = fieldValue(fields, "content-length")?.split(", ") ?? [];
  return LENGTH.test(length) && others.every((other) => other === length) ? Number(length) : undefined;
}

function requestFraming(fields: readonly Field[]): RequestHead["framing"] {
  const coding = fieldValue(fields, "transfer-encoding");
  const length = fieldValue(fields, "content-length");
  if (coding !== undefined) {
    if (length !== undefined) throw new BadMessage("the message has both Content-Length and Transfer-Encoding");
    if (coding.toLowerCase() !== "chunked") throw new BadMessage("the Transfer-Encoding is not chunked", 501);
    return "chunked";
  }
  if (length !== undefined && !LENGTH.test(length)) throw new BadMessage("the Content-Length is not one number");
  return Number(length ?? 0);
}

/** Returns the rest of a line without spaces and tabs around it. `trim` would also remove the byte A0. */
function withoutSpaces(line: string, from: number): string {
  let start = from;
  let end = line.length;
  while (line[start] === " " || line[start] === "\t") start++;
  while (end > start && (line[end - 1] === " " || line[end - 1] === "\t")) end--;
  return line.slice(start, end);
}

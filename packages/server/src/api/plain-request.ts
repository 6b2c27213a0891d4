import type { IncomingHttpHeaders } from "node:http";

/** A complete request for `/kv`. */
export interface PlainRequest {
  readonly method: string;
  readonly url: string;
  /** Shared by consecutive requests with equal headers. */
  readonly headers: Readonly<IncomingHttpHeaders>;
  readonly body: Buffer;
}

const HEAD_BYTES_MAX = 2_048;
const REQUEST_LINE = /^(GET|POST|PUT) (\/kv(?:\?[\w./:=&-]*)?) HTTP\/1\.1(?=\r\n)/;
const HEADER = /\r\n([A-Za-z0-9-]+): ([!-~](?:[ -~]*[!-~])?)/y;
const LENGTH = /^(?:0|[1-9]\d{0,4})$/;
/** Headers with a special meaning for `node:http`. */
const SPECIAL: ReadonlySet<string> = new Set([
  "transfer-encoding",
  "upgrade",
  "expect",
  "proxy-connection",
  "set-cookie",
]);

/**
 * Recognizes a chunk that is exactly one request, in a strict subset of HTTP/1.1 on which all parsers agree. It never rejects
 * or buffers anything: `node:http` parses all other bytes. One instance belongs to one connection.
 */
export class PlainRequests {
  #headerText = "";
  #headers: IncomingHttpHeaders | undefined;
  #bodyBytes = 0;

  parse(chunk: Buffer): PlainRequest | undefined {
    const text = chunk.toString("latin1", 0, HEAD_BYTES_MAX);
    const line = REQUEST_LINE.exec(text);
    const end = text.indexOf("\r\n\r\n");
    if (line === null || end < 0) return undefined;
    const headerText = text.slice(line[0].length, end);
    if (headerText !== this.#headerText) {
      this.#headerText = headerText;
      this.#headers = parseHeaders(headerText);
      this.#bodyBytes = Number(this.#headers?.["content-length"] ?? 0);
    }
    if (this.#headers === undefined || chunk.length !== end + 4 + this.#bodyBytes) return undefined;
    return { method: line[1]!, url: line[2]!, headers: this.#headers, body: chunk.subarray(end + 4) };
  }
}

function parseHeaders(text: string): IncomingHttpHeaders | undefined {
  const headers: IncomingHttpHeaders = {};
  for (HEADER.lastIndex = 0; HEADER.lastIndex < text.length; ) {
    const header = HEADER.exec(text);
    if (header === null) return undefined;
    const name = header[1]!.toLowerCase();
    if (name in headers || SPECIAL.has(name)) return undefined;
    headers[name] = header[2];
  }
  const { connection = "keep-alive", "content-length": length = "0" } = headers;
  return connection.toLowerCase() === "keep-alive" && LENGTH.test(length) ? headers : undefined;
}

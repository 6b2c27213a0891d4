/** Receives the parts of a response, in this order. */
export interface ResponseHandler {
  /** Called once the headers of the final (not 1xx) response have arrived, with its status and its `Location` header. */
  onStatus(status: number, location: string | undefined): void;
  onBody(bytes: Buffer): void;
  onEnd(): void;
  /** The response is invalid or incomplete, and no further call follows. The reason contains no data from the target. */
  onFailure(reason: string): void;
}

/** The part of the response that the reader expects next. `body` and `chunk` are read as bytes, and the other parts as lines. */
type Part = "status" | "header" | "body" | "chunkSize" | "chunk" | "chunkEnd" | "trailer" | "over";

const LINE_FEED = 0x0a;
const INVALID = "not a valid HTTP response";

/**
 * Reads one HTTP/1 response, as tolerantly as curl. The parser of Node.js is strict to prevent request smuggling, even in its
 * lenient mode, so it would fail targets that work fine for their clients. The caller limits the number of bytes.
 */
export class ResponseReader {
  readonly #handler: ResponseHandler;
  readonly #isHead: boolean;
  #part: Part = "status";
  /** The incomplete line. */
  #line = "";
  #status = 0;
  #location: string | undefined;
  #isChunked = false;
  /** Remaining bytes of the body or the chunk; infinite for a body that ends with the connection. */
  #leftBytes = Number.POSITIVE_INFINITY;

  constructor(method: string, handler: ResponseHandler) {
    this.#isHead = method === "HEAD";
    this.#handler = handler;
  }

  get isOver(): boolean {
    return this.#part === "over";
  }

  read(bytes: Buffer): void {
    for (let at = 0; at < bytes.length && !this.isOver;) {
      at = this.#part === "body" || this.#part === "chunk" ? this.#readData(bytes, at) : this.#readLine(bytes, at);
    }
  }

  /** Call this when the target has closed the connection. */
  close(): void {
    if (this.#part === "header") this.#endHeaders();
    if (this.#part === "body" && this.#leftBytes === Number.POSITIVE_INFINITY) this.#end();
    if (!this.isOver) this.#fail(this.#part === "status" ? "closed without a reply" : "closed during the body");
  }

  /** @returns the position after the read bytes. */
  #readData(bytes: Buffer, at: number): number {
    const data = bytes.subarray(at, at + this.#leftBytes);
    this.#leftBytes -= data.length;
    this.#handler.onBody(data);
    if (this.#leftBytes === 0 && this.#part === "chunk") this.#part = "chunkEnd";
    else if (this.#leftBytes === 0) this.#end();
    return at + data.length;
  }

  /** @returns the position after the read bytes. */
  #readLine(bytes: Buffer, at: number): number {
    const end = bytes.indexOf(LINE_FEED, at);
    const isStart = this.#part === "status" && this.#line.length < "HTTP/".length;
    this.#line += bytes.toString("latin1", at, end < 0 ? bytes.length : end);
    // Fail at the first wrong byte, because a server with another protocol may never end the line.
    if (isStart && !"HTTP/".startsWith(this.#line.trim().slice(0, "HTTP/".length).toUpperCase())) this.#fail(INVALID);
    if (end < 0) return bytes.length;
    const line = this.#line.trimEnd();
    this.#line = "";
    if (this.#part === "status") this.#readStatus(line);
    else if (this.#part === "header") this.#readHeader(line);
    else if (this.#part === "chunkSize") this.#readChunkSize(line);
    else if (this.#part === "chunkEnd" && line === "") this.#part = "chunkSize";
    else if (this.#part === "chunkEnd") this.#fail(INVALID);
    else if (this.#part === "trailer" && line === "") this.#end();
    return end + 1;
  }

  #readStatus(line: string): void {
    if (line === "") return;
    const [, status] = /^HTTP\/\d(?:\.\d)?\s+([1-9]\d\d)(?!\d)/i.exec(line) ?? [];
    if (status === undefined) return this.#fail(INVALID);
    this.#status = Number(status);
    this.#location = undefined;
    this.#isChunked = false;
    this.#leftBytes = Number.POSITIVE_INFINITY;
    this.#part = "header";
  }

  #readHeader(line: string): void {
    if (line === "") return this.#endHeaders();
    const [, name, value = ""] = /^(content-length|transfer-encoding|location)\s*:(.*)/is.exec(line) ?? [];
    if (name === undefined) return;
    if (name.toLowerCase() === "location") {
      this.#location = Buffer.from(value, "latin1").toString().trim();
      return;
    }
    if (name.toLowerCase() === "transfer-encoding") {
      this.#isChunked ||= /\bchunked\b/i.test(value);
      return;
    }
    // If there are several Content-Length headers, the last one counts.
    const length = Number.parseInt(value, 10);
    if (!(length >= 0)) return this.#fail(INVALID);
    this.#leftBytes = Number.isSafeInteger(length) ? length : Number.POSITIVE_INFINITY;
  }

  #endHeaders(): void {
    const status = this.#status;
    if (status < 200 && status !== 101) {
      this.#part = "status";
      return;
    }
    this.#part = this.#isChunked ? "chunkSize" : "body";
    this.#handler.onStatus(status, this.#location);
    const hasNoBody = this.#isHead || [101, 204, 304].includes(status);
    if (hasNoBody || (!this.#isChunked && this.#leftBytes === 0)) this.#end();
  }

  #readChunkSize(line: string): void {
    this.#leftBytes = Number.parseInt(line, 16);
    if (!(this.#leftBytes >= 0)) return this.#fail(INVALID);
    this.#part = this.#leftBytes === 0 ? "trailer" : "chunk";
  }

  #end(): void {
    this.#part = "over";
    this.#handler.onEnd();
  }

  #fail(reason: string): void {
    this.#part = "over";
    this.#handler.onFailure(reason);
  }
}

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { ApiError } from "@dister/types/internal";

/** An HTTP response as received. */
interface RawResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface RawReply extends RawResponse {
  /** The path and the query of the request. */
  readonly target: string;
}

/** Sends raw bytes and reads until the server closes the connection, for invalid requests. */
export async function exchange(url: string, request: readonly string[] | Buffer): Promise<RawReply> {
  const [reply] = await exchangeAll(url, request);
  if (reply === undefined) throw new Error("the connection was closed without a reply");
  const line = Buffer.isBuffer(request) ? request.subarray(0, request.indexOf("\n")).toString() : request[0]!;
  return { ...reply, target: line.split(" ")[1] ?? "" };
}

/** As {@link exchange}, for several responses. */
export async function exchangeAll(url: string, request: readonly string[] | Buffer): Promise<RawResponse[]> {
  const { hostname, port } = new URL(url);
  const socket: Socket = connect(Number(port), hostname);
  const chunks: Buffer[] = [];
  // The server can reset the connection after its response.
  await new Promise<void>((resolve) => {
    socket.on("data", (chunk: Buffer) => chunks.push(chunk));
    socket.on("error", () => undefined).on("close", () => resolve());
    socket.write(Buffer.isBuffer(request) ? request : request.join("\r\n"));
  });
  return parse(Buffer.concat(chunks).toString("utf8"));
}

/** A connection that stays open between requests. */
export class RawConnection {
  readonly socket: Socket;
  #received = "";

  constructor(url: string) {
    const { hostname, port } = new URL(url);
    this.socket = connect({ port: Number(port), host: hostname, noDelay: true }).setEncoding("utf8");
    this.socket.on("data", (text: string) => (this.#received += text));
  }

  /** Sends bytes and waits for replies with JSON bodies. Chunked bodies are omitted. */
  async send(request: string, count = 1): Promise<RawResponse[]> {
    this.socket.write(request);
    while (this.#received.split(/HTTP\/1\.1 \d/).length <= count || !/(?:\}|\r\n0\r\n\r\n)$/.test(this.#received)) {
      await once(this.socket, "data");
    }
    const replies = this.#received.split(/(?=HTTP\/1\.1 \d)/).map((text) => parse(text)[0]!);
    this.#received = "";
    return replies;
  }
}

function parse(text: string): RawResponse[] {
  const replies: RawResponse[] = [];
  for (let rest = text; rest !== "";) {
    const end = rest.indexOf("\r\n\r\n");
    if (end < 0) throw new Error(`not an HTTP reply: ${rest.slice(0, 200)}`);
    const [first, ...lines] = rest.slice(0, end).split("\r\n") as [string, ...string[]];
    const headers: Record<string, string> = {};
    for (const line of lines) {
      const colon = line.indexOf(":");
      headers[line.slice(0, colon).toLowerCase()] = line.slice(colon + 1).trim();
    }
    const length = Number(headers["content-length"] ?? 0);
    const body = Buffer.from(rest.slice(end + 4))
      .subarray(0, length)
      .toString("utf8");
    replies.push({ status: Number(first.split(" ")[1]), headers, body });
    rest = rest.slice(end + 4 + body.length);
  }
  return replies;
}

/** Parses the body of an API reply. */
export function jsonOf(reply: RawReply): Partial<ApiError> & Record<string, unknown> {
  return JSON.parse(reply.body) as Partial<ApiError> & Record<string, unknown>;
}

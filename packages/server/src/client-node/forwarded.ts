import { DisterError, type LogId } from "@dister/types";

/** HTTP request that a client node forwards to a server. */
export interface ForwardedRequest {
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /**
   * The server answers after it has applied this log id, so that the readers of a client node never see an older state.
   */
  readonly minLogId: LogId;
}

export interface ForwardedReply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export const FORWARDED_HEADER = "x-dister-forwarded";

/** The headers of a request that are forwarded. */
export const REQUEST_HEADERS = ["authorization", "content-type", "x-request-id"];

export function pickHeaders(
  headers: Readonly<Record<string, unknown>>,
  names: readonly string[],
): Record<string, string> {
  const present = names.filter((name) => headers[name] !== undefined);
  return Object.fromEntries(present.map((name) => [name, String(headers[name])]));
}

const HEAD_LENGTH_BYTES = 4;

/** Format: length of the head (4 bytes), head as JSON, body. */
export function encodeForwarded({ body, ...head }: ForwardedRequest | ForwardedReply): Uint8Array {
  const json = Buffer.from(JSON.stringify(head));
  const length = Buffer.allocUnsafe(HEAD_LENGTH_BYTES);
  length.writeUInt32BE(json.length);
  return Buffer.concat([length, json, body]);
}

/** @throws DisterError `DISTER_ERR_MESSAGE`. */
export function decodeForwarded<T extends ForwardedRequest | ForwardedReply>(bytes: Uint8Array): T {
  try {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const end = HEAD_LENGTH_BYTES + buffer.readUInt32BE();
    return Object.assign(JSON.parse(buffer.toString("utf8", HEAD_LENGTH_BYTES, end)) as T, {
      body: buffer.subarray(end),
    });
  } catch (cause) {
    throw new DisterError("DISTER_ERR_MESSAGE", { reason: "not a forwarded request or reply" }, { cause });
  }
}

import { isUtf8 } from "node:buffer";
import type { Readable } from "node:stream";
import { DisterError, LIMITS } from "@dister/types";
import type { EventLoopYielder } from "../api/event-loop-yielder.ts";
import { JsonScan } from "./json-scan.ts";
import { parseTextFields } from "./text-fields.ts";

/** Initial buffer size for a body of unknown length. */
const FIRST_BYTES = 4 * 1024;
/** Bytes of a large body that are received in one turn of the event loop. */
const PIECE_BYTES = 64 * 1024;

/** Limits of a request body. */
export interface BodyLimits {
  readonly bytesMax: number;
  /** Number of JSON values, including nested ones. Parsing 20,000 takes up to 10 ms. */
  readonly valuesMax: number;
  /** An object of texts is parsed as {@link TextFields}. */
  readonly isTextFields?: true;
  /** Any content type; the body is a buffer. */
  readonly isRaw?: true;
}

/** For a list of names. */
export const SMALL_BODY: BodyLimits = { bytesMax: LIMITS.httpSmallBodyBytesMax, valuesMax: 2_000 };
/** For keys. It exceeds the limit of keys, so that the error can report their number. */
export const KEYS_BODY: BodyLimits = { bytesMax: LIMITS.httpBodyBytesMax, valuesMax: 2 * LIMITS.keysPerWriteMax };
/** For one value of any kind. */
export const RAW_BODY: BodyLimits = { bytesMax: LIMITS.valueBytesMax, valuesMax: 0, isRaw: true };
/** For service instances with up to 15 fields on average. */
export const SERVICES_BODY: BodyLimits = {
  bytesMax: LIMITS.httpBodyBytesMax,
  valuesMax: 15 * LIMITS.serviceNodesPerWriteMax,
};

/** Receives request bodies. Size, depth, and number of values are checked before parsing. */
export class JsonBodies {
  readonly #yielder: EventLoopYielder;
  /** Memory of large bodies. Small ones are limited by the number of connections. */
  #bytes = 0;

  constructor(yielder: EventLoopYielder) {
    this.#yielder = yielder;
  }

  /**
   * Reads a complete body. After an error, the caller must discard the rest.
   * @throws DisterError `DISTER_ERR_TOO_LARGE`, `DISTER_ERR_BODY`; `DISTER_ERR_BUSY` without memory for a large body.
   */
  async read(body: Readable, announcedBytes: number, limits: BodyLimits): Promise<unknown> {
    if (announcedBytes > limits.bytesMax) throw tooLarge(announcedBytes, limits);
    const scan = limits.isRaw ? null : new JsonScan({ depthMax: LIMITS.jsonDepthMax, valuesMax: limits.valuesMax });
    // One buffer instead of a list of chunks, because tiny chunks use a hundred times their size.
    let received = Buffer.allocUnsafe(Math.min(announcedBytes || FIRST_BYTES, LIMITS.httpSmallBodyBytesMax));
    let bytes = 0;
    let reserved = 0;
    const take = (chunk: Buffer): void => {
      const end = bytes + chunk.length;
      if (end > limits.bytesMax) throw tooLarge(end, limits);
      if (end > received.length) {
        const size = Math.min(Math.max(end, 2 * received.length), limits.bytesMax);
        if (size > LIMITS.httpSmallBodyBytesMax) reserved += this.#reserve(size - received.length);
        received = Buffer.concat([received.subarray(0, bytes)], size);
      }
      scan?.take(chunk);
      received.set(chunk, bytes);
      // Continues a large body in a later turn.
      if (Math.trunc(end / PIECE_BYTES) > Math.trunc(bytes / PIECE_BYTES)) {
        body.pause();
        void this.#yielder.next().then(() => body.resume());
      }
      bytes = end;
    };
    try {
      await eachChunk(body, take);
      // Parses and validates a large body in its own turn.
      if (bytes > PIECE_BYTES) await this.#yielder.next();
      const complete = received.subarray(0, bytes);
      return limits.isRaw ? complete : parseJsonBody(complete, limits);
    } finally {
      this.#bytes -= reserved;
    }
  }

  #reserve(bytes: number): number {
    if (this.#bytes + bytes > LIMITS.httpBodiesBytesMax) {
      const limit = `${LIMITS.httpBodiesBytesMax} bytes`;
      throw new DisterError("DISTER_ERR_BUSY", { what: "receiving large requests", limit });
    }
    this.#bytes += bytes;
    return bytes;
  }
}

/** Resolves at the end of the stream. Rejects and removes its listeners if the stream fails or `take` throws. */
function eachChunk(stream: Readable, take: (chunk: Buffer) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (error?: Error): void => {
      stream.off("data", onData).off("end", end).off("error", end);
      if (error === undefined) resolve();
      else reject(error);
    };
    const onData = (chunk: Buffer): void => {
      try {
        take(chunk);
      } catch (error) {
        end(error as Error);
      }
    };
    stream.on("data", onData).on("end", end).on("error", end);
  });
}

function tooLarge(bytes: number, { bytesMax }: BodyLimits): DisterError {
  return new DisterError("DISTER_ERR_TOO_LARGE", { field: "body", bytes, allowed: bytesMax });
}

/**
 * Parses a complete body of at most 64 KiB.
 * @throws DisterError `DISTER_ERR_BODY`.
 */
export function parseSmallBody(body: Buffer, limits: BodyLimits): unknown {
  new JsonScan({ depthMax: LIMITS.jsonDepthMax, valuesMax: limits.valuesMax }).take(body);
  return parseJsonBody(body, limits);
}

/**
 * Parses a request body. Invalid UTF-8 is an error, because replacing it with U+FFFD would change the data.
 * @throws DisterError `DISTER_ERR_BODY`, without the content, which can include secrets.
 */
function parseJsonBody(body: Buffer, { isTextFields }: BodyLimits): unknown {
  if (body.length === 0) throw new DisterError("DISTER_ERR_BODY", { reason: "it is empty" });
  if (!isUtf8(body)) throw new DisterError("DISTER_ERR_BODY", { reason: "it is not UTF-8" });
  try {
    const text = body.toString("utf8");
    return (isTextFields === true ? parseTextFields(text) : undefined) ?? JSON.parse(text);
  } catch {
    throw new DisterError("DISTER_ERR_BODY", { reason: "it is not JSON" });
  }
}

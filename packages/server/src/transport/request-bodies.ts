import type { IncomingMessage } from "node:http";
import { DisterError, LIMITS } from "@dister/types";

/** Initial buffer size for a body of unknown length. */
const FIRST_BYTES = 4 * 1024;

/** Receives the bodies of requests, with a limit for the memory of all. */
export class RequestBodies {
  /** Memory of large bodies. Small ones are limited by the number of connections. */
  #bytes = 0;

  /**
   * Receives a complete body. After an error, the caller must discard the rest.
   * @throws DisterError `DISTER_ERR_TOO_LARGE`, `DISTER_ERR_CANCELED`; `DISTER_ERR_BUSY` without memory for a large body.
   */
  read(request: IncomingMessage, bytesMax: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const announced = Number(request.headers["content-length"] ?? 0);
      if (announced > bytesMax) throw tooLarge(announced, bytesMax);
      if (request.destroyed) throw new DisterError("DISTER_ERR_CANCELED");
      // One buffer instead of a list of chunks, because tiny chunks use a hundred times their size.
      let received = Buffer.allocUnsafe(Math.min(announced || FIRST_BYTES, LIMITS.httpSmallBodyBytesMax));
      let bytes = 0;
      let reserved = 0;
      const end = (error?: DisterError): void => {
        request.off("data", take).off("end", end).off("error", cancel);
        this.#bytes -= reserved;
        if (error === undefined) resolve(received.subarray(0, bytes));
        else reject(error);
      };
      const cancel = (): void => end(new DisterError("DISTER_ERR_CANCELED"));
      const take = (chunk: Buffer): void => {
        const total = bytes + chunk.length;
        if (total > bytesMax) return end(tooLarge(total, bytesMax));
        if (total > received.length) {
          const size = Math.min(Math.max(total, 2 * received.length), bytesMax);
          const more = size > LIMITS.httpSmallBodyBytesMax ? size - received.length : 0;
          if (this.#bytes + more > LIMITS.httpBodiesBytesMax) return end(busy());
          this.#bytes += more;
          reserved += more;
          received = Buffer.concat([received.subarray(0, bytes)], size);
        }
        received.set(chunk, bytes);
        bytes = total;
      };
      request.on("data", take).on("end", end).on("error", cancel);
    });
  }
}

function tooLarge(bytes: number, allowed: number): DisterError {
  return new DisterError("DISTER_ERR_TOO_LARGE", { field: "body", bytes, allowed });
}

function busy(): DisterError {
  const limit = `${LIMITS.httpBodiesBytesMax} bytes`;
  return new DisterError("DISTER_ERR_BUSY", { what: "receiving large requests", limit });
}

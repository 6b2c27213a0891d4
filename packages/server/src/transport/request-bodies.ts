import type { IncomingMessage } from "node:http";
import { DisterError } from "@dister/types";
import type { BodyLimits } from "@dister/types/internal/api";
import type { CallAccount } from "../dispatch/call-account.ts";

/** Initial buffer size for a body of unknown length. */
const FIRST_BYTES = 4 * 1024;

/**
 * Receives a complete body. After an error, the caller must discard the rest.
 * @throws DisterError `DISTER_ERR_TOO_LARGE`, `DISTER_ERR_CANCELED`, `DISTER_ERR_ACCOUNT`.
 */
export function readBody(request: IncomingMessage, limits: BodyLimits, account: CallAccount): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const announced = Number(request.headers["content-length"] ?? 0);
    if (request.destroyed) throw new DisterError("DISTER_ERR_CANCELED");
    const allocate = (needed: number, wanted: number): Buffer => {
      const { bytesMax: allowed } = limits;
      if (needed > allowed) throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "body", bytes: needed, allowed });
      const size = Math.min(Math.max(needed, wanted), allowed);
      account.setBody(size, limits);
      return Buffer.allocUnsafe(size);
    };
    // Collect the body in one buffer, not in a list of chunks, because tiny chunks use a hundred times their size in memory.
    let received = allocate(announced, announced || FIRST_BYTES);
    let bytes = 0;
    const end = (error?: unknown): void => {
      request.off("data", take).off("end", end).off("error", cancel);
      if (error === undefined) resolve(received.subarray(0, bytes));
      else reject(error);
    };
    const cancel = (): void => end(new DisterError("DISTER_ERR_CANCELED"));
    const take = (chunk: Buffer): void => {
      try {
        if (bytes + chunk.length > received.length) {
          const larger = allocate(bytes + chunk.length, 2 * received.length);
          received.copy(larger, 0, 0, bytes);
          received = larger;
        }
        bytes += chunk.copy(received, bytes);
      } catch (error) {
        end(error);
      }
    };
    request.on("data", take).on("end", end).on("error", cancel);
  });
}

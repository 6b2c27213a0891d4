import { Readable } from "node:stream";
import { DisterError, LIMITS, type Logger } from "@dister/types";
import { SnapshotQuerySchema } from "@dister/types/schemas";
import type { ApiNode, Backup } from "../../api/api-node.ts";
import type { Routes } from "../../api/routes.ts";
import { FORWARDED_HEADER } from "../../client-node/forwarded.ts";

/** Bytes that are buffered for a slow reader. */
const AHEAD_BYTES = LIMITS.snapshotChunkBytes;

/** `/cluster/snapshot`: backup file with the complete state at one log id. */
export function snapshotRoutes(server: Routes, node: Pick<ApiNode, "backups">, logger: Logger): void {
  // A HEAD request would generate and discard a complete backup.
  const schema = {
    ...{ summary: "Returns a backup", querystring: SnapshotQuerySchema, otherTypes: ["application/octet-stream"] },
  };
  server.get("/cluster/snapshot", { exposeHeadRoute: false, schema }, async (request, reply) => {
    if (request.headers[FORWARDED_HEADER] !== undefined) {
      throw new DisterError("DISTER_ERR_ROUTE", {}, { message: "client nodes have no backups, use a server" });
    }
    const { consistency } = request.query;
    const backup = await node.backups.open(consistency);
    reply.header("x-dister-logid", backup.logId);
    const stream = Readable.from(logged(backup, logger), { objectMode: false, highWaterMark: AHEAD_BYTES });
    // The generator does not run at all if the client disconnects before the first byte.
    stream.once("close", () => backup.close());
    return reply.type("application/octet-stream").send(stream);
  });
}

/** A started reply can only be aborted. The client detects the missing end. */
async function* logged({ bytes, logId }: Backup, logger: Logger): AsyncGenerator<Uint8Array> {
  try {
    yield* bytes;
    logger.info("backup sent", { logId });
  } catch (error) {
    logger.warn("backup aborted", { logId, error });
    throw error;
  }
}

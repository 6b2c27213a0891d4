import { LIMITS, type Logger, type Scheduler } from "@dister/types";
import {
  checkBytes,
  checkFields,
  checkInteger,
  checkMethods,
  checkString,
  invalidArgument,
} from "@dister/types/internal/arguments";
import { ByteWriter } from "./codec/bytes.ts";
import { checkedEncode } from "./codec/codec.ts";
import { SNAPSHOT_META, type SnapshotMeta } from "./snapshot/chunk-list.ts";
import { MEMORY_PATH } from "./sqlite/database.ts";
import { assertStateVersion, checkMembership } from "./state-version.ts";

/** The options of {@link openStore}. Only `path` is required. An unknown field is refused with `DISTER_ERR_INVALID`. */
export interface StoreOptions {
  /**
   * The database file, in an existing directory; `:memory:` for an in-memory state. While the store is open, it
   * locks the file `<path>.lock`.
   */
  readonly path: string;
  /** With `:memory:`: initial state from {@link Store.image}; default: empty. */
  readonly image?: Uint8Array;
  /**
   * With `:memory:`: the size of snapshot chunks, from 64 bytes to `LIMITS.snapshotChunkBytes` (the default). All nodes of a
   * cluster must use the same size, so that their snapshots of the same position consist of identical chunks.
   */
  readonly chunkBytes?: number;
  /** For example `console` or `pino()`. Default: warnings and errors go to standard error. */
  readonly logger?: Logger;
  /** Divides checkpoints, snapshots, and digests into turns of the event loop; default: one for this store alone. */
  readonly scheduler?: Scheduler;
}

export function checkOptions(options: StoreOptions): void {
  checkFields("options", options, ["path", "image", "chunkBytes", "logger", "scheduler"]);
  const { path, image, chunkBytes, logger, scheduler } = options;
  checkString("options.path", path);
  // The driver removes such spaces, and would open another file than the one that is locked.
  if (path !== path.trim()) throw invalidArgument("options.path", path, "a path without spaces at its ends");
  if (image !== undefined) checkBytes("options.image", image);
  if (chunkBytes !== undefined) checkInteger("options.chunkBytes", chunkBytes, 64, LIMITS.snapshotChunkBytes);
  if (logger !== undefined) checkMethods("options.logger", logger, ["info", "warn", "error"]);
  if (scheduler !== undefined) checkMethods("options.scheduler", scheduler, ["next"]);
  if (path === MEMORY_PATH) return;
  if (image !== undefined)
    throw invalidArgument("options.image", image, "none, because only a state in memory has an image");
  if (chunkBytes !== undefined)
    throw invalidArgument("options.chunkBytes", chunkBytes, "none for a database in a file");
}

/** Checks the arguments of `restore`. @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_NEWER`. */
export function checkedMeta(meta: SnapshotMeta): SnapshotMeta {
  checkMembership("membership", meta.membership);
  assertStateVersion("the snapshot", meta.membership);
  checkedEncode(new ByteWriter(), SNAPSHOT_META, meta);
  return meta;
}

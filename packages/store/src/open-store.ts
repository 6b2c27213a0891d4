import { TurnScheduler } from "@dister/model/scheduling";
import { checkNoSurplus, guardedLogger } from "@dister/types/internal/arguments";
import { MEMORY_PATH } from "./sqlite/database.ts";
import { lockPath, prepareFile } from "./sqlite/database-file.ts";
import { takeFileLock } from "./sqlite/file-lock.ts";
import { assertInstalled } from "./sqlite/installation.ts";
import { Store } from "./store.ts";
import { checkOptions, type StoreOptions } from "./store-arguments.ts";

/**
 * Opens or creates the database and makes its content durable. Blocks while it reads the complete file to verify it.
 * @throws DisterError `DISTER_ERR_INVALID`; `DISTER_ERR_LOCKED` if the file is already open, here or in another process;
 *   `DISTER_ERR_CONFIG` on an unsupported Node.js or inside a bundle; `DISTER_ERR_DAMAGED`; `DISTER_ERR_STORE` for a foreign
 *   database; `DISTER_ERR_NEWER`, `DISTER_ERR_DISK`, `DISTER_ERR_DISK_FULL`.
 * @example
 * ```js
 * await using store = await openStore({ path: "state.db" });
 * const payload = encodeCommand({ command: { type: "kvSet", pairs: [["color", "blue"]] } });
 * await store.apply([{ index: store.applied().index + 1, payload }]);
 * console.log(store.kv("color").value);
 * ```
 */
export async function openStore(options: StoreOptions, ...surplus: undefined[]): Promise<Store> {
  checkNoSurplus(surplus);
  checkOptions(options);
  const { path, image, scheduler = new TurnScheduler({ nowMs: () => performance.now() }) } = options;
  const copied = { ...options, ...(image && { image: Buffer.from(image) }) };
  const logger = guardedLogger(options.logger);
  assertInstalled(path);
  // Lock first, because `prepareFile` removes files that another store may be writing.
  const unlock = path === MEMORY_PATH ? () => {} : takeFileLock(await lockPath(path));
  try {
    await prepareFile(path);
    return await Store.open({ logger, scheduler, unlock }, copied);
  } catch (error) {
    unlock();
    throw error;
  }
}

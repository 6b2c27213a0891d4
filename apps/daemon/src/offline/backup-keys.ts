import { isRolloutKey } from "@dister/model";
import { restoreBackup } from "@dister/store";
import type { OfflineParts } from "./offline-parts.ts";

const PAGE_KEYS = 1_000;

/**
 * Yields the keys of a backup as `dister kv export` prints them, a line each, after the whole file is verified. As there, keys with a
 * lease and those of rollouts are omitted.
 * @throws DisterError `DISTER_ERR_SNAPSHOT` for a damaged backup, `DISTER_ERR_DISK`.
 */
export async function* backupKeys(parts: OfflineParts, from: string, prefix: string): AsyncGenerator<string> {
  const store = await parts.openStore(":memory:");
  try {
    await restoreBackup(parts.readFile(from), store);
    const pageAfter = (after: string) => store.kvPage({ prefix, after, limit: PAGE_KEYS });
    for (let page = pageAfter(""); page.length > 0; page = pageAfter(page.at(-1)!.key)) {
      for (const { key, value, encoding, flags, lease } of page) {
        if (lease === undefined && !isRolloutKey(key)) yield `${JSON.stringify({ key, value, encoding, flags })}\n`;
      }
    }
  } finally {
    await store.close();
  }
}

import { exportLine, isExported } from "@dister/model/keys";
import { restoreBackup } from "@dister/store/internal";
import { LIMITS } from "@dister/types";
import type { OfflineParts } from "./offline-parts.ts";

const PAGE_KEYS = 1_000;

/**
 * Yields the keys of a backup as `dister kv export` prints them, in pieces of whole lines, after the whole file is verified.
 * @throws DisterError `DISTER_ERR_SNAPSHOT` for a damaged backup, `DISTER_ERR_DISK`.
 */
export async function* backupKeys(parts: OfflineParts, from: string, prefix: string): AsyncGenerator<string> {
  const store = await parts.openStore(":memory:");
  try {
    await restoreBackup(parts.readFile(from), store);
    const pageAfter = (after: string) =>
      store.kvPage({ prefix, after, limit: PAGE_KEYS, bytesMax: LIMITS.pageBytesMax });
    for (let page = pageAfter(""); page.length > 0; page = pageAfter(page.at(-1)!.key)) {
      const text = page.filter(isExported).map(exportLine).join("");
      if (text !== "") yield text;
    }
  } finally {
    await store.close();
  }
}

import { afterFolder, folderOf, type KvPageQuery } from "@dister/model/keys";
import { type KvRecord, LIMITS, type StateReader } from "@dister/types";

/** Keys, sorted by their UTF-8 bytes. */
export interface KvPage {
  readonly records: readonly KvRecord[];
  /** True if more keys follow. */
  readonly more: boolean;
  /** The last key that a search has examined. The next page starts after it. */
  readonly examined?: string | undefined;
}

const UTF8 = new TextEncoder();

/** Returns a page of keys, limited by their number and size. */
export function readPage(state: Pick<StateReader, "kvPage" | "kvHasMore">, query: KvPageQuery): KvPage {
  if (query.separator !== undefined) return folderPage(state, query);
  if (query.contains !== undefined) return searchPage(state, query, query.contains.toLowerCase());
  const records = state.kvPage({ ...query, bytesMax: LIMITS.pageBytesMax });
  const last = records.at(-1);
  return { records, more: last !== undefined && state.kvHasMore({ prefix: query.prefix, after: last.key }) };
}

/** Returns a page with only the first key of each folder. It seeks past the others, so their number does not matter. */
function folderPage(state: Pick<StateReader, "kvPage">, query: KvPageQuery): KvPage {
  const records: KvRecord[] = [];
  for (let bytes = 0; ;) {
    const after = afterFolder(records.at(-1)?.key ?? query.after, query);
    const [record] = state.kvPage({ prefix: query.prefix, after, limit: 1 });
    if (record === undefined) return { records, more: false };
    if (records.length === query.limit || bytes >= LIMITS.pageBytesMax) return { records, more: true };
    records.push(record);
    bytes += UTF8.encode(folderOf(record.key, query) ?? record.key + record.value).length;
  }
}

function searchPage(state: Pick<StateReader, "kvPage" | "kvHasMore">, query: KvPageQuery, text: string): KvPage {
  const { prefix, after, limit } = query;
  const records: KvRecord[] = [];
  let examined = after;
  let bytes = 0;
  for (const record of state.kvPage({ prefix, after, limit: LIMITS.searchedKeysMax })) {
    examined = record.key;
    if (!record.key.toLowerCase().includes(text)) continue;
    records.push(record);
    bytes += UTF8.encode(record.key + record.value).length;
    if (records.length === limit || bytes >= LIMITS.pageBytesMax) break;
  }
  return { records, more: state.kvHasMore({ prefix, after: examined }), examined };
}

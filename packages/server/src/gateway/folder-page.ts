import { type KvRecord, LIMITS, type StateReader } from "@dister/types";
import type { KvPage, KvPageQuery } from "../api/api-node.ts";

/** Sorts after the rest of any key: the last code point, which has four bytes, up to the longest key. */
const AFTER_ALL = "\u{10FFFF}".repeat(LIMITS.keyBytesMax / 4);

/** Returns a page with only the first key of each folder. It seeks past the others, so their number does not matter. */
export function folderPage(state: Pick<StateReader, "kvPage">, query: KvPageQuery): KvPage {
  const records: KvRecord[] = [];
  for (let bytes = 0; ; ) {
    const last = records.at(-1)?.key ?? query.after;
    const after = folderOf(last, query)?.concat(AFTER_ALL) ?? last;
    const [record] = state.kvPage({ prefix: query.prefix, after, limit: 1 });
    if (record === undefined) return { records, more: false };
    if (records.length === query.limit || bytes >= LIMITS.pageBytesMax) return { records, more: true };
    records.push(record);
    bytes += Buffer.byteLength(folderOf(record.key, query) ?? record.key + record.value);
  }
}

/** Returns a key up to and including its first separator after the prefix; undefined without one. */
export function folderOf(key: string, { prefix, separator }: KvPageQuery): string | undefined {
  if (separator === undefined || !key.startsWith(prefix)) return undefined;
  const at = key.indexOf(separator, prefix.length);
  return at < 0 ? undefined : key.slice(0, at + separator.length);
}

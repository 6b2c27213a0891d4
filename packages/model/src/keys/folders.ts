import { LIMITS } from "@dister/types";

/** Selects the keys with a prefix that sort after `after`. */
export interface KvPageQuery {
  readonly prefix: string;
  readonly after: string;
  /** Maximum number of keys. A page with large values is shorter (`LIMITS.pageBytesMax`). */
  readonly limit: number;
  /** Keys that contain this text after the prefix form folders. The page contains only the first key of each folder. */
  readonly separator?: string | undefined;
  /**
   * Only keys that contain this text, ignoring case, among the next `LIMITS.searchedKeysMax` keys. Cannot be combined with
   * `separator`.
   */
  readonly contains?: string | undefined;
}

/**
 * A suffix that sorts after the rest of any key: the highest code point, which takes four bytes, repeated to the length of the
 * longest key.
 */
const AFTER_ALL = "\u{10FFFF}".repeat(LIMITS.keyBytesMax / 4);

/**
 * Returns the value of `after` with which the next page starts behind a key. If the key is in a folder (see {@link folderOf}),
 * that page also skips the rest of the folder.
 */
export function afterFolder(key: string, query: KvPageQuery): string {
  return folderOf(key, query)?.concat(AFTER_ALL) ?? key;
}

/**
 * Returns the folder of a key: its name up to and including the first `separator` after `prefix`. Returns undefined if there is
 * no such separator.
 */
export function folderOf(key: string, { prefix, separator }: KvPageQuery): string | undefined {
  if (separator === undefined || !key.startsWith(prefix)) return undefined;
  const at = key.indexOf(separator, prefix.length);
  return at < 0 ? undefined : key.slice(0, at + separator.length);
}

import type { KvClient, KvRecord } from "@dister/client";

/**
 * A search stops at whichever limit it reaches first: the number of matches, the total length of their values, or the number of
 * pages (2,000,000 examined keys).
 */
const MATCHES_MAX = 200;
const CHARS_MAX = 2_000_000;
const PAGES_MAX = 200;

export interface KeySearch {
  /** The prefixes to search, sorted. No prefix may start with another. */
  readonly prefixes: readonly string[];
  readonly contains: string;
  readonly after: string;
}

/**
 * Searches for keys whose name contains a text, with one request at a time. If the search stops at a limit, `next` is the key
 * after which to continue.
 */
export async function searchKeys(kv: Pick<KvClient, "page">, search: KeySearch, signal: AbortSignal) {
  const { prefixes, contains } = search;
  const items: KvRecord[] = [];
  let pages = 0;
  let chars = 0;
  for (const prefix of prefixes) {
    for (let after: string | null = search.after; after !== null;) {
      const limit = Math.max(1, MATCHES_MAX - items.length);
      const page = await kv.page(prefix, { contains, after, limit, consistency: "local", signal });
      items.push(...page.items);
      for (const { value } of page.items) chars += value.length;
      after = page.next as string | null;
      const isEnough = ++pages >= PAGES_MAX || items.length >= MATCHES_MAX || chars >= CHARS_MAX;
      if (isEnough && after !== null) return { items, next: after };
    }
  }
  return { items, next: null };
}

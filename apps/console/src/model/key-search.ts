import type { KvClient, KvRecord } from "@dister/client";

/** A search ends at the first of these limits: matches, their characters, and pages (2,000,000 examined keys). */
const MATCHES_MAX = 200;
const CHARS_MAX = 2_000_000;
const PAGES_MAX = 200;

export interface KeySearch {
  /** Sorted; none contains another. */
  readonly prefixes: readonly string[];
  readonly contains: string;
  readonly after: string;
}

/** Returns keys whose name has a text, and where an incomplete search continues. It has one request open at a time. */
export async function searchKeys(kv: Pick<KvClient, "page">, search: KeySearch, signal: AbortSignal) {
  const { prefixes, contains } = search;
  const items: KvRecord[] = [];
  let [pages, chars] = [0, 0];
  for (const prefix of prefixes) {
    for (let after: string | null = search.after; after !== null; ) {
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

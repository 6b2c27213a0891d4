/** Joins tags with commas; within a tag, a comma becomes `%2C` and a percent sign `%25`. */
export function joinTags(tags: readonly string[]): string {
  return tags.map((tag) => tag.replaceAll(/[%,]/g, encodeURIComponent)).join(",");
}

/** Reverses {@link joinTags}. */
export function splitTags(text: string): string[] {
  return text.split(",").map((tag) => tag.replaceAll(/%2[5C]/gi, decodeURIComponent));
}

/** Joins entries as `name=value`, like tags. A name has no `=`. */
export function joinMeta(meta: Readonly<Record<string, string>>): string {
  return joinTags(Object.entries(meta).map(([name, value]) => `${name}=${value}`));
}

/** Reverses {@link joinMeta}. Returns undefined if an entry lacks a name or `=`, or if a name occurs twice. */
export function splitMeta(text: string): Record<string, string> | undefined {
  const entries = splitTags(text).map((entry) => /^([^=]+)=(.*)$/s.exec(entry)?.slice(1));
  const meta = Object.fromEntries(entries.filter((entry) => entry !== undefined));
  return Object.keys(meta).length === entries.length ? meta : undefined;
}

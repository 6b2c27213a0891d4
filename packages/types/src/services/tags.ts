/** Joins tags with commas; within a tag, a comma becomes `%2C` and a percent sign `%25`. */
export function joinTags(tags: readonly string[]): string {
  return tags.map((tag) => tag.replaceAll(/[%,]/g, encodeURIComponent)).join(",");
}

/** Reverses {@link joinTags}. */
export function splitTags(text: string): string[] {
  return text.split(",").map((tag) => tag.replaceAll(/%2[5C]/gi, decodeURIComponent));
}

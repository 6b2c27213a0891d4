// The keys below one prefix are reserved: a request for a prefix reaches them only if it starts with the reserved prefix.

export const RESERVED_PREFIX = "@deploy/";

export function isReservedKey(key: string): boolean {
  return key.startsWith(RESERVED_PREFIX);
}

/** True for the prefixes with which the reserved keys start, but which do not name them: "", "@", and so on up to "@deploy". */
export function skipsReservedKeys(prefix: string): boolean {
  return prefix.length < RESERVED_PREFIX.length && RESERVED_PREFIX.startsWith(prefix);
}

/** Whether a listing, a watch, or a deletion of a prefix includes a key. */
export function prefixIncludes(prefix: string, key: string): boolean {
  return key.startsWith(prefix) && (isReservedKey(prefix) || !isReservedKey(key));
}

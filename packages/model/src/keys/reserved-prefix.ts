// The keys below `@deploy/` are reserved: a request for a prefix reaches them only if that prefix itself starts with `@deploy/`.

import { DEPLOY_PREFIX, isDeployKey } from "./deploy-keys.ts";

/** True for the prefixes with which the reserved keys start, but which do not name them: "", "@", and so on up to "@deploy". */
export function skipsDeployKeys(prefix: string): boolean {
  return prefix.length < DEPLOY_PREFIX.length && DEPLOY_PREFIX.startsWith(prefix);
}

/** Whether a listing, a watch, or a deletion of a prefix includes a key. */
export function prefixIncludes(prefix: string, key: string): boolean {
  return key.startsWith(prefix) && (isDeployKey(prefix) || !isDeployKey(key));
}

import type { KvRecord } from "@dister/types";

type Numbers = Pick<KvRecord, "createIndex" | "modifyIndex" | "version">;

/**
 * Returns what lies between an earlier version of a key and the next one in its history. Indexes alone cannot tell, because a restore
 * and a new owner change the `modifyIndex` of a version.
 * @param next - undefined if the key does not exist now.
 */
export function betweenVersions(
  earlier: Numbers & { readonly untilIndex: number },
  next: Numbers | undefined,
): "nothing" | "unkeptVersions" | "deletion" {
  if (next?.modifyIndex === earlier.untilIndex) return "nothing";
  if (next?.createIndex !== earlier.createIndex) return "deletion";
  return next.version === earlier.version + 1 ? "nothing" : "unkeptVersions";
}

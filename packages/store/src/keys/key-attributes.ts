import type { KvRecord } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";

/** The optional fields of a key. */
export type KeyAttributes = Pick<KvRecord, "encoding" | "lease" | "flags" | "lockIndex">;

export const ATTRIBUTES_BYTES_MAX = 64;
const TEXT = /^(b)?(?:l([1-9]\d*))?(?:f([1-9]\d*))?(?:i([1-9]\d*))?$/;

/** Encodes attributes for rows and snapshots; empty for most keys (docs/formats/snapshot.md). */
export function attributesText({ encoding, lease, flags, lockIndex }: KeyAttributes): string {
  return (
    (encoding ? "b" : "") + (lease ? `l${lease}` : "") + (flags ? `f${flags}` : "") + (lockIndex ? `i${lockIndex}` : "")
  );
}

/**
 * Decodes the output of {@link attributesText}.
 * @throws BytesError
 */
export function attributesOf(text: string): KeyAttributes {
  const [all, isBase64, lease, flags, lockIndex] = TEXT.exec(text) ?? [];
  if (all === undefined) throw new BytesError("invalid attributes of a key");
  return {
    ...(isBase64 && { encoding: "base64" }),
    ...(lease && { lease: Number(lease) }),
    ...(flags && { flags }),
    ...(lockIndex && { lockIndex: Number(lockIndex) }),
  };
}

import type { KeyVersion } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";
import type { VersionRow } from "../sqlite/rows.ts";
import { attributesOf, attributesText } from "./key-attributes.ts";

type Packed = readonly [
  ...[value: string, attributes: string, createIndex: number, modifyIndex: number, version: number],
  ...[untilIndex: number, untilMs: number],
];

export function rowOfVersions(key: string, versions: readonly KeyVersion[]): VersionRow {
  const packed = versions.map((one): Packed => {
    const { value, createIndex, modifyIndex, version, untilIndex, untilMs } = one;
    return [value, attributesText(one), createIndex, modifyIndex, version, untilIndex, untilMs];
  });
  return { key, versions: JSON.stringify(packed) };
}

/**
 * Decodes the output of {@link rowOfVersions}.
 * @throws BytesError
 */
export function versionsOf({ key, versions: json }: VersionRow): KeyVersion[] {
  let packed: unknown;
  try {
    packed = JSON.parse(json);
  } catch {
    throw new BytesError("versions of a key are not valid JSON");
  }
  if (!Array.isArray(packed) || packed.length === 0 || !packed.every(isPacked)) {
    throw new BytesError("invalid versions of a key");
  }
  return packed.map(([value, attributes, createIndex, modifyIndex, version, untilIndex, untilMs]) => ({
    ...{ key, value, createIndex, modifyIndex, version, ...attributesOf(attributes) },
    ...{ untilIndex, untilMs },
  }));
}

function isPacked(one: unknown): one is Packed {
  if (!Array.isArray(one) || one.length !== 7 || typeof one[0] !== "string" || typeof one[1] !== "string") return false;
  return one.slice(2).every((value) => Number.isSafeInteger(value) && value >= 0);
}

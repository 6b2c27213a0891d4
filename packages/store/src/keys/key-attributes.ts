import { type KvRecord, LIMITS } from "@dister/types";
import type { PutOperation } from "@dister/types/internal";
import { InvalidValue } from "../codec/bytes.ts";
import { type Codec, constant, refine, text, uint } from "../codec/codec.ts";
import { type Fields, optional, struct } from "../codec/composite.ts";
import { KEY, NAME } from "../core/fields.ts";

/** The optional fields of a key that the writer chooses, and that can be carried over when the key is written again. */
export type GivenAttributes = Omit<PutOperation, "type" | "key" | "value" | "message" | "keeps">;

/** All optional fields of a key. */
export type KeyAttributes = Pick<KvRecord, keyof GivenAttributes | "owner" | "author" | "message" | "viaConsul">;

/** A value as text or as bytes in base64, which is longer by a third; see {@link checkValueSize}. */
export const VALUE: Codec<string> = text(0, 4 * Math.ceil(LIMITS.valueBytesMax / 3));

export const MESSAGE: Codec<string> = text(0, LIMITS.keyMessageBytesMax);

const FLAGS = refine(text(1, 20), (flags) => {
  if (!/^(?:0|[1-9]\d*)$/.test(flags)) throw new InvalidValue(flags, "decimal digits without leading zeros");
});

export const GIVEN_ATTRIBUTES: Fields<Omit<GivenAttributes, "autoPurge">> = {
  lease: optional(uint()),
  encoding: optional(constant("base64")),
  flags: optional(FLAGS),
  lockIndex: optional(uint()),
};

const ATTRIBUTE_FIELDS: Fields<KeyAttributes> = {
  ...GIVEN_ATTRIBUTES,
  owner: optional(NAME),
  author: optional(NAME),
  message: optional(MESSAGE),
  autoPurge: optional(constant(true)),
  viaConsul: optional(constant(true)),
};

export const ATTRIBUTES: Codec<KeyAttributes> = struct<KeyAttributes>(ATTRIBUTE_FIELDS);

export const RECORD_FIELDS: Fields<KvRecord> = {
  key: KEY,
  value: VALUE,
  createIndex: uint(),
  modifyIndex: uint(),
  version: uint(),
  ...ATTRIBUTE_FIELDS,
};

export const KV_RECORD: Codec<KvRecord> = refine(struct<KvRecord>(RECORD_FIELDS), checkValueSize);

export function hasAttributes(attributes: KeyAttributes): boolean {
  const { lease, encoding, flags, lockIndex, owner, author, message, autoPurge, viaConsul } = attributes;
  return (
    (lease ?? encoding ?? flags ?? lockIndex ?? owner ?? author ?? message ?? autoPurge ?? viaConsul) !== undefined
  );
}

/** Checks the size of a value. For a base64 value, the decoded bytes count. @throws InvalidValue */
export function checkValueSize({ value, encoding }: Pick<PutOperation, "value" | "encoding">): void {
  const bytes = Buffer.byteLength(value, encoding);
  if (bytes <= LIMITS.valueBytesMax) return;
  throw new InvalidValue(`${bytes} bytes`, `0 to ${LIMITS.valueBytesMax} bytes`).within(".value");
}

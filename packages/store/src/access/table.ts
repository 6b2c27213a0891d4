import { type Access, type AccessRole, LIMITS, type Rule, type Token } from "@dister/types";
import { ByteReader, BytesError, ByteWriter } from "../codec/bytes.ts";

/** A UTF-16 code unit has at most three bytes in UTF-8. */
const TEXT_BYTES_MAX = LIMITS.keyBytesMax * 3;

/** Encodes all tokens and roles for their row and for snapshots (docs/formats/snapshot.md). */
export function accessText({ rulesIndex, tokens, roles }: Access): string {
  const out = new ByteWriter();
  out.varint(rulesIndex);
  out.varint(tokens.size);
  for (const token of tokens.values()) writeToken(out, token);
  out.varint(roles.size);
  for (const role of roles.values()) writeRole(out, role);
  return out.finish().toString("base64");
}

/**
 * Decodes the output of {@link accessText}.
 * @throws BytesError
 */
export function accessOf(text: string): Access {
  const read = new ByteReader(Buffer.from(text, "base64"));
  const rulesIndex = read.varint();
  const tokens = Array.from({ length: read.varint(text.length) }, () => readToken(read));
  const roles = Array.from({ length: read.varint(text.length) }, () => readRole(read));
  read.end();
  return {
    rulesIndex,
    tokens: new Map(tokens.map((token) => [token.id, token])),
    roles: new Map(roles.map((role) => [role.name, role])),
  };
}

export function writeToken(out: ByteWriter, { id, hash, name, rules, roles, expiresMs }: Token): void {
  for (const text of [id, hash, name]) writeText(out, text);
  writeTexts(out, rules);
  writeTexts(out, roles);
  out.varint(expiresMs);
}

export function readToken(read: ByteReader): Token {
  const [id, hash, name] = [read.text(TEXT_BYTES_MAX), read.text(TEXT_BYTES_MAX), read.text(TEXT_BYTES_MAX)];
  return { id, hash, name, rules: readTexts(read) as Rule[], roles: readTexts(read), expiresMs: read.varint() };
}

export function writeRole(out: ByteWriter, { name, rules }: AccessRole): void {
  writeText(out, name);
  writeTexts(out, rules);
}

export function readRole(read: ByteReader): AccessRole {
  return { name: read.text(TEXT_BYTES_MAX), rules: readTexts(read) as Rule[] };
}

export function writeTexts(out: ByteWriter, texts: readonly string[]): void {
  if (texts.length > LIMITS.rulesMax) throw new BytesError(`too many texts: ${texts.length}`);
  out.varint(texts.length);
  for (const text of texts) writeText(out, text);
}

export function readTexts(read: ByteReader): string[] {
  return Array.from({ length: read.varint(LIMITS.rulesMax) }, () => read.text(TEXT_BYTES_MAX));
}

function writeText(out: ByteWriter, text: string): void {
  if (Buffer.byteLength(text) > TEXT_BYTES_MAX) throw new BytesError(`text too long: ${text.length} characters`);
  out.text(text);
}

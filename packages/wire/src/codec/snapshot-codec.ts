import { LIMITS, type Membership, type SnapshotContent, type SnapshotOffer, type SnapshotReply } from "@dister/types";
import { decodeMembership, encodeMembership, parseMembership } from "@dister/types/internal";
import { accepts, checkBoolean, checkInteger, checkObject, invalidArgument } from "@dister/types/internal/arguments";
import { MessageReader } from "./message-reader.ts";
import { badMessage, MessageWriter } from "./message-writer.ts";
import { checkPosition } from "./raft-message-check.ts";

const DIGEST_BYTES = 32;
const HEADER_FIXED_BYTES = 28 + DIGEST_BYTES + 12;
const FROM_BYTES = 4;
const END_BYTES = 12;
const REPLY_BYTES = 17;

const checkU32 = accepts.integer(0, 0xffff_ffff);
const checkEnd = accepts.fields<SnapshotEnd>({ bytes: checkInteger, crc: checkU32 });
const checkReply = accepts.fields<SnapshotReply>({ term: checkInteger, ok: checkBoolean, index: checkInteger });
const checkOfferFields = accepts.fields<SnapshotOffer>({
  term: checkInteger,
  position: checkPosition,
  membership: checkObject,
  content: accepts.fields<SnapshotContent>({
    digest: (field, value) => {
      if (typeof value === "string" && /^[0-9a-f]{64}$/.test(value)) return;
      throw invalidArgument(field, value, "64 hexadecimal digits in lower case");
    },
    chunkCount: checkU32,
    byteCount: checkInteger,
  }),
});

/** Last message of a snapshot, after the chunks. */
export interface SnapshotEnd {
  /** Total size of the chunks. */
  readonly bytes: number;
  /** CRC-32 of all chunks in order. */
  readonly crc: number;
}

/** @throws DisterError `DISTER_ERR_INVALID` for an offer that cannot be encoded, or that its receiver could not decode. */
export function checkOffer(offer: SnapshotOffer): void {
  checkOfferFields("offer", offer);
  try {
    parseMembership(offer.membership);
  } catch {
    throw invalidArgument("offer.membership", offer.membership, "distinct members with all their fields");
  }
}

/** Encodes the message before the chunks. @throws DisterError `DISTER_ERR_INVALID`. */
export function encodeSnapshotHeader(offer: SnapshotOffer): Uint8Array {
  checkOffer(offer);
  const membership = encodeMembership(offer.membership);
  const { digest, chunkCount, byteCount } = offer.content;
  const out = new MessageWriter(Buffer.allocUnsafe(HEADER_FIXED_BYTES + membership.length), 0);
  out.u53(offer.term);
  out.u53(offer.position.index);
  out.u53(offer.position.term);
  out.raw(Buffer.from(digest, "hex"));
  out.u32(chunkCount);
  out.u53(byteCount);
  out.u32(membership.length);
  out.raw(membership);
  return out.bytes;
}

/** Decodes the message before the chunks. @throws DisterError `DISTER_ERR_MESSAGE`. */
export function decodeSnapshotHeader(bytes: Uint8Array): SnapshotOffer {
  const input = new MessageReader(bytes);
  const term = input.term();
  const position = { index: input.index(), term: input.term() };
  const digest = Buffer.from(input.raw(DIGEST_BYTES)).toString("hex");
  const content = { digest, chunkCount: input.u32(), byteCount: input.u53() };
  const membership = readMembership(input.raw(input.u32()));
  input.end();
  if (content.chunkCount === 0) throw badMessage("a snapshot without chunks");
  return { term, position, membership, content };
}

/** Encodes the number of the first chunk that the receiver requests. */
export function encodeSnapshotFrom(first: number): Uint8Array {
  checkU32("first", first);
  const out = new MessageWriter(Buffer.allocUnsafe(FROM_BYTES), 0);
  out.u32(first);
  return out.bytes;
}

/** Decodes the number of the first chunk that the receiver requests. @throws DisterError `DISTER_ERR_MESSAGE`. */
export function decodeSnapshotFrom(bytes: Uint8Array): number {
  const input = new MessageReader(bytes);
  const first = input.u32();
  input.end();
  return first;
}

function readMembership(bytes: Uint8Array): Membership {
  let membership: Membership;
  try {
    membership = decodeMembership(bytes);
  } catch {
    throw badMessage("the membership cannot be read");
  }
  if (membership.members.length > LIMITS.membersMax) throw badMessage(`${membership.members.length} members`);
  return membership;
}

/** Encodes the message after the chunks. */
export function encodeSnapshotEnd(end: SnapshotEnd): Uint8Array {
  checkEnd("end", end);
  const out = new MessageWriter(Buffer.allocUnsafe(END_BYTES), 0);
  out.u53(end.bytes);
  out.u32(end.crc);
  return out.bytes;
}

/** Decodes the message after the chunks. @throws DisterError `DISTER_ERR_MESSAGE`. */
export function decodeSnapshotEnd(bytes: Uint8Array): SnapshotEnd {
  const input = new MessageReader(bytes);
  const end = { bytes: input.u53(), crc: input.u32() };
  input.end();
  return end;
}

/** Encodes the reply of the receiver. @throws DisterError `DISTER_ERR_INVALID`. */
export function encodeSnapshotReply(reply: SnapshotReply): Uint8Array {
  checkReply("reply", reply);
  const out = new MessageWriter(Buffer.allocUnsafe(REPLY_BYTES), 0);
  out.u8(reply.ok ? 1 : 0);
  out.u53(reply.term);
  out.u53(reply.index);
  return out.bytes;
}

/** Decodes the reply of the receiver. @throws DisterError `DISTER_ERR_MESSAGE`. */
export function decodeSnapshotReply(bytes: Uint8Array): SnapshotReply {
  const input = new MessageReader(bytes);
  const ok = input.u8();
  if (ok > 1) throw badMessage(`reply ${ok} is unknown`);
  const reply = { term: input.term(), ok: ok === 1, index: input.index() };
  input.end();
  return reply;
}

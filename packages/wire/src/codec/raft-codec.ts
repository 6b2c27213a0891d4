import { type EntryKind, LIMITS, type LogEntry, type LogPosition, type RaftMessage } from "@dister/types";
import { type AppendRequest, LOG_ID_RANDOM_SIZE, type RaftMessageType } from "@dister/types/internal";
import { allocateFrame, FRAME_HEADER_BYTES, FRAME_KIND, sealFrame } from "./frame.ts";
import { MessageReader } from "./message-reader.ts";
import { badMessage, MessageWriter } from "./message-writer.ts";
import { checkRaftMessage } from "./raft-message-check.ts";

/*
 * Layout of a Raft message: TYPE (1 byte), BITS (1 byte, unused bits 0), TERM (8 bytes), then the fields listed in
 * packages/wire/docs/message.md. A number is 8 bytes (high 32 bits, low 32 bits), a position is index and term.
 */
const TYPE = {
  vote: 1,
  voteReply: 2,
  append: 3,
  appendReply: 4,
  heartbeat: 5,
  heartbeatReply: 6,
  readIndex: 7,
  readIndexReply: 8,
  timeoutNow: 9,
  compare: 10,
  compareReply: 11,
  stand: 12,
  damagedReply: 13,
} as const satisfies Record<RaftMessageType, number>;

const HEAD_BYTES = 10;
const NUMBER_BYTES = 8;
/** Term (8), r (2), kind (1) and payload length (4) of one entry. */
const ENTRY_HEAD_BYTES = 15;
const APPEND_HEAD_BYTES = HEAD_BYTES + 3 * NUMBER_BYTES + 4;

/** For each message type of fixed size, how many 8-byte numbers follow the head. */
const NUMBERS: Record<Exclude<RaftMessageType, "append">, number> = {
  vote: 2,
  voteReply: 1,
  appendReply: 3,
  heartbeat: 3,
  heartbeatReply: 1,
  readIndex: 1,
  readIndexReply: 2,
  timeoutNow: 0,
  compare: 1,
  compareReply: 5,
  stand: 0,
  damagedReply: 3,
};

/**
 * Encodes one message; payloads are copied once.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function encodeRaftMessage(message: RaftMessage): Uint8Array {
  checkRaftMessage(message);
  const bytes = Buffer.allocUnsafe(raftMessageBytes(message));
  writeRaftMessage(new MessageWriter(bytes, 0), message);
  return bytes;
}

/**
 * Encodes one message directly into its frame.
 * @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_TOO_LARGE`.
 */
export function encodeRaftFrame(message: RaftMessage): Uint8Array {
  checkRaftMessage(message);
  const frame = allocateFrame(raftMessageBytes(message));
  writeRaftMessage(new MessageWriter(frame, FRAME_HEADER_BYTES), message);
  return sealFrame(frame, { kind: FRAME_KIND.raft });
}

/** Size of an encoded message. */
export function raftMessageBytes(message: RaftMessage): number {
  if (message.type !== "append") return HEAD_BYTES + NUMBERS[message.type] * NUMBER_BYTES;
  let bytes = APPEND_HEAD_BYTES + message.entries.length * ENTRY_HEAD_BYTES;
  for (const entry of message.entries) bytes += entry.payload.length;
  return bytes;
}

function writeRaftMessage(out: MessageWriter, message: RaftMessage): void {
  switch (message.type) {
    case "vote":
      writeHead(out, message, bits(message.pre, message.transfer));
      return writePosition(out, message.last);
    case "voteReply":
      writeHead(out, message, bits(message.pre, message.granted));
      return out.u53(message.asked);
    case "append":
      return writeAppend(out, message);
    case "appendReply":
      writeHead(out, message, bits(message.ok));
      out.u53(message.index);
      return writePosition(out, message.hint);
    case "heartbeat":
      writeHead(out, message);
      out.u53(message.commit);
      out.u53(message.leaderCommit);
      return out.u53(message.round);
    case "heartbeatReply":
      writeHead(out, message);
      return out.u53(message.round);
    case "readIndex":
      writeHead(out, message);
      return out.u53(message.id);
    case "readIndexReply":
      writeHead(out, message, bits(message.index === -1));
      out.u53(message.id);
      return out.u53(message.index === -1 ? 0 : message.index);
    case "timeoutNow":
    case "stand":
      return writeHead(out, message);
    case "compare":
      writeHead(out, message);
      return out.u53(message.round);
    case "compareReply":
      writeHead(out, message, bits(message.leaderAlive));
      out.u53(message.round);
      writePosition(out, message.last);
      out.u53(message.scoreCount);
      return out.u53(message.score);
    case "damagedReply":
      writeHead(out, message);
      out.u53(message.matched);
      return writePosition(out, message.hint);
    default:
      return unknownType(message);
  }
}

function unknownType(message: never): never {
  throw badMessage(`type ${String((message as { type: unknown }).type)} is unknown`);
}

function bits(first: boolean, second = false): number {
  return (first ? 1 : 0) + (second ? 2 : 0);
}

function writeHead(out: MessageWriter, message: RaftMessage, flags = 0): void {
  out.u8(TYPE[message.type]);
  out.u8(flags);
  out.u53(message.term);
}

function writePosition(out: MessageWriter, position: LogPosition): void {
  out.u53(position.index);
  out.u53(position.term);
}

function writeAppend(out: MessageWriter, message: AppendRequest): void {
  writeHead(out, message);
  writePosition(out, message.prev);
  out.u53(message.commit);
  out.u32(message.entries.length);
  for (const entry of message.entries) {
    out.u53(entry.term);
    out.u16(entry.r);
    out.u8(entry.kind);
    out.u32(entry.payload.length);
    out.raw(entry.payload);
  }
}

/**
 * Decodes one message; payloads are views of `bytes`.
 * @throws DisterError `DISTER_ERR_MESSAGE` for anything that the encoder does not write.
 */
export function decodeRaftMessage(bytes: Uint8Array): RaftMessage {
  const input = new MessageReader(bytes);
  const type = input.u8();
  const flags = input.u8();
  const term = input.term();
  const message = readBody(input, { type, flags, term });
  input.end();
  return message;
}

interface Head {
  readonly type: number;
  readonly flags: number;
  readonly term: number;
}

function readBody(input: MessageReader, { type, flags, term }: Head): RaftMessage {
  switch (type) {
    case TYPE.vote: {
      const [pre, transfer] = readBits(flags, 2);
      return { type: "vote", term, pre, last: readPosition(input), transfer };
    }
    case TYPE.voteReply: {
      const [pre, granted] = readBits(flags, 2);
      return { type: "voteReply", term, pre, granted, asked: input.term() };
    }
    case TYPE.append:
      readBits(flags, 0);
      return readAppend(input, term);
    case TYPE.appendReply: {
      const [ok] = readBits(flags, 1);
      return { type: "appendReply", term, ok, index: input.index(), hint: readPosition(input) };
    }
    case TYPE.heartbeat:
      readBits(flags, 0);
      return { type: "heartbeat", term, commit: input.index(), leaderCommit: input.index(), round: input.u53() };
    case TYPE.heartbeatReply:
      readBits(flags, 0);
      return { type: "heartbeatReply", term, round: input.u53() };
    case TYPE.readIndex:
      readBits(flags, 0);
      return { type: "readIndex", term, id: input.u53() };
    case TYPE.readIndexReply:
      return readReadIndexReply(input, flags, term);
    case TYPE.timeoutNow:
      readBits(flags, 0);
      return { type: "timeoutNow", term };
    case TYPE.compare:
      readBits(flags, 0);
      return { type: "compare", term, round: input.u53() };
    case TYPE.compareReply:
      return readCompareReply(input, flags, term);
    case TYPE.stand:
      readBits(flags, 0);
      return { type: "stand", term };
    case TYPE.damagedReply:
      readBits(flags, 0);
      return { type: "damagedReply", term, matched: input.index(), hint: readPosition(input) };
    default:
      throw badMessage(`type ${type} is unknown`);
  }
}

function readBits(flags: number, used: number): [boolean, boolean] {
  if (flags >> used !== 0) throw badMessage(`bits ${flags} are not allowed here`);
  return [(flags & 1) !== 0, (flags & 2) !== 0];
}

function readPosition(input: MessageReader): LogPosition {
  return { index: input.index(), term: input.term() };
}

function readReadIndexReply(input: MessageReader, flags: number, term: number): RaftMessage {
  const [notNow] = readBits(flags, 1);
  const id = input.u53();
  const index = input.index();
  if (notNow && index !== 0) throw badMessage("a refused read index has an index");
  return { type: "readIndexReply", term, id, index: notNow ? -1 : index };
}

function readCompareReply(input: MessageReader, flags: number, term: number): RaftMessage {
  const [leaderAlive] = readBits(flags, 1);
  const round = input.u53();
  const last = readPosition(input);
  return { type: "compareReply", term, round, last, scoreCount: input.u53(), score: input.u53(), leaderAlive };
}

function readAppend(input: MessageReader, term: number): AppendRequest {
  const prev = readPosition(input);
  const commit = input.index();
  const count = input.u32();
  if (count > LIMITS.appendEntriesMax) throw badMessage(`${count} entries are above ${LIMITS.appendEntriesMax}`);
  if (count * ENTRY_HEAD_BYTES > input.left) throw badMessage(`${count} entries do not fit ${input.left} bytes`);
  if (prev.index + count > LIMITS.indexMax) throw badMessage(`an index is above ${LIMITS.indexMax}`);
  const entries: LogEntry[] = [];
  let newest = prev.term;
  for (let at = 1; at <= count; at++) {
    const entry = readEntry(input, prev.index + at);
    // Terms never decrease in a log, and a leader has no entry of a later term than its own.
    if (entry.term < newest || entry.term > term) throw badMessage(`entry ${entry.index} has term ${entry.term}`);
    newest = entry.term;
    entries.push(entry);
  }
  return { type: "append", term, prev, entries, commit };
}

function readEntry(input: MessageReader, index: number): LogEntry {
  const term = input.term();
  const r = input.u16();
  const kind = input.u8();
  const length = input.u32();
  if (term === 0) throw badMessage("an entry has term 0");
  if (r >= LOG_ID_RANDOM_SIZE) throw badMessage(`the random number ${r} of an entry is above 9999`);
  if (!isEntryKind(kind)) throw badMessage(`kind ${kind} of an entry is unknown`);
  if (length > LIMITS.entryPayloadBytesMax) throw badMessage(`a payload of ${length} bytes is too large`);
  return { index, term, r, kind, payload: input.raw(length) };
}

function isEntryKind(kind: number): kind is EntryKind {
  return kind <= 2;
}

// Writes a reply with the encoders of dns-packet. Most of their time goes into names, and most records have the name of the question.
// So that name is encoded once, and copied.

import packet, { type Answer, type Packet, type Question } from "dns-packet";

export const HEADER_BYTES = 12;
/** The position in the header of the number of answers. The numbers of the two other sections follow. */
const COUNTS_AT = 6;
/** What follows the labels of a question: the root, the type, and the class. */
const QUESTION_END_BYTES = 5;

/** The encoder of one record, which the types of dns-packet leave out. `encode.bytes` is the length of its last result. */
interface RecordCodec {
  readonly encode: ((record: Answer, bytes: Buffer, at: number) => void) & { readonly bytes: number };
  encodingLength(record: Answer): number;
}

const codec = (packet as unknown as { readonly answer: RecordCodec }).answer;

/** Measures and encodes the reply to one question, with the same result as `packet.encode`. */
export class ReplyBytes {
  /** The length of the header and the question. */
  readonly headBytes: number;
  readonly #questions: Question[];
  readonly #name: string | undefined;
  /** The length of the question's name without its root. */
  readonly #labelBytes: number;

  constructor(question: Question | undefined) {
    this.#questions = question === undefined ? [] : [question];
    this.#name = question?.name;
    this.headBytes = packet.encodingLength({ questions: this.#questions });
    this.#labelBytes = this.headBytes - HEADER_BYTES - QUESTION_END_BYTES;
  }

  lengthOf(record: Answer): number {
    if (record.name !== this.#name) return codec.encodingLength(record);
    return this.#labelBytes + codec.encodingLength(atRoot(record));
  }

  /** @param sections - the answers, the authorities, and the additional records. */
  encode({ id, flags }: Pick<Packet, "id" | "flags">, sections: readonly (readonly Answer[])[]): Buffer {
    let length = this.headBytes;
    for (const records of sections) for (const record of records) length += this.lengthOf(record);
    // Unlike `Buffer.alloc`, this takes the memory from a pool.
    const bytes = Buffer.allocUnsafe(length).fill(0);
    packet.encode({ type: "response", id, flags, questions: this.#questions }, bytes);
    let at = this.headBytes;
    for (const [position, records] of sections.entries()) {
      bytes.writeUInt16BE(records.length, COUNTS_AT + 2 * position);
      for (const record of records) at = this.#write(record, bytes, at);
    }
    return bytes;
  }

  /** Returns the end of the record. */
  #write(record: Answer, bytes: Buffer, at: number): number {
    const copied = record.name === this.#name ? this.#labelBytes : 0;
    bytes.copyWithin(at, HEADER_BYTES, HEADER_BYTES + copied);
    codec.encode(copied > 0 ? atRoot(record) : record, bytes, at + copied);
    return at + copied + codec.encode.bytes;
  }
}

/** Every name ends with the root, so a record consists of the labels of its name, and of the same record for the root. */
function atRoot(record: Answer): Answer {
  return { ...record, name: "." };
}

import type { KvRecord } from "@dister/types";
import { attributesText } from "./key-attributes.ts";

const SLOT_BYTES = 256;
/** A write that leaves less room than the longest character needs can have been cut off. */
const VALUE_BYTES_MAX = SLOT_BYTES - 4;
const CHUNK_BYTES = 64 * SLOT_BYTES;

/**
 * Reusable memory for a record that is retained for the next 10,000 writes. As new objects, these records would be copied by
 * every collection of the young generation, which then stops the event loop for 10 to 20 ms.
 */
export class RecordSlot {
  readonly #bytes: Buffer;
  readonly #start: number;
  #end = 0;
  #key = "";
  #createIndex = 0;
  #modifyIndex = 0;
  #version = 0;
  /** The content if it is not in the other fields: a record with a long value or with attributes, or none. */
  #other: KvRecord | null | undefined = null;

  /** Creates slots without end; neighbors share a buffer. */
  static *supply(): Generator<RecordSlot, never> {
    for (;;) {
      const bytes = Buffer.allocUnsafeSlow(CHUNK_BYTES);
      for (let start = 0; start < CHUNK_BYTES; start += SLOT_BYTES) yield new RecordSlot(bytes, start);
    }
  }

  private constructor(bytes: Buffer, start: number) {
    this.#bytes = bytes;
    this.#start = start;
  }

  /** @param record - with a well-formed value; null empties the slot. */
  set(record: KvRecord | null): void {
    this.#other = record;
    if (record === null || record.value.length > VALUE_BYTES_MAX || attributesText(record) !== "") return;
    const bytes = this.#bytes.write(record.value, this.#start, SLOT_BYTES);
    if (bytes > VALUE_BYTES_MAX) return;
    this.#other = undefined;
    this.#end = this.#start + bytes;
    this.#key = record.key;
    this.#createIndex = record.createIndex;
    this.#modifyIndex = record.modifyIndex;
    this.#version = record.version;
  }

  /** Later calls of {@link set} do not affect the result. */
  get(): KvRecord | null {
    if (this.#other !== undefined) return this.#other;
    return {
      key: this.#key,
      value: this.#bytes.toString(undefined, this.#start, this.#end),
      createIndex: this.#createIndex,
      modifyIndex: this.#modifyIndex,
      version: this.#version,
    };
  }
}

import type { RecordHeader } from "../format/record.ts";
import type { RecordWindow } from "../format/record-window.ts";

/**
 * A position in a file's chain of records, in which each record repeats the CRC of the one before. It consists of the end offset
 * of a record and the CRC of that record.
 */
export interface ChainPoint {
  readonly offset: number;
  readonly crc: number;
}

/** Where a scan of the record chain stopped, and why. */
export interface ChainStop extends ChainPoint {
  readonly reason: "end" | "zero" | "damaged" | "unchained";
  /**
   * The header of the record at which the scan stopped, if it is readable. That record is damaged, or does not continue the
   * previous record.
   */
  readonly header: RecordHeader | undefined;
}

/**
 * Reads records from a trusted point on, as long as each record is intact, lies at the offset in its header, and repeats the CRC
 * of the previous record.
 * @param visit - gets the header, the payload, and the end offset of each record; returns true to end the scan there.
 */
export function scanChain(
  window: RecordWindow,
  from: ChainPoint,
  visit: (header: RecordHeader, payload: Uint8Array, end: number) => boolean,
): ChainStop {
  let { offset, crc } = from;
  for (;;) {
    const found = window.recordAt(offset);
    if (found.state === "zero") return { offset, crc, reason: "zero", header: undefined };
    if (found.state === "damaged") return { offset, crc, reason: "damaged", header: found.header };
    if (found.state === "misplaced" || found.header.previousCrc !== crc) {
      return { offset, crc, reason: "unchained", header: found.header };
    }
    const ended = visit(found.header, found.payload, found.end);
    offset = found.end;
    crc = found.header.crc;
    if (ended) return { offset, crc, reason: "end", header: undefined };
  }
}

import type { LogId, LogPosition, Membership } from "@dister/types";
import { decodeMembership, encodeMembership } from "@dister/types/internal";
import { type Codec, convert, text, uint } from "../codec/codec.ts";
import { optional, struct } from "../codec/composite.ts";
import { ROW_BYTES_MAX } from "./table.ts";

/** The part of the state that belongs to no table. */
export interface StateHead {
  applied: LogPosition;
  appliedLogId: LogId;
  serviceLogId: LogId;
  /**
   * The log time, which is the state machine's clock: the highest timestamp of all applied commands, in milliseconds since the
   * cluster was bootstrapped.
   */
  logTimeMs: number;
  /** Position of the last restored snapshot; it differs between members. */
  restoredFrom: LogPosition;
  membership: Membership | undefined;
}

export const POSITION: Codec<LogPosition> = struct<LogPosition>({ index: uint(), term: uint() });

export const MEMBERSHIP: Codec<Membership> = convert(text(1, ROW_BYTES_MAX), {
  pack: membershipJson,
  unpack: (json) => decodeMembership(Buffer.from(json)),
});

export const STATE_HEAD: Codec<StateHead> = struct<StateHead>({
  applied: POSITION,
  appliedLogId: uint(),
  serviceLogId: uint(),
  logTimeMs: uint(),
  restoredFrom: POSITION,
  membership: optional(MEMBERSHIP),
});

/** Returns a membership as JSON text, exactly as it is stored in the payload of its log entry. */
export function membershipJson(membership: Membership): string {
  return Buffer.from(encodeMembership(membership)).toString();
}

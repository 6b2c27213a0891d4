import { randomUUID } from "node:crypto";
import { type Command, DisterError, LIMITS, type StampedCommand } from "@dister/types";
import type { Authorization } from "@dister/types/internal";
import { checkBytes, checkFields, checkNoSurplus } from "@dister/types/internal/arguments";
import { ACCESS_COMMANDS } from "./access/commands.ts";
import { TOKEN_ID_BYTES } from "./access/table.ts";
import { ByteReader, BytesError, ByteWriter } from "./codec/bytes.ts";
import { type Codec, chars, checkedEncode, TIME_BYTES, text, time, uint } from "./codec/codec.ts";
import { type Fields, optional, struct, union } from "./codec/composite.ts";
import type { CommandDefinition, CommandDefinitions, Growth } from "./core/command.ts";
import { KEY_COMMANDS } from "./keys/commands.ts";
import { LEASE_COMMANDS } from "./leases/commands.ts";
import { assertNoLostField } from "./lost-fields.ts";
import { MACHINE_COMMANDS } from "./machines/commands.ts";
import { OWNER_COMMANDS } from "./owners/commands.ts";
import { SERVICE_COMMANDS } from "./services/commands.ts";
import type { State } from "./state.ts";
import { TXN_COMMANDS } from "./txn/commands.ts";

/** Every command of the state machine. A type of `Command` without a definition does not compile. */
export const COMMANDS: CommandDefinitions<Command["type"], State> = {
  ...KEY_COMMANDS,
  ...TXN_COMMANDS,
  ...LEASE_COMMANDS,
  ...SERVICE_COMMANDS,
  ...MACHINE_COMMANDS,
  ...ACCESS_COMMANDS,
  ...OWNER_COMMANDS,
  // This command changes no state. It only makes `StateDigests` compute a digest.
  digest: { tag: 19, codec: struct({}), grows: "nothing", apply: () => 0 },
};

//  byte 0     1         2          8           14
// +---------+---------+----------+------------+------------+-----------------+---------------+-----+--------------------+
// | VERSION | PRESENT | LOG TIME | WALL CLOCK | REQUEST ID | (AUTHORIZATION) | (FINGERPRINT) | TAG | fields of the type |
// +---------+---------+----------+------------+------------+-----------------+---------------+-----+--------------------+
const VERSION = 7;
const LOG_TIME_AT = 2;

const STAMP: Fields<Omit<StampedCommand, "command">> = {
  timeMs: time,
  wallMs: time,
  // `opaqueRequestId` can add one character to the longest key.
  requestId: chars(LIMITS.requestIdCharsMax + 1),
  authorization: optional(struct<Authorization>({ token: text(0, TOKEN_ID_BYTES), rulesIndex: uint() })),
  fingerprint: optional(uint()),
};

export const STAMPED_COMMAND: Codec<StampedCommand> = struct<StampedCommand>({
  ...STAMP,
  command: union<Command>(COMMANDS),
});
const STAMPED_TAG = struct<Omit<StampedCommand, "command"> & { tag: number }>({ ...STAMP, tag: uint() });

export function definitionOf({ type }: Command): Omit<CommandDefinition<Command, State>, "codec"> {
  // The compiler cannot relate the type of a command to that of its definition.
  return COMMANDS[type] as Omit<CommandDefinition<Command, State>, "codec">;
}

/**
 * Returns the lowest state version (the version of the replicated commands and rules) that the cluster must be using before this
 * command can be proposed. For a command without `since`, that is 1, which every membership has reached.
 */
export function commandStateVersion(command: Command): number {
  const { since = 1 } = definitionOf(command);
  return typeof since === "function" ? since(command) : since;
}

/** Returns true for a command that changes tokens or roles. */
export function changesAccess({ type }: Command): boolean {
  return type in ACCESS_COMMANDS;
}

/** Returns which kind of memory a command can use more of: that for keys, for the keys of elections, for services, or none. */
export function commandGrowth(command: Command): Growth {
  const { grows } = definitionOf(command);
  return typeof grows === "function" ? grows(command) : grows;
}

/**
 * A command as a caller gives it. By default, `requestId` is random, `wallMs` is the present time, and `timeMs` equals `wallMs`.
 * They become a part of the payload, so every store that applies the payload gets the same result.
 */
export type GivenCommand = Pick<StampedCommand, "command"> & Partial<StampedCommand>;

const GIVEN_FIELDS = ["command", "requestId", "timeMs", "wallMs", "authorization", "fingerprint"];

/**
 * Encodes a command as the payload of a log entry. Rejects everything that {@link decodeCommand} would reject, because
 * an undecodable entry in the log would stop all nodes. It also rejects a field that the command does not have.
 * @throws DisterError `DISTER_ERR_INVALID` with the field, `DISTER_ERR_TOO_LARGE` above `LIMITS.entryPayloadBytesMax`.
 * @see packages/store/docs/command.md
 * @example
 * ```js
 * const payload = encodeCommand({ requestId: "order-17", command: { type: "kvAdd", key: "sold", by: 1 } });
 * ```
 */
export function encodeCommand(options: GivenCommand, ...surplus: undefined[]): Uint8Array {
  checkNoSurplus(surplus);
  checkFields("options", options, GIVEN_FIELDS);
  const {
    requestId = randomUUID(),
    wallMs = Date.now(),
    timeMs = wallMs,
    authorization,
    fingerprint,
    command,
  } = options;
  const payload = encodeStamped({ timeMs, wallMs, requestId, authorization, fingerprint, command });
  const decoded = decodeCommand(payload);
  assertNoLostField("command", command, decoded.command);
  assertNoLostField("authorization", authorization, decoded.authorization);
  return payload;
}

/** Like {@link encodeCommand}, for a command that a server has built. It saves the search for unknown fields. */
export function encodeStamped(stamped: StampedCommand): Uint8Array {
  const out = new ByteWriter();
  out.byte(VERSION);
  checkedEncode(out, STAMPED_COMMAND, stamped);
  const payload = out.finish();
  const allowed = LIMITS.entryPayloadBytesMax;
  if (payload.length <= allowed) return payload;
  throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "command", bytes: payload.length, allowed });
}

/**
 * Decodes the payload of a command entry. Decoding is strict: each command has exactly one encoding.
 * @throws DisterError `DISTER_ERR_COMMAND` for an unknown version or type, an exceeded limit, and missing or extra bytes.
 * Commands of a newer release never get here, because the node stops at the earlier entry that raises the state version.
 */
export function decodeCommand(payload: Uint8Array): StampedCommand {
  checkBytes("payload", payload);
  try {
    if (payload.length > LIMITS.entryPayloadBytesMax) throw new BytesError(`${payload.length} bytes exceed the limit`);
    const input = new ByteReader(payload);
    const version = input.byte();
    if (version !== VERSION) throw new BytesError(`unknown version ${version}`);
    const stamped = STAMPED_COMMAND.read(input);
    input.end();
    return stamped;
  } catch (error) {
    throw error instanceof BytesError ? new DisterError("DISTER_ERR_COMMAND", { reason: error.message }) : error;
  }
}

/** Returns true if a valid payload is an explicit purge. It reads only up to the tag, so it is cheap enough for every entry. */
export function isPurge(payload: Uint8Array): boolean {
  const input = new ByteReader(payload);
  input.byte();
  return STAMPED_TAG.read(input).tag === COMMANDS.kvPurge.tag;
}

/** Replaces the times of a valid payload in place, so that the leader does not encode a forwarded command again. */
export function restampCommand(payload: Buffer, { timeMs, wallMs }: Pick<StampedCommand, "timeMs" | "wallMs">): void {
  payload.writeUIntBE(timeMs, LOG_TIME_AT, TIME_BYTES);
  payload.writeUIntBE(wallMs, LOG_TIME_AT + TIME_BYTES, TIME_BYTES);
}

import {
  type AccessCommand,
  type Command,
  type Comparison,
  DisterError,
  INSTANCE_MODES,
  type InstanceName,
  type LeaseOptions,
  LIMITS,
  type ModeChange,
  type ServiceConfig,
  type StampedCommand,
  type StatusChange,
  type TxnOperation,
} from "@dister/types";
import { readRole, readTexts, readToken, writeRole, writeTexts, writeToken } from "./access/table.ts";
import { ByteReader, BytesError, ByteWriter, TIME_BYTES } from "./codec/bytes.ts";
import { LEASE_ATTRIBUTES_BYTES_MAX, leaseAttributesOf, leaseAttributesText } from "./leases/lease-attributes.ts";
import { parseDefinition, stringifyDefinition } from "./services/service-definition.ts";

//  byte 0     1      2          8           14
// +---------+------+----------+------------+------------+-----------------+--------------------+
// | VERSION | TYPE | LOG TIME | WALL CLOCK | REQUEST ID | (AUTHORIZATION) | fields of the type |   docs/formats/command.md
// +---------+------+----------+------------+------------+-----------------+--------------------+
const VERSION = 2;
/** Bit of TYPE: the command has an AUTHORIZATION. */
const AUTHORIZED = 0x80;
const LOG_TIME_AT = 2;
const TOKEN_ID_BYTES = 16;

const TYPE = Object.freeze({
  kvSet: 1,
  kvDelete: 2,
  serviceSet: 3,
  serviceDelete: 4,
  serviceStatus: 5,
  instanceSet: 6,
  instanceDelete: 7,
  instanceMode: 8,
  txn: 9,
  leaseEnd: 10,
  tokenAdd: 11,
  tokenDelete: 12,
  roleSet: 13,
  roleDelete: 14,
  leaseAdd: 15,
} as const);
const FIELDS = [
  "value",
  "version",
  "createIndex",
  "modifyIndex",
  "lease",
  "token",
  "lockIndex",
  "delay",
  "count",
] as const;
const RELATIONS = ["=", "!=", "<", ">"] as const;
const OPERATIONS = ["put", "delete", "deletePrefix", "get", "lock", "unlock"] as const;
const ENCODINGS = [undefined, "base64"] as const;
/** Additional values of a status: unchecked; critical and reachable; warning. */
const UNCHECKED = 2;
const REACHABLE = 3;
const WARNING = 4;

/** A UTF-16 code unit has at most three bytes in UTF-8. */
const REQUEST_ID_BYTES_MAX = LIMITS.requestIdCharsMax * 3;
const FLAGS_BYTES_MAX = 20;
const NAME_BYTES_MAX = LIMITS.nameCharsMax * 3;
const ID_BYTES_MAX = LIMITS.instanceIdCharsMax * 3;
/** Instances in one command: enough for the results of one round of checks of the largest service. */
const INSTANCES_MAX = LIMITS.serviceNodesMax;

/**
 * Encodes a command as the payload of a log entry. Rejects everything that {@link decodeCommand} would reject, because
 * an undecodable entry in the log would stop all nodes.
 * @throws DisterError `DISTER_ERR_TOO_LARGE` above `LIMITS.entryPayloadBytesMax`, `DISTER_ERR_COMMAND` for other
 *   exceeded limits.
 * @see docs/formats/command.md
 */
export function encodeCommand(stamped: StampedCommand): Uint8Array {
  return refusing(() => {
    const { command, requestId, timeMs, wallMs, authorization } = stamped;
    const out = new ByteWriter();
    out.byte(VERSION);
    out.byte(TYPE[command.type] | (authorization === undefined ? 0 : AUTHORIZED));
    out.time(timeMs);
    out.time(wallMs);
    out.text(checkRequestId(requestId));
    if (authorization !== undefined) {
      writeText(out, authorization.token, 0, TOKEN_ID_BYTES);
      out.varint(authorization.rulesIndex);
    }
    writeFields(out, command);
    if (out.length > LIMITS.entryPayloadBytesMax) {
      const [bytes, allowed] = [out.length, LIMITS.entryPayloadBytesMax];
      throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "command", bytes, allowed });
    }
    return out.finish();
  });
}

/**
 * Decodes the payload of a command entry. Strict: each command has exactly one encoding.
 * @throws DisterError `DISTER_ERR_COMMAND` for an unknown version or type, an exceeded limit, and missing or extra
 *   bytes.
 */
export function decodeCommand(payload: Uint8Array): StampedCommand {
  return refusing(() => {
    if (payload.length > LIMITS.entryPayloadBytesMax) throw new BytesError(`${payload.length} bytes exceed the limit`);
    const read = new ByteReader(payload);
    const version = read.byte();
    if (version !== VERSION) throw new BytesError(`unknown version ${version}`);
    const type = read.byte();
    const timeMs = read.time();
    const wallMs = read.time();
    const requestId = checkRequestId(read.text(REQUEST_ID_BYTES_MAX));
    const authorization =
      type < AUTHORIZED ? undefined : { token: read.text(TOKEN_ID_BYTES), rulesIndex: read.varint() };
    const command = readFields(read, type & ~AUTHORIZED);
    read.end();
    return { requestId, timeMs, wallMs, authorization, command };
  });
}

/** Replaces the times of a valid payload in place, so that the leader does not encode a forwarded command again. */
export function restampCommand(payload: Buffer, { timeMs, wallMs }: Pick<StampedCommand, "timeMs" | "wallMs">): void {
  payload.writeUIntBE(timeMs, LOG_TIME_AT, TIME_BYTES);
  payload.writeUIntBE(wallMs, LOG_TIME_AT + TIME_BYTES, TIME_BYTES);
}

function writeFields(out: ByteWriter, command: Command): void {
  switch (command.type) {
    case "kvSet":
      writeCount(out, command.pairs.length, LIMITS.keysPerWriteMax);
      for (const [key, value] of command.pairs) {
        writeText(out, key, 1, LIMITS.keyBytesMax);
        writeText(out, value, 0, LIMITS.valueBytesMax);
      }
      break;
    case "kvDelete":
      writeCount(out, command.keys.length, LIMITS.keysPerWriteMax);
      for (const key of command.keys) writeText(out, key, 1, LIMITS.keyBytesMax);
      break;
    case "serviceSet":
    case "instanceSet":
      writeCount(out, command.services.length, LIMITS.servicesPerWriteMax);
      for (const service of command.services) writeDefinition(out, service);
      break;
    case "serviceDelete":
      writeCount(out, command.names.length, LIMITS.servicesPerWriteMax);
      for (const name of command.names) writeText(out, name, 1, NAME_BYTES_MAX);
      break;
    case "serviceStatus":
      writeCount(out, command.changes.length, INSTANCES_MAX);
      for (const change of command.changes) writeStatusChange(out, change);
      break;
    case "instanceDelete":
      writeCount(out, command.instances.length, INSTANCES_MAX);
      for (const instance of command.instances) writeInstance(out, instance);
      break;
    case "instanceMode":
      writeCount(out, command.changes.length, INSTANCES_MAX);
      for (const change of command.changes) writeModeChange(out, change);
      break;
    case "txn":
      writeCount(out, command.compare.length, LIMITS.keysPerWriteMax);
      for (const comparison of command.compare) writeComparison(out, comparison);
      for (const operations of [command.then, command.else]) {
        writeCount(out, operations.length, LIMITS.keysPerWriteMax);
        for (const operation of operations) writeOperation(out, operation);
      }
      out.varint(command.ttlMs ?? 0);
      break;
    case "leaseAdd":
      writeLease(out, command.lease);
      break;
    case "leaseEnd":
      writeCount(out, command.leases.length, LIMITS.leasesPerWriteMax);
      for (const lease of command.leases) out.varint(lease);
      out.varint(command.isExpiry ? 1 : 0);
      break;
    default:
      writeAccessFields(out, command);
  }
}

function writeAccessFields(out: ByteWriter, command: AccessCommand): void {
  if (command.type === "tokenAdd") {
    writeToken(out, command.token);
    out.varint(command.isFirst ? 1 : 0);
  } else if (command.type === "roleSet") writeRole(out, command.role);
  else writeTexts(out, command.type === "tokenDelete" ? command.ids : command.names);
}

function readFields(read: ByteReader, type: number): Command {
  switch (type) {
    case TYPE.kvSet: {
      const pairs = readMany(read, LIMITS.keysPerWriteMax, () => {
        const key = readText(read, 1, LIMITS.keyBytesMax);
        return [key, read.text(LIMITS.valueBytesMax)] as const;
      });
      return { type: "kvSet", pairs };
    }
    case TYPE.kvDelete:
      return {
        type: "kvDelete",
        keys: readMany(read, LIMITS.keysPerWriteMax, () => readText(read, 1, LIMITS.keyBytesMax)),
      };
    case TYPE.serviceSet:
      return { type: "serviceSet", services: readDefinitions(read) };
    case TYPE.instanceSet:
      return { type: "instanceSet", services: readDefinitions(read) };
    case TYPE.serviceDelete:
      return {
        type: "serviceDelete",
        names: readMany(read, LIMITS.servicesPerWriteMax, () => readText(read, 1, NAME_BYTES_MAX)),
      };
    case TYPE.serviceStatus:
      return { type: "serviceStatus", changes: readMany(read, INSTANCES_MAX, () => readStatusChange(read)) };
    case TYPE.instanceDelete:
      return { type: "instanceDelete", instances: readMany(read, INSTANCES_MAX, () => readInstance(read)) };
    case TYPE.instanceMode:
      return { type: "instanceMode", changes: readMany(read, INSTANCES_MAX, () => readModeChange(read)) };
    case TYPE.txn: {
      const compare = readMany(read, LIMITS.keysPerWriteMax, () => readComparison(read));
      const readOperations = () => readMany(read, LIMITS.keysPerWriteMax, () => readOperation(read));
      const parts = { compare, then: readOperations(), else: readOperations() };
      const ttlMs = read.varint(LIMITS.leaseTtlMsMax);
      return { type: "txn", ...parts, ...(ttlMs > 0 && { ttlMs }) };
    }
    case TYPE.leaseAdd:
      return {
        type: "leaseAdd",
        lease: { ttlMs: read.varint(), ...leaseAttributesOf(read.text(LEASE_ATTRIBUTES_BYTES_MAX)) },
      };
    case TYPE.leaseEnd: {
      const leases = readMany(read, LIMITS.leasesPerWriteMax, () => read.varint());
      return { type: "leaseEnd", leases, isExpiry: read.varint(1) === 1 };
    }
    case TYPE.tokenAdd:
      return { type: "tokenAdd", token: readToken(read), isFirst: read.varint(1) === 1 };
    case TYPE.tokenDelete:
      return { type: "tokenDelete", ids: readTexts(read) };
    case TYPE.roleSet:
      return { type: "roleSet", role: readRole(read) };
    case TYPE.roleDelete:
      return { type: "roleDelete", names: readTexts(read) };
    default:
      throw new BytesError(`unknown type ${type}`);
  }
}

function writeLease(out: ByteWriter, lease: LeaseOptions): void {
  const attributes = leaseAttributesText(lease);
  leaseAttributesOf(attributes);
  out.varint(lease.ttlMs);
  writeText(out, attributes, 0, LEASE_ATTRIBUTES_BYTES_MAX);
}

function writeComparison(out: ByteWriter, { field, name, is, to }: Comparison): void {
  writeChoice(out, FIELDS, field);
  writeText(out, name, field === "count" ? 0 : 1, LIMITS.keyBytesMax);
  writeChoice(out, RELATIONS, is);
  if (field === "value") writeText(out, String(to), 0, LIMITS.valueBytesMax);
  else out.varint(Number(to));
}

function readComparison(read: ByteReader): Comparison {
  const field = readChoice(read, FIELDS);
  const name = readText(read, field === "count" ? 0 : 1, LIMITS.keyBytesMax);
  const is = readChoice(read, RELATIONS);
  return { field, name, is, to: field === "value" ? read.text(LIMITS.valueBytesMax) : read.varint() };
}

function writeOperation(out: ByteWriter, operation: TxnOperation): void {
  writeChoice(out, OPERATIONS, operation.type);
  switch (operation.type) {
    case "put":
      writeText(out, operation.key, 1, LIMITS.keyBytesMax);
      writeText(out, operation.value, 0, LIMITS.valueBytesMax);
      writeChoice(out, ENCODINGS, operation.encoding);
      // The number 0 is a lease too, see `NEW_LEASE`.
      out.varint(operation.lease === undefined ? 0 : operation.lease + 1);
      out.text(checkFlags(operation.flags ?? ""));
      out.varint(operation.lockIndex ?? 0);
      break;
    case "delete":
    case "get":
      writeText(out, operation.key, 1, LIMITS.keyBytesMax);
      break;
    case "deletePrefix":
      writeText(out, operation.prefix, 0, LIMITS.keyBytesMax);
      break;
    case "lock":
      writeText(out, operation.name, 1, LIMITS.keyBytesMax);
      out.varint(operation.lease);
      writeText(out, operation.value, 0, LIMITS.lockValueBytesMax);
      out.varint(operation.delayMs);
      out.varint(operation.waits ? 1 : 0);
      break;
    case "unlock":
      writeText(out, operation.name, 1, LIMITS.keyBytesMax);
      out.varint(operation.lease);
      break;
  }
}

function readOperation(read: ByteReader): TxnOperation {
  const type = readChoice(read, OPERATIONS);
  switch (type) {
    case "put": {
      const [key, value] = [readText(read, 1, LIMITS.keyBytesMax), read.text(LIMITS.valueBytesMax)];
      const [encoding, lease] = [readChoice(read, ENCODINGS), read.varint()];
      const [flags, lockIndex] = [checkFlags(read.text(FLAGS_BYTES_MAX)), read.varint()];
      const attributes = { ...(encoding && { encoding }), ...(lease > 0 && { lease: lease - 1 }) };
      return { type, key, value, ...attributes, ...(flags && { flags }), ...(lockIndex > 0 && { lockIndex }) };
    }
    case "delete":
    case "get":
      return { type, key: readText(read, 1, LIMITS.keyBytesMax) };
    case "deletePrefix":
      return { type, prefix: read.text(LIMITS.keyBytesMax) };
    case "lock": {
      const [name, lease] = [readText(read, 1, LIMITS.keyBytesMax), read.varint()];
      const [value, delayMs] = [read.text(LIMITS.lockValueBytesMax), read.varint(LIMITS.leaseTtlMsMax)];
      return { type, name, lease, value, delayMs, waits: read.varint(1) === 1 };
    }
    case "unlock":
      return { type, name: readText(read, 1, LIMITS.keyBytesMax), lease: read.varint() };
  }
}

function writeChoice<T>(out: ByteWriter, choices: readonly T[], choice: T): void {
  const at = choices.indexOf(choice);
  if (at < 0) throw new BytesError(`invalid choice ${String(choice)}`);
  out.varint(at);
}

function readChoice<T>(read: ByteReader, choices: readonly T[]): T {
  return choices[read.varint(choices.length - 1)]!;
}

function writeDefinition(out: ByteWriter, service: ServiceConfig): void {
  const json = stringifyDefinition(service);
  parseDefinition(json);
  out.text(json);
}

function readDefinitions(read: ByteReader): ServiceConfig[] {
  return readMany(read, LIMITS.servicesPerWriteMax, () => parseDefinition(read.text(LIMITS.entryPayloadBytesMax)));
}

function writeInstance(out: ByteWriter, { service, id }: InstanceName): void {
  writeText(out, service, 1, NAME_BYTES_MAX);
  writeText(out, id, 1, ID_BYTES_MAX);
}

function readInstance(read: ByteReader): InstanceName {
  return { service: readText(read, 1, NAME_BYTES_MAX), id: readText(read, 1, ID_BYTES_MAX) };
}

function writeStatusChange(out: ByteWriter, change: StatusChange): void {
  writeInstance(out, change);
  out.varint(change.definedIndex);
  const { status, reachable, warning } = change;
  if (status !== null && status !== 0 && status !== 1) throw new BytesError(`invalid status ${String(status)}`);
  if (reachable && status !== 0) throw new BytesError(`invalid status ${String(status)} of a reachable instance`);
  if (warning && status !== 1) throw new BytesError(`invalid status ${String(status)} with a warning`);
  out.varint(warning ? WARNING : reachable ? REACHABLE : (status ?? UNCHECKED));
}

function readStatusChange(read: ByteReader): StatusChange {
  const instance = readInstance(read);
  const definedIndex = read.varint();
  const status = read.varint(WARNING);
  if (status === WARNING) return { ...instance, definedIndex, status: 1, warning: true };
  if (status === REACHABLE) return { ...instance, definedIndex, status: 0, reachable: true };
  return { ...instance, definedIndex, status: status === UNCHECKED ? null : status === 1 ? 1 : 0 };
}

function writeModeChange(out: ByteWriter, change: ModeChange): void {
  writeInstance(out, change);
  writeChoice(out, INSTANCE_MODES, change.mode);
}

function readModeChange(read: ByteReader): ModeChange {
  return { ...readInstance(read), mode: readChoice(read, INSTANCE_MODES) };
}

function checkFlags(flags: string): string {
  if (!/^(?:0?|[1-9]\d{0,19})$/.test(flags)) throw new BytesError("invalid flags");
  return flags;
}

function checkRequestId(requestId: string): string {
  if (requestId.length === 0 || requestId.length > LIMITS.requestIdCharsMax) {
    throw new BytesError(`invalid request id length ${requestId.length}`);
  }
  return requestId;
}

function writeCount(out: ByteWriter, count: number, max: number): void {
  if (count > max) throw new BytesError(`too many elements: got ${count}, expected at most ${max}`);
  out.varint(count);
}

function readMany<T>(read: ByteReader, max: number, one: () => T): T[] {
  const count = read.varint(max);
  if (count === 1) return [one()]; // An array that grows reserves room for 17 elements.
  const found: T[] = [];
  for (let at = 0; at < count; at++) found.push(one());
  return found;
}

function writeText(out: ByteWriter, text: string, bytesMin: number, bytesMax: number): void {
  const before = out.length;
  out.text(text);
  // Measure the written bytes: computing the length of a text separately costs more than a rare rejection.
  if (text.length < bytesMin || (out.length - before > bytesMax && Buffer.byteLength(text) > bytesMax)) {
    throw new BytesError(
      `invalid text length: got ${Buffer.byteLength(text)} bytes, expected ${bytesMin} to ${bytesMax}`,
    );
  }
}

function readText(read: ByteReader, bytesMin: number, bytesMax: number): string {
  const text = read.text(bytesMax);
  if (text.length < bytesMin) throw new BytesError("empty text");
  return text;
}

/** Converts all errors of the decoder to the error that stops a node. */
function refusing<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof BytesError) throw new DisterError("DISTER_ERR_COMMAND", { reason: error.message });
    throw error;
  }
}
